using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Formats;
using Cluster.Silo.Sql.Inputs;
using Cluster.Silo.Sql.Statements;
using Cluster.Silo.Streams.Inputs.Changes;
using Cluster.Silo.Streams.Sql.Sinks;
using Cluster.Silo.Tables;
using Cluster.Sql.Protocol;
using Cluster.Streams;
using Cluster.Streams.Pipelines;

namespace Cluster.Silo.Streams.Outputs;

/// <summary>Applies the changes of PostgreSQL tables to their copies. A copy keeps the layout of its source's rows in a setting.</summary>
internal sealed class MirrorSink(MirrorOutput sink, StreamOutput output, KeyedTables keyed, DeltaTables tables)
    : IStreamSink<RowChange<DatabaseRow>>
{
    private const string LayoutSetting = "cluster.mirror.layout";

    private readonly string _application = KeyedTables.ApplicationOf(output);
    private readonly TableUpkeep[] _upkeeps = Array.ConvertAll(sink.Tables, _ => keyed.NewUpkeep());

    /// <exception cref="TableException">No table can have these columns.</exception>
    public static TableSchema SchemaOf(TableLayout layout, IReadOnlyList<string> partitionBy) => TableRecords.SchemaFor(
        typeof(string[]), partitionBy, null,
        TableFields.Of(layout.Columns.OrderBy(column => column.Number).Select(column => new SqlField(column.Name, column.Type))));

    public async ValueTask<long> LastPublishedAsync(CancellationToken cancellationToken) =>
        (await Task.WhenAll(sink.Tables.Select(name => FindAsync(name, cancellationToken))))
            .Max(one => one.Table.ProgressOf(_application) ?? 0);

    public async ValueTask PublishAsync(long epoch, IReadOnlyList<RowChange<DatabaseRow>> items, CancellationToken cancellationToken)
    {
        var changes = items.ToLookup(change => (change.After ?? change.Before)!.Table);
        var isPartial = items is [.., { After.Table: TransactionMarks.Continues }];
        var hasEnded = changes.Contains(TransactionMarks.Ends);
        foreach (var (number, name) in sink.Tables.Index().Where(one => hasEnded || changes.Contains(one.Index)))
        {
            var (write, table) = await FindAsync(name, cancellationToken);
            if (table.ProgressOf(_application) >= epoch || !(changes.Contains(number) || StagedFiles.ExistIn(table)))
                continue;

            await PublishAsync(write.Name, table, epoch, [.. changes[number]], isPartial, cancellationToken);
            if (!isPartial)
                _upkeeps[number].Start(write, await tables.ReadAsync(write.Location, null, cancellationToken));
        }
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_upkeeps.Select(upkeep => upkeep.DisposeAsync().AsTask()));

    /// <summary>Fills in the columns that were added after a row was read.</summary>
    private static byte[] Widen(byte[] row, TableLayout layout)
    {
        var wider = new RowWriter();
        var values = new TextValues(row);
        wider.Write(row);
        foreach (var column in layout.Columns)
        {
            if (!values.MoveNext())
                TextValues.Write(wider, column.Default);
        }

        return wider.Written.ToArray();
    }

    /// <summary>Returns the names of the decimals that have gained digits.</summary>
    /// <exception cref="TableException">The copy's values may not be those of its source.</exception>
    private static List<string> FindWidened(string name, TableLayout earlier, TableLayout layout)
    {
        var retyped = earlier.Columns.Zip(layout.Columns).Where(pair => pair.First.Type != pair.Second.Type).ToList();
        foreach (var (old, column) in retyped)
        {
            var mayBeRounded = !earlier.FollowsDigits && TextTable.DigitsOf(old.Type)?.Scale != TextTable.DigitsOf(column.Type)?.Scale;
            if (mayBeRounded || !TextTable.Holds(column.Type, old.Type))
            {
                throw new TableException($"The column {old.Name} of {name} is {old.Type}, but its source is now {column.Type}, so values "
                    + "may have been rounded. Drop the stream and its tables, and create the stream again.");
            }
        }

        return retyped.ConvertAll(pair => pair.First.Name);
    }

    /// <summary>Appends the key of a row's predecessor, and a string with a 1 for each value that the row takes from it.</summary>
    private static byte[] WithOrigin(byte[] row, byte[] origin)
    {
        var marks = new List<byte>();
        for (var values = new TextValues(row); values.MoveNext();)
            marks.Add((byte)(values.IsUnchanged ? '1' : '0'));

        return [.. row, .. TextValues.Prepend([.. marks], origin)];
    }

    private async Task<(TableWrite Write, TableSnapshot Table)> FindAsync(string name, CancellationToken cancellationToken)
    {
        var write = await keyed.FindAsync(name, cancellationToken);
        return (write, await tables.ReadAsync(write.Location, null, cancellationToken));
    }

    private async Task PublishAsync(
        string name, TableSnapshot table, long epoch, List<RowChange<DatabaseRow>> changes, bool isPartial, CancellationToken stop)
    {
        var announced = changes.FindLast(change => change.After?.Layout is not null)?.After!.Layout;
        var stored = table.State.Setting(LayoutSetting);
        var json = announced ?? stored
            ?? throw new TableException($"The table {name} was replaced, and is no longer a copy. Create the stream again.");
        var (layout, cleared) =
            (JsonSerializer.Deserialize<TableLayout>(json)!, changes.FindLastIndex(one => one.Kind == ChangeKind.Clear));
        var (schema, target) = (SchemaOf(layout, table.Schema.PartitionColumns), SqlText.Identifier(name));
        var earlier = stored is null ? null : JsonSerializer.Deserialize<TableLayout>(stored);

        // Other columns cannot wait for the end of a transaction, because the table's files must fit them.
        if (cleared < 0 && earlier?.Columns.SequenceEqual(layout.Columns) != true)
            await CommitAsync($"{_application}-columns", stages: false, ChangeColumnsAsync);

        await CommitAsync(_application, isPartial && (cleared < 0 || schema.IsSameAs(table.Schema)), ReplaceRowsAsync);

        Task CommitAsync(string application, bool stages, Func<ChangeRun, Task> change) =>
            keyed.PublishAsync(name, new(application, epoch), run => StagedFiles.ChangeAsync(run, stages, change, stop), stop);

        ChangeRun Redefine(ChangeRun run)
        {
            run.Edit.Redefine(schema);
            run.Edit.Configure(LayoutSetting, json);
            return run with { Destination = run.Destination with { Schema = schema } };
        }

        async Task ChangeColumnsAsync(ChangeRun run)
        {
            var (old, widened) = (run.Target.Table.Schema, FindWidened(name, earlier ?? layout, layout));
            var kept = old.Columns.Select(column => widened.Contains(column.Name) ? schema.Find(column.Name)! : column);
            if (!schema.Accepts(old with { Columns = [.. kept] }))
            {
                throw new TableException(
                    $"The columns of {name} were changed here, so it cannot follow its source. Create the stream again.");
            }

            var values = layout.Columns.Where(column => old.Find(column.Name) is null && column.Default is not null)
                .Select(column => $", {SqlText.Quoted(column.Default!)}::{column.Type} AS {SqlText.Identifier(column.Name)}").ToList();
            var rows = $"SELECT * EXCLUDE (\"{PinnedTable.Position}\"){string.Concat(values)} FROM {ChangeTarget.Name}";
            run = Redefine(run);
            if (values.Count + widened.Count > 0)
                await keyed.RunAsync(run, $"INSERT OVERWRITE {target} BY NAME {rows}", stop);
        }

        async Task ReplaceRowsAsync(ChangeRun run)
        {
            var net = new NetChanges(layout.Keys) { IsCleared = cleared >= 0 };
            foreach (var (_, before, after, _) in changes.Skip(cleared + 1).Where(change => change.After?.Layout is null))
                net.Add(before?.Values ?? [], after is null ? [] : announced is null ? after.Values : Widen(after.Values, layout));

            if (json != stored)
                run.Edit.Configure(LayoutSetting, json);

            var columns = Array.ConvertAll(layout.Columns, column => schema.Find(column.Name)!);
            if (net.IsCleared)
                await keyed.RunAsync(run = Redefine(run), $"DELETE FROM {target}", stop);
            else if (net.ChangesEarlierRows)
                await keyed.DeleteAsync(run, columns[..layout.Keys], net.Rows.Keys, stop);

            await InsertAsync(run, columns, layout.Keys, net, stop);
        }
    }

    private async Task InsertAsync(ChangeRun run, TableColumn[] columns, int keys, NetChanges net, CancellationToken stop)
    {
        var (target, width) = (SqlText.Identifier(run.Target.TableName), columns.Length);
        var rows = net.Rows.Values.Where(one => one.Row.Length > 0).ToLookup(one => one.Origin is null);
        await keyed.RunAsync(run, [.. rows[true].Select(one => one.Row)], width, from => Insert((value, _) => value, from), stop);
        await keyed.RunAsync(
            run, [.. rows[false].Select(one => WithOrigin(one.Row, one.Origin!))], width + 1 + keys,
            from => Insert(
                (value, i) => $"if(s.c{width}[{i + 1}] = '1', t.{SqlText.Identifier(columns[i].Name)}, {value})",
                $"{from} JOIN {ChangeTarget.Name} t ON {KeyedTables.Match(columns[..keys], width + 1)}"),
            stop);

        string Insert(Func<string, int, string> valueOf, string from) => $"INSERT INTO {target} BY NAME SELECT "
            + string.Join(", ", columns.Select((one, i) => $"{valueOf($"s.c{i}::{one.SqlType}", i)} AS {SqlText.Identifier(one.Name)}"))
            + $" FROM {from}";
    }
}
