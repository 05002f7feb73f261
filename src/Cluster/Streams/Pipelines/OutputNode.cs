using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Streams.Testing;

namespace Cluster.Streams.Pipelines;

/// <summary>An output of a stream.</summary>
internal interface IOutputNode
{
    /// <summary>The description of its sink.</summary>
    object Sink { get; }

    /// <summary>Whether a result replaces the one with the same key, so that results can be retracted.</summary>
    bool HasKeys { get; }

    /// <summary>Whether this is a dead-letter output, which has no input.</summary>
    bool TakesDeadLetters { get; }

    /// <summary>Writes the results to a buffer.</summary>
    void Feed(StreamFlow flow, ResultBuffer to);

    /// <summary>Opens the sink.</summary>
    Publisher Open(IConnections connections, int output);
}

/// <summary>All outputs of a stream: the root of its plan.</summary>
internal sealed class OutputsNode(NodeParts parts) : Node(parts)
{
    public override Node Carried() => throw NoDataset();

    public override void Connect(Flow flow, ResultSink result) => throw NoDataset();

    private static NotSupportedException NoDataset() => new("A stream has no result of its own.");
}

/// <summary>
/// Writes results for a sink. Each result is prefixed with its place, a key among its operator's results that only simulations fill in. The
/// place of a retraction begins with <see cref="Publisher.Removed"/>.
/// </summary>
internal sealed class OutputNode<T, TSink>(NodeParts parts) : Node<T>(parts), IOutputNode
    where TSink : StreamSink<T>
{
    public object Sink { get; } = JsonSerializer.Deserialize<TSink>(parts.Settings!)!;

    public bool HasKeys => Sink is PostgresOutput<T> { Keys.Count: > 0 } or KeyedTableOutput<T> or SimulatedSink<T>
        or SqlSink { TakesRemovals: true }
        || (typeof(TSink).IsGenericType && typeof(TSink).GetGenericTypeDefinition() == typeof(RegisterOutput<>));

    public bool TakesDeadLetters => Parts.Inputs.Count == 0;

    public override void Connect(Flow flow, Receiver<T> next) => throw new NotSupportedException("Nothing follows an output.");

    public void Feed(StreamFlow flow, ResultBuffer to)
    {
        var writing = new Writing(flow, to.Rows, to.Stamps, HasKeys, TakesDeadLetters);
        if (TakesDeadLetters)
            flow.LetterReceivers.Add((Receiver<DeadLetter>)(object)writing);
        else
            flow.Connect(Input<T>(), writing);
    }

    public Publisher Open(IConnections connections, int output) => new Publisher<T>(connections.Open((TSink)Sink, output));

    private sealed class Writing(StreamFlow flow, RowWriter to, RowWriter? stamps, bool hasKeys, bool isLetters) : Receiver<T>
    {
        private readonly Codec<T> _rows = flow.Rows.Get<T>();
        private readonly RowWriter _place = new();

        public override void Take(T item)
        {
            var sign = isLetters ? 1 : flow.Sign;
            if (sign == 0 || (sign < 0 && !hasKeys))
                return;

            _place.Length = 0;
            if (sign < 0)
                _place.Write(Publisher.Removed);

            if (typeof(TSink) == typeof(SimulatedSink<T>) && !isLetters)
                flow.WritePlace(_place);

            if (stamps is not null)
                StampList.Write(stamps, flow.Stamper!.Next());

            flow.Outcomes.Used();
            to.WriteCount(_place.Length);
            to.Write(_place.Written);
            _rows.Write(to, item);
        }

        public override void Complete()
        {
        }
    }
}
