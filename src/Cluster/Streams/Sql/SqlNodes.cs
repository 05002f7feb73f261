using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>The definition of a SQL stream.</summary>
/// <param name="Stream">Its name.</param>
/// <param name="Plan">Its steps, which only the silo reads.</param>
/// <param name="Changes">Whether rows can leave its result.</param>
/// <param name="Keep">How long its view keeps appended rows, or null to keep them forever.</param>
/// <param name="Tables">The documents with the rows of the plan's tables.</param>
internal sealed record SqlSettings(string Stream, string Plan, bool Changes, TimeSpan? Keep, string[] Tables);

/// <summary>
/// The state of a SQL stream. The silos run the partial step while they read, so each item that arrives here holds the partial rows of many
/// events. The results are JSON objects.
/// </summary>
internal sealed class SqlNode(NodeParts parts) : OperatorNode<string>(parts)
{
    /// <summary>The key group whose owner is the <see cref="SqlExchange.Home"/>.</summary>
    public const int Group = 0;

    public SqlSettings Settings { get; } = JsonSerializer.Deserialize<SqlSettings>(parts.Settings!)!;

    public override string Title => "SQL query";

    public override IEnumerable<string?> Form => [Parts.Settings];

    public override bool Changes => Settings.Changes;

    public override void Feed(StreamFlow flow, EventOutput output) => flow.Connect(Input<SqlEvent>(), new Sending(flow, output));

    public override OperatorState Open(long epoch) => new SqlState(this, epoch);

    private sealed class Sending(StreamFlow flow, EventOutput output) : Receiver<SqlEvent>
    {
        public override void Take(SqlEvent item)
        {
            var to = flow.Run.Sql!.Keeps(item.Json.Length) ? output.ToSelf() : output.To(Group);
            to.WriteCount(item.Json.Length);
            to.Write(item.Json.Span);
        }

        public override void Complete()
        {
        }
    }
}

/// <summary>Gives the parts of a SQL stream's source a clock. The partial step finds the times that move it.</summary>
internal sealed class SqlTimeNode(NodeParts parts) : Node<SqlEvent>(parts), ITimeNode
{
    public TimeSettings Settings { get; } = TimeSettings.Read(parts.Settings!);

    public override void Connect(Flow flow, Receiver<SqlEvent> next) => flow.Connect(Input<SqlEvent>(), next);
}

/// <summary>The view of a SQL stream. Its rows need a worker, so it returns the snapshot, and the silo makes the rows.</summary>
internal sealed class SqlViewNode(NodeParts parts) : Node<string>(parts), IViewNode
{
    public ViewSettings Settings { get; } = JsonSerializer.Deserialize<ViewSettings>(parts.Settings!)!;

    public override void Connect(Flow flow, Receiver<string> next) => throw new NotSupportedException("Nothing follows a view.");

    public ViewRows Read(StreamCode code, IEnumerable<(int Task, byte[] Pairs)> states) => new("", states.SingleOrDefault().Pairs ?? []);
}
