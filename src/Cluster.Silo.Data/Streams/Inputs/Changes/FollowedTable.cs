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
    private Dictionary<string?[], string?[]> _completed = [];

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

    /// <summary>Computes the generated columns of the table's changes, for the next calls of <see cref="Arrange"/>.</summary>
    /// <exception cref="GenerationException">That has failed.</exception>
    public async Task CompleteAsync(
        NpgsqlConnection connection, IEnumerable<LoggedChange> changes, BorrowedInputs borrowed, CancellationToken cancellationToken)
    {
        var own = changes.Where(change => change.Relations is [var relation] && Catalog.Leaves.Contains(relation));
        _completed = await GeneratedValues.CompleteAsync(connection, Catalog, own, WithInputs, borrowed, cancellationToken);

        string?[]? WithInputs(LoggedChange change, string?[] values) =>
            PlacesOf(change) is { } places ? Array.ConvertAll(places, place => place < 0 ? GeneratedValues.Missing : values[place]) : null;
    }

    /// <summary>Puts the values of a logged change in the order of the catalog. Returns null if it lacks some.</summary>
    public LoggedChange? Arrange(LoggedChange change)
    {
        if (PlacesOf(change) is not { } places || !(change.IsWhole || _last.HasKey))
            return null;

        var before = Select(change.Before, needsOldRows ? Catalog.Columns.Length : Catalog.Keys.Length);
        return before?.Contains(ChangeLog.Unchanged) == true
            ? null
            : change with { Before = before, After = Select(change.After, Catalog.Columns.Length) };

        string?[]? Select(string?[]? values, int count)
        {
            if (values is not null && _completed.TryGetValue(values, out var complete))
                return complete[..count];

            var row = values is null ? null : new string?[count];
            for (var i = 0; i < row?.Length; i++)
                row[i] = values![places[i]];

            return row;
        }
    }

    /// <summary>The log's place of each of <see cref="ReplicatedTable.WithInputs"/>, or null. Only generated ones can have -1.</summary>
    private int[]? PlacesOf(LoggedChange change)
    {
        if (!ReferenceEquals(change.Shape, _last.Shape) || !ReferenceEquals(Catalog, _last.Catalog))
        {
            var found = Array.ConvertAll(Catalog.WithInputs, read => Array.IndexOf(change.Shape.Names, read.Column.Name));
            var hasKey = !needsOldRows && change.Shape.IsIdentity(found[..Catalog.Keys.Length]);
            var lacksColumn = Catalog.WithInputs.Where((read, i) => found[i] < 0 && read.Generation is null).Any();
            _last = (change.Shape, Catalog, lacksColumn ? null : found, hasKey);
        }

        return _last.Places;
    }
}
