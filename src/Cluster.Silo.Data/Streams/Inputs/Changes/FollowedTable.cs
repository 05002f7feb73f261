using Cluster.Data.Pipelines;
using Cluster.Streams;
using Npgsql;

namespace Cluster.Silo.Streams.Inputs.Changes;

/// <summary>A table of a feed. Its rows are the text of each of <see cref="ReplicatedTable.Columns"/>.</summary>
/// <param name="name">The table's name.</param>
/// <param name="columns">The columns to read besides the key.</param>
/// <param name="needsOldRows">Whether an update or a delete must have the whole old row. Otherwise it has only the old key.</param>
internal abstract class FollowedTable<T>(string name, IReadOnlyList<BoundMember> columns, bool needsOldRows)
{
    private (LoggedRelation Shape, ReplicatedTable Catalog, int[]? Places, bool HasKey) _last;

    public string Name => name;

    public bool NeedsOldRows => needsOldRows;

    public ReplicatedTable Catalog { get; private set; } = null!;

    /// <summary>A hash of what decides whether a row fits.</summary>
    public virtual string Form => "";

    /// <summary>Whether a column has become a larger integer than the stream reads.</summary>
    public virtual bool IsWidened => false;

    /// <exception cref="ClusterException">The stream cannot read the table as it is now.</exception>
    public virtual async Task ReloadAsync(NpgsqlConnection connection, CancellationToken cancellationToken) =>
        Catalog = await ReplicatedTable.FindAsync(
            connection, name, columns, needsOldRows ? RowIdentity.KeyAndOldRow : RowIdentity.Key, cancellationToken);

    /// <summary>Prepares to parse rows with the current <see cref="Catalog"/>.</summary>
    public virtual Task PrepareAsync(NpgsqlConnection connection, CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Parses each row into a value or an error.</summary>
    public abstract Task<(T? Row, string? Error)[]> ParseAsync(
        NpgsqlConnection connection, List<string?[]> rows, CancellationToken cancellationToken);

    /// <summary>The row of an event that clears the table.</summary>
    public abstract T? Heading { get; }

    public string[] KeyOf(string?[] row) => Array.ConvertAll(row[..Catalog.Keys.Length], value => value!);

    public DeadLetter LetterOf(string?[] row, string error) =>
        TableScan.LetterOf(Catalog.Table.Quoted, [.. Catalog.Columns.Select(read => read.Column.Name)], Catalog.Keys.Length, row, error);

    /// <summary>Puts the values of a logged change in the order of the catalog. Returns null if it lacks some.</summary>
    public LoggedChange? Arrange(LoggedChange change)
    {
        if (!ReferenceEquals(change.Shape, _last.Shape) || !ReferenceEquals(Catalog, _last.Catalog))
        {
            var found = Array.ConvertAll(Catalog.Columns, read => Array.IndexOf(change.Shape.Names, read.Column.Name));
            var hasKey = !needsOldRows && change.Shape.IsIdentity(found[..Catalog.Keys.Length]);
            _last = (change.Shape, Catalog, found.Contains(-1) ? null : found, hasKey);
        }

        if (_last.Places is not { } places || !(change.IsWhole || _last.HasKey))
            return null;

        var before = Select(change.Before, needsOldRows ? places.Length : Catalog.Keys.Length);
        return before?.Contains(ChangeLog.Unchanged) == true
            ? null
            : change with { Before = before, After = Select(change.After, places.Length) };

        string?[]? Select(string?[]? values, int count)
        {
            var row = values is null ? null : new string?[count];
            for (var i = 0; i < row?.Length; i++)
                row[i] = values![places[i]];

            return row;
        }
    }
}
