using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>The kind of input that a table is built from. The names and numeric values are persisted.</summary>
internal enum TableKind
{
    Upserts = 0,
    Groups = 1,
    Changes = 2,
    Registers = 3,
}

/// <summary>The arguments of a join with a table.</summary>
/// <param name="Kind">The kind of the table's input.</param>
/// <param name="IsLeft">Whether unmatched events are emitted.</param>
/// <param name="IsAsOf">Whether an event gets the rows of its time instead of the latest.</param>
/// <param name="IsDated">Whether event time orders the table's changes. Otherwise their arrival does.</param>
internal sealed record TableSettings(TableKind Kind, bool IsLeft, bool IsAsOf, bool IsDated);

/// <summary>Joins the events of its first input with the table that its second input describes.</summary>
internal interface ITableJoinNode
{
    TableSettings Settings { get; }
}

/// <summary>A join with a table. Its functions are the events' key selector, the result selector, and those of the table.</summary>
internal sealed class TableJoinNode<TEvent, TRow, TKey, T>(NodeParts parts) : OperatorNode<T>(parts), ITableJoinNode
{
    public TableSettings Settings { get; } = JsonSerializer.Deserialize<TableSettings>(parts.Settings!)!;

    public override string Title => $"{(Settings.IsLeft ? "Left" : "")}Join{(Settings.IsAsOf ? "AsOf" : "")} "
        + $"of {TypeNames.Of(typeof(TEvent))} with a table of {TypeNames.Of(typeof(TRow))}";

    // Only an as-of join stores events.
    public override IEnumerable<object?> Form =>
    [
        $"{Settings.Kind} {Settings.IsDated}", new StoredType(StoredType.Right, typeof(TRow)),
        new StoredType(StoredType.Key, typeof(TKey)) { FollowsEquals = true },
        Settings.IsAsOf ? new StoredType(StoredType.Left, typeof(TEvent)) { Suffix = StreamPieces.TextOf(Parts.Functions[0]) } : null,
        .. Parts.Functions.Skip(2).Select(StreamPieces.TextOf),
    ];

    public override bool HasTime => EventTime.IsKnown(Parts.Inputs[0]);

    // Running groups retract by value, so the changes of different groups may come in any order.
    public override Node? OrderedInput => Settings.Kind == TableKind.Groups ? null : Parts.Inputs[1];

    private Func<TRow, TKey> KeyOf => (Func<TRow, TKey>)Parts.Functions[2];

    public override bool TakesTime(int input) => input == 0 || Settings.IsAsOf;

    public override bool TakesChanges(int input) => input == 1 && Settings.Kind == TableKind.Groups;

    public override void Feed(StreamFlow flow, EventOutput output)
    {
        new JoinSender<TKey, TEvent>(flow, output, Parts, StoredType.Left, HasTime)
            .SendEvents(Input<TEvent>(0), (Func<TEvent, TKey>)Parts.Functions[0], JoinRole.Event, Settings.IsLeft, Settings.IsAsOf);
        var table = new JoinSender<TKey, TRow>(flow, output, Parts, StoredType.Right, Settings.IsDated);
        var passes = Parts.Functions.Skip(Settings.Kind == TableKind.Registers ? 2 : 3).Cast<Func<TRow, bool>>()
            .DefaultIfEmpty(_ => true).Aggregate((first, second) => row => first(row) && second(row));
        switch (Settings.Kind)
        {
            case TableKind.Upserts:
                Connect<TRow>(row => table.Send(passes(row) ? JoinRole.Upsert : JoinRole.Tombstone, KeyOf(row), row));
                break;
            case TableKind.Registers:
                Connect<ChangedRegister<TRow>>(change => table.Send(
                    change.Exists && passes(change.Value!) ? JoinRole.Upsert : JoinRole.Tombstone,
                    (TKey)(object)change.Name, change.Value!));
                break;
            case TableKind.Changes:
                Connect<RowChange<TRow>>(change => Send(table, change, passes));
                break;
            default:
                Connect<TRow>(row =>
                {
                    if (output.Sign != 0 && passes(row))
                        table.Send(output.Sign > 0 ? JoinRole.Insert : JoinRole.Retract, KeyOf(row), row);
                });
                break;
        }

        void Connect<TChange>(Action<TChange> send) => table.Connect(Input<TChange>(1), change =>
        {
            // Events were joined without a late change, but later ones need it. A first snapshot has the time 0, even after an upgrade.
            if (Settings.IsAsOf && flow.Time.Ticks > 0 && flow.Time.Ticks < flow.Time.Watermark)
                table.CountLate();

            send(change);
        });
    }

    public override OperatorState Open(long epoch) => new TableJoinState<TEvent, TRow, T>(this, Settings, epoch);

    private void Send(JoinSender<TKey, TRow> table, RowChange<TRow> change, Func<TRow, bool> passes)
    {
        if (change.Kind == ChangeKind.Clear)
            table.Clear();

        if (change.Kind is ChangeKind.Update or ChangeKind.Delete && passes(change.Before!))
            table.Send(JoinRole.Retract, KeyOf(change.Before!), change.Before!);

        if (change.Kind is ChangeKind.Update or ChangeKind.Insert && passes(change.After!))
            table.Send(JoinRole.Insert, KeyOf(change.After!), change.After!);
    }
}
