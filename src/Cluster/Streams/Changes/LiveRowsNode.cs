using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>Keeps the rows of one table of a <see cref="PostgresTables{TRows}"/>, since a truncation does not name them.</summary>
internal interface ILiveRowsNode
{
    (string Database, string Name, Type Row, string Form) Table { get; }

    /// <summary>Returns the same pipeline with one source for all such nodes of a database.</summary>
    /// <exception cref="ArgumentException">A table is read with two row types.</exception>
    static Node ShareSources(Node root)
    {
        var sources = Find(root).Select(node => node.Table).Distinct().OrderBy(table => table.Name, StringComparer.Ordinal)
            .GroupBy(table => table.Database).ToDictionary(tables => tables.Key, SourceOf);
        return sources.Count == 0 ? root : Replace(root);

        Node Replace(Node node) =>
            node.With(node is ILiveRowsNode rows ? [sources[rows.Table.Database]] : [.. node.Parts.Inputs.Select(Replace)]);

        static IEnumerable<ILiveRowsNode> Find(Node node) => node is ILiveRowsNode rows ? [rows] : node.Parts.Inputs.SelectMany(Find);
    }

    private static Node SourceOf(IGrouping<string, (string Database, string Name, Type Row, string Form)> tables)
    {
        if (tables.CountBy(table => table.Name).FirstOrDefault(uses => uses.Value > 1).Key is { } twice)
            throw new ArgumentException($"The stream reads the table {twice} with two row types or names. Read it once, and use Select.");

        var sourceType = typeof(PostgresTables<>).MakeGenericType(TypeList([.. tables.Select(table => table.Row)]));
        var names = tables.Select(table => table.Name).ToArray();
        var forms = tables.Select(table => table.Form).ToArray();
        var source = (StreamSource<RowChange<DatabaseRow>>)Activator.CreateInstance(sourceType, tables.Key, names, forms)!;
        return EventNode<RowChange<DatabaseRow>>.Of(source);
    }

    /// <summary>
    /// Encodes any number of row types as one type argument. A plan carries types only as type arguments, not in a source's settings.
    /// Order and Customer become <c>KeyValuePair&lt;Order, KeyValuePair&lt;Customer, bool&gt;&gt;</c>, where <c>bool</c> ends the list.
    /// </summary>
    private static Type TypeList(ReadOnlySpan<Type> types) =>
        types.IsEmpty ? typeof(bool) : typeof(KeyValuePair<,>).MakeGenericType(types[0], TypeList(types[1..]));
}

/// <inheritdoc cref="ILiveRowsNode"/>
internal sealed class LiveRowsNode<T>(NodeParts parts) : ChangingRowsNode<T>(parts), ILiveRowsNode
{
    private const int Change = 0, Clear = 1;

    private readonly LiveRows<T> _source = JsonSerializer.Deserialize<LiveRows<T>>(parts.Settings!)!;

    // Under another name the operator starts empty, so it needs a new snapshot, too.
    public (string Database, string Name, Type Row, string Form) Table =>
        (_source.Database, _source.Table, typeof(T), FormOf(typeof(T)) + Parts.StateName);

    public override string Title => $"Rows of {_source.Table}";

    public override IEnumerable<object?> Form => [Parts.Settings, FormOf(typeof(T))];

    public override void Feed(StreamFlow flow, EventOutput output)
    {
        var table = Array.IndexOf(JsonSerializer.Deserialize<PostgresTables<bool>>(Parts.Inputs[0].Parts.Settings!)!.Tables, _source.Table);
        flow.Connect(Input<RowChange<DatabaseRow>>(), new ActionReceiver<RowChange<DatabaseRow>>(change =>
        {
            if (change.Kind != ChangeKind.Clear)
            {
                Send(change.Before, -1);
                Send(change.After, 1);
            }
            else if (change.After!.Table == table)
            {
                foreach (var (group, _) in flow.Run.Share.Owners.Index().DistinctBy(owner => owner.Item))
                    new CountedRow([], [], 0).Write(output.To(group), Clear);
            }
        }));

        void Send(DatabaseRow? row, int count)
        {
            if (row?.Table == table && CountedRow.HashOf(row.Values) is var key)
                new CountedRow(key, row.Values, count).Write(output.To(KeyGroups.Of(key)), Change);
        }
    }

    public override PairReceiver Drain(Flow flow, Receiver<T> next)
    {
        var rows = flow.Rows.Get<T>();
        return new Copies(next, row => next.Take(rows.Read(row)));
    }

    public override OperatorState Open(long epoch) => new State(epoch);

    private sealed class State : ChangingRowsState
    {
        private readonly StoredRows _rows;
        private readonly StoredRows _held;
        private RowTable _changes = new();

        public State(long epoch)
            : base(epoch) => (_rows, _held) = (Store.NewTable(), Store.NewTable(holdsChanges: true));

        protected override IEnumerable<CountedRow> Results => _rows.All;

        public override void Add(byte[] block, byte[]? stamps)
        {
            foreach (var (kind, row) in CountedRow.ReadAll(block))
            {
                if (kind == Change)
                {
                    _changes.Add(row);
                    continue;
                }

                _held.Take();
                _changes = new();
                _changes.AddAll(_rows.All, -1);
            }
        }

        protected override RowTable Apply(EpochClose close, bool rebuilds)
        {
            (var changes, _changes) = (_changes, new());
            if (close.IsPartial)
            {
                _held.AddAll(changes.All);
                return new();
            }

            changes.AddAll(_held.Take());
            _rows.AddAll(changes.All);
            return changes;
        }
    }
}
