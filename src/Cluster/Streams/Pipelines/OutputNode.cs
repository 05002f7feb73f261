using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Streams.Testing;

namespace Cluster.Streams.Pipelines;

/// <summary>An output of a stream.</summary>
internal interface IOutputNode
{
    /// <summary>Writes the results to a buffer.</summary>
    void Feed(StreamFlow flow, RowWriter to);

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

/// <summary>Results that go to a sink. In a simulation each is written behind the place that it has among the results of its operator: a later one of the same place stands for a newer value.</summary>
internal sealed class OutputNode<T, TSink>(NodeParts parts) : Node<T>(parts), IOutputNode
    where TSink : StreamSink<T>
{
    public override void Connect(Flow flow, Receiver<T> next) => throw new NotSupportedException("Nothing follows an output.");

    public void Feed(StreamFlow flow, RowWriter to) => flow.Connect(Input<T>(), new Writing(flow, to));

    public Publisher Open(IConnections connections, int output) => new Publisher<T>(connections.Open(JsonSerializer.Deserialize<TSink>(Parts.Settings!)!, output));

    private sealed class Writing(StreamFlow flow, RowWriter to) : Receiver<T>
    {
        private readonly Codec<T> _rows = flow.Rows.Get<T>();
        private readonly RowWriter _place = new();

        public override void Take(T item)
        {
            _place.Length = 0;
            if (typeof(TSink) == typeof(SimulatedSink<T>))
            {
                flow.WritePlace(_place);
            }

            to.WriteCount(_place.Length);
            to.Write(_place.Written);
            _rows.Write(to, item);
        }

        public override void Complete()
        {
        }
    }
}

/// <summary>A sink that keeps the newest result of each place.</summary>
internal interface IStreamTable<T> : IStreamSink<T>
{
    /// <summary>As <see cref="IStreamSink{T}.PublishAsync"/>, with the results' places. Results without a place are all kept.</summary>
    ValueTask PublishAsync(long epoch, IReadOnlyList<KeyValuePair<byte[], T>> items, CancellationToken cancellationToken);
}

/// <summary>Hands an output's results to its sink.</summary>
internal abstract class Publisher : IAsyncDisposable
{
    /// <summary>The epoch that the sink has from an earlier stream of the name, or 0.</summary>
    public abstract ValueTask<long> LastPublishedAsync(CancellationToken cancellationToken);

    /// <summary>Publishes what the silos have written of an epoch.</summary>
    public abstract ValueTask<int> PublishAsync(long epoch, IEnumerable<byte[]> parts, CancellationToken cancellationToken);

    public abstract ValueTask DisposeAsync();
}

/// <inheritdoc cref="Publisher"/>
internal sealed class Publisher<T>(IStreamSink<T> sink) : Publisher
{
    private readonly Codec<T> _rows = new CodecSet(forKeys: false).Get<T>();

    public override ValueTask<long> LastPublishedAsync(CancellationToken cancellationToken) => sink.LastPublishedAsync(cancellationToken);

    public override async ValueTask<int> PublishAsync(long epoch, IEnumerable<byte[]> parts, CancellationToken cancellationToken)
    {
        var items = new List<KeyValuePair<byte[], T>>();
        var reader = new RowReader();
        foreach (var part in parts)
        {
            reader.Load(part);
            while (!reader.IsAtEnd)
            {
                var place = reader.Read(reader.ReadCount()).ToArray();
                items.Add(new(place, _rows.Read(reader)));
            }
        }

        if (items.Count > 0 && sink is IStreamTable<T> table)
        {
            await table.PublishAsync(epoch, items, cancellationToken).ConfigureAwait(false);
        }
        else if (items.Count > 0)
        {
            await sink.PublishAsync(epoch, [.. items.Select(item => item.Value)], cancellationToken).ConfigureAwait(false);
        }

        return items.Count;
    }

    public override ValueTask DisposeAsync() => sink.DisposeAsync();
}
