using System.Runtime.CompilerServices;
using System.Text.Json;
using Cluster.Silo.Data.Pairs;
using Cluster.Silo.Streams.Inputs.Postgres;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Npgsql;

namespace Cluster.Silo.Streams.Inputs.Changes;

/// <summary>
/// A table of a feed. Its rows are the text of each of <see cref="ReplicatedTable.Columns"/>. The server compares their keys, since only it
/// knows every type and collation.
/// </summary>
/// <param name="name">The table's name.</param>
/// <param name="columns">The columns to read besides the key, or null for all.</param>
/// <param name="needsOldRows">Whether an update or a delete must have the whole old row. Otherwise it has only the old key.</param>
internal abstract class FollowedTable<T>(string name, string[]? columns, bool needsOldRows)
{
    private (string[] Names, ReplicatedTable Catalog, int[]? Places) _last;

    public string Name => name;

    public bool ReadsAll => columns is null;

    public bool NeedsOldRows => needsOldRows;

    public ReplicatedTable Catalog { get; private set; } = null!;

    /// <summary>A hash of what decides whether a row fits.</summary>
    public virtual string Form => "";

    /// <exception cref="ClusterException">The stream cannot read the table as it is now.</exception>
    public virtual async Task ReloadAsync(NpgsqlConnection connection, CancellationToken cancellationToken) =>
        Catalog = await ReplicatedTable.FindAsync(connection, name, columns, needsOldRows, cancellationToken);

    public virtual CatalogMark MarkWith(SlotState slot) => Catalog.MarkWith(slot);

    /// <summary>Prepares to parse rows with the current <see cref="Catalog"/>.</summary>
    public virtual Task PrepareAsync(NpgsqlConnection connection, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Parses each row into a value or an error.</summary>
    public abstract Task<(T? Row, string? Error)[]> ParseAsync(
        NpgsqlConnection connection, List<string?[]> rows, CancellationToken cancellationToken);

    /// <summary>The row of an event that clears the table, or announces its new columns.</summary>
    public abstract T? HeadingOf(CatalogMark mark);

    public string[] KeyOf(string?[] row) => Array.ConvertAll(row[..Catalog.Keys.Length], value => value!);

    public DeadLetter LetterOf(string?[] row, string error) => new(
        JsonSerializer.Serialize(Catalog.Columns.Select(read => read.Column.Name).Zip(row).ToDictionary(), EventJson.Shared),
        $"{Catalog.Table.Quoted}, {List(Catalog.Keys, (key, i) => $"{key.Column.Name} {row[i]}")}",
        error);

    /// <summary>Puts the values of a logged change in the order of the catalog. Returns null if it lacks some.</summary>
    public LoggedChange? Arrange(LoggedChange change, CatalogMark mark)
    {
        if (change.Names != _last.Names || !ReferenceEquals(Catalog, _last.Catalog))
            _last = (change.Names, Catalog, PlacesOf(change.Names, mark));

        if (_last.Places is not { } places || change.OldRow > (needsOldRows ? OldRow.Whole : OldRow.Key))
            return null;

        var before = Select(change.Before, needsOldRows ? places.Length : Catalog.Keys.Length);
        return before?.Contains(ChangeLog.Unchanged) == true
            ? null
            : change with { Before = before, After = Select(change.After, places.Length) };

        string?[]? Select(string?[]? values, int count)
        {
            var row = values is null ? null : new string?[count];
            for (var i = 0; i < row?.Length; i++)
                row[i] = places[i] >= 0 ? values![places[i]] : mark.Added![Catalog.Columns[i].Column.Name];

            return row;
        }
    }

    /// <summary>Reads a snapshot's rows after a key, in the order of their keys.</summary>
    public async IAsyncEnumerable<List<LoggedChange>> CopyAsync(
        NpgsqlConnection snapshot, string[]? after, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var table = Catalog;

        // This locks the table. TRUNCATE and ALTER TABLE ignore snapshots, so one that came first would make it look empty.
        await snapshot.ExecuteAsync($"SELECT FROM {table.Table.Quoted} LIMIT 0", [], cancellationToken);
        const string FindRewritten = "SELECT 1 FROM pg_class WHERE oid = ANY($1::oid[]) AND relfilenode <> pg_relation_filenode(oid)";
        if (await snapshot.FindAsync(FindRewritten, [table.LeafIds], cancellationToken) is not null)
            throw new ClusterException($"{table.Table.Quoted} was truncated or rewritten as its snapshot began. The stream tries again.");

        var order = List(table.Keys, (key, _) => $"t.{key.Column.Quoted}");
        for (var count = ChangeLog.MaxRows; count == ChangeLog.MaxRows;)
        {
            await using var select = snapshot.Command(
                $"SELECT {List(table.Columns, (read, _) => $"t.{read.Column.Quoted}")} FROM {table.Table.Quoted} t "
                    + (after is null ? "" : $"WHERE ({order}) > ({Key(i => $"${i + 1}")}) ")
                    + $"ORDER BY {order} LIMIT {ChangeLog.MaxRows}",
                [.. after ?? []]);
            select.AllResultTypesAreUnknown = true;
            await using var reader = await select.ExecuteReaderAsync(cancellationToken);
            var (rows, size) = (new List<LoggedChange>(), 0L);
            for (count = 0; await reader.ReadAsync(cancellationToken); count++)
            {
                string?[] row = [.. table.Columns.Select((_, i) => reader.IsDBNull(i) ? null : reader.GetString(i))];
                rows.Add(new LoggedChange(null, row));
                (after, size) = (KeyOf(row), size + rows[^1].Size);
                if (size >= ChangeLog.MaxText)
                {
                    yield return rows;
                    (rows, size) = ([], 0);
                }
            }

            yield return rows;
        }
    }

    /// <summary>Returns the rows whose keys are at most a given one.</summary>
    public async Task<List<string?[]>> UpToAsync(
        NpgsqlConnection connection, List<string?[]> rows, string[] lastKey, CancellationToken cancellationToken)
    {
        var found = await connection.QueryAsync(
            $"SELECT u.n::int FROM {Unnest(Catalog.Keys)} WHERE ({Key(i => $"u.c{i}")}) <= ({Key(i => $"${lastKey.Length + i + 1}")})",
            [.. lastKey.Select((_, i) => rows.ConvertAll(row => row[i])), .. lastKey], cancellationToken);
        return found.ConvertAll(number => rows[(int)number[0]! - 1]);
    }

    protected static string List(ReplicatedColumn[] some, Func<ReplicatedColumn, int, string> write) =>
        string.Join(", ", some.Select(write));

    /// <summary>The table <c>u</c>, with a column from each parameter and the row number <c>n</c>.</summary>
    protected static string Unnest(ReplicatedColumn[] some) =>
        $"unnest({List(some, (_, i) => $"${i + 1}")}) WITH ORDINALITY u ({List(some, (_, i) => $"c{i}")}, n)";

    private string Key(Func<int, string> text) => List(Catalog.Keys, (key, i) => $"{text(i)}::{key.Column.Type}{key.Collation}");

    private int[]? PlacesOf(string[] names, CatalogMark mark)
    {
        var read = Array.ConvertAll(Catalog.Columns, column => column.Column.Name);

        // An unknown name may be the old name of an added column.
        return read.Except(names).All(missing => mark.Added?.ContainsKey(missing) == true)
            && !(ReadsAll && names.Except(Catalog.Table.Columns.Select(column => column.Name)).Any())
                ? Array.ConvertAll(read, column => Array.IndexOf(names, column))
                : null;
    }
}
