using System.Runtime.InteropServices;
using Cluster.Silo.Sql.Inputs;
using Cluster.Silo.Sql.Statements;
using Cluster.Silo.Streams.Outputs;
using Cluster.Silo.Tables;
using Cluster.Sql.Protocol;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Mirrors;

/// <summary>Applies changed rows to a copy. Each statement reads the files from before the commit.</summary>
internal sealed class CopyRows(KeyedTables keyed, ChangeRun run, CopyHeading heading)
{
    private readonly TableColumn[] _columns = Array.ConvertAll(heading.Columns, column => run.Destination.Schema!.Find(column.Name)
        ?? throw new CopyStoppedException($"The table {run.Target.TableName} has lost its column {column.Name} here."));

    private int Width => _columns.Length;

    public Task ReplaceAsync(List<RowChange<DatabaseRow>> changes, bool isCleared, CancellationToken stop) =>
        heading.Keys > 0 ? ReplaceByKeyAsync(changes, isCleared, stop) : ReplaceByValuesAsync(changes, isCleared, stop);

    /// <summary>Appends the key of a row's predecessor, and a string with a 1 for each value that the row takes from it.</summary>
    private static byte[] WithOrigin(byte[] row, byte[] origin)
    {
        var marks = new List<byte>();
        for (var values = new TextValues(row); values.MoveNext();)
            marks.Add((byte)(values.IsUnchanged ? '1' : '0'));

        return [.. row, .. TextValues.Prepend([.. marks], origin)];
    }

    private async Task ReplaceByKeyAsync(List<RowChange<DatabaseRow>> changes, bool isCleared, CancellationToken stop)
    {
        var (net, keys) = (new NetChanges(heading.Keys) { IsCleared = isCleared }, _columns[..heading.Keys]);
        foreach (var (_, before, after, _) in changes)
            net.Add(before?.Values ?? [], after?.Values ?? []);

        if (net.ChangesEarlierRows)
            await keyed.DeleteAsync(run, keys, net.Rows.Keys, stop);

        var rows = net.Rows.Values.Where(one => one.Row.Length > 0).ToLookup(one => one.Origin is null);
        await InsertAsync([.. rows[true].Select(one => one.Row)], stop);
        await keyed.RunAsync(
            run, [.. rows[false].Select(one => WithOrigin(one.Row, one.Origin!))], Width + 1 + keys.Length,
            from => Insert(
                i => $"if(s.c{Width}[{i + 1}] = '1', {Old(i)}, {New(i)})",
                $"{from} JOIN {ChangeTarget.Name} t ON {KeyedTables.Match(keys, Width + 1)}"),
            stop);
    }

    /// <summary>Without a key, equal rows are counted. All that equal a removed row are deleted, and the rest added again.</summary>
    private async Task ReplaceByValuesAsync(List<RowChange<DatabaseRow>> changes, bool isCleared, CancellationToken stop)
    {
        var counts = new Dictionary<byte[], int>(KeyComparer.Instance);
        foreach (var (_, before, after, _) in changes)
        {
            Count(before, -1);
            Count(after, 1);
        }

        var removed = counts.Where(row => row.Value < 0 && !isCleared).ToList();
        var values = string.Join(", ", _columns.Select((_, i) => $"{New(i)} AS c{i}"));
        var partition = string.Join(", ", _columns.Select((_, i) => $"s.c{i}"));
        await keyed.RunAsync(
            run, [.. removed.Select(row => (byte[])[.. row.Key, .. TextValues.Prepend(-row.Value, [])])], Width + 1,
            from => Insert(
                Old,
                $"(SELECT {values}, sum(s.c{Width}::BIGINT) AS n FROM {from} GROUP BY ALL) s JOIN {ChangeTarget.Name} t "
                    + $"ON {KeyedTables.Match(_columns)} QUALIFY row_number() OVER (PARTITION BY {partition}) > s.n"),
            stop);
        await keyed.DeleteAsync(run, _columns, [.. removed.Select(row => row.Key)], stop);
        await InsertAsync([.. counts.SelectMany(row => Enumerable.Repeat(row.Key, Math.Max(row.Value, 0)))], stop);

        void Count(DatabaseRow? row, int change)
        {
            if (row is not null)
                CollectionsMarshal.GetValueRefOrAddDefault(counts, row.Values, out _) += change;
        }
    }

    private Task InsertAsync(List<byte[]> rows, CancellationToken stop) =>
        keyed.RunAsync(run, rows, Width, from => Insert(New, from), stop);

    private string Old(int column) => $"t.{SqlText.Identifier(_columns[column].Name)}";

    private string New(int column) => $"s.c{column}::{_columns[column].SqlType}";

    private string Insert(Func<int, string> valueOf, string from) =>
        $"INSERT INTO {SqlText.Identifier(run.Target.TableName)} BY NAME SELECT "
        + string.Join(", ", _columns.Select((column, i) => $"{valueOf(i)} AS {SqlText.Identifier(column.Name)}")) + $" FROM {from}";
}
