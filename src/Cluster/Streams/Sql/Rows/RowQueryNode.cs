using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>The definition of a SQL stream that keeps rows by key.</summary>
internal sealed record RowQuerySettings(string Stream, RowPlan Plan, TimeSpan? Keep);

/// <summary>Runs all steps of a <see cref="RowPlan"/>. The results are JSON objects.</summary>
internal sealed class RowQueryNode(NodeParts parts) : OperatorNode<string>(parts)
{
    public RowQuerySettings Settings { get; } = JsonSerializer.Deserialize<RowQuerySettings>(parts.Settings!)!;

    public override string Title => "SQL query";

    public override IEnumerable<object?> Form => [Parts.Settings];

    public override bool Changes => Settings.Plan.Changes;

    public override bool HasTime => Parts.Inputs.Any(input => input is ITimeNode);

    public override bool TakesTime(int input) => Parts.Inputs[input] is ITimeNode;

    /// <summary>
    /// A view's changes go to their owners at once. The others have the count 0, and stay here until the epoch ends: a database's under
    /// the number of their table, and lines of events under that of the result.
    /// </summary>
    public override void Feed(StreamFlow flow, EventOutput output)
    {
        foreach (var (input, (tables, _)) in Parts.Inputs.Zip(Settings.Plan.Sources))
        {
            Connect<SqlEvent>(input, lines => (Settings.Plan.Result, new([], lines.Json.ToArray(), 0)));
            Connect<RowChange<DatabaseRow>>(input, change =>
            {
                var table = tables[(change.After ?? change.Before)!.Table];
                return (table, new(change.Before?.Values ?? [], change.After?.Values ?? [], 0));
            });
            Connect<RowChange<SqlEvent>>(input, change =>
            {
                var (json, count) = change.Kind == ChangeKind.Insert ? (change.After.Json, 1) : (change.Before.Json, -1);
                return (tables[0], new(CountedRow.HashOf(json.Span), [TextValues.Null, .. TextValues.Prepend(json.Span, [])], count));
            });
        }

        void Connect<T>(Node input, Func<T, (int Table, CountedRow Row)> convert)
        {
            if (input is not Node<T> items)
                return;

            flow.Connect(items, new ActionReceiver<T>(item =>
            {
                var (table, row) = convert(item);
                flow.Run.Sql!.Keeps(row.Row.Length);
                row.Write(row.Count == 0 ? output.ToSelf() : output.To(KeyGroups.Of(row.Key)), table);
            }));
        }
    }

    public override OperatorState Open(long epoch) => new RowQueryState(this, epoch);
}

/// <summary>The view of a <see cref="RowQueryNode"/>.</summary>
internal sealed class RowViewNode(NodeParts parts) : Node<string>(parts), IViewNode
{
    private readonly RowQuerySettings _query = ((RowQueryNode)parts.Inputs[0]).Settings;

    public ViewSettings Settings => new(_query.Stream, IsLatest: false);

    public override void Connect(Flow flow, Receiver<string> next) => throw new NotSupportedException("Nothing follows a view.");

    public ViewRows Read(StreamCode code, IEnumerable<(int Task, byte[] Pairs)> states) =>
        new(_query.Plan.Columns, states.SingleOrDefault().Pairs ?? []);
}
