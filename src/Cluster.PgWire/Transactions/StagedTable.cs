using System.Collections.Immutable;

namespace Cluster.PgWire;

/// <summary>What a transaction block has done to the stored table as a whole.</summary>
internal enum StagedState
{
    Kept,
    Emptied,
    Created,
    Dropped,
}

/// <summary>
/// A table as a transaction block has changed it: the stored rows, less those that meet a condition, plus new rows. An update is a removal
/// and a new row. The record is immutable, so that a savepoint can keep it.
/// </summary>
/// <param name="Name">The table's name, without quotes.</param>
/// <param name="IsStored">Whether the table exists outside the block.</param>
/// <param name="State">What happens to the stored table.</param>
internal sealed record StagedTable(string Name, bool IsStored, StagedState State)
{
    /// <summary>The words by which <see cref="SqlState"/> recognizes a conflict.</summary>
    public const string Conflict = "The rows that this transaction block updates or deletes have changed meanwhile";

    /// <summary>The names and DuckDB types of the columns.</summary>
    public List<(string Name, string Type)> Columns { get; init; } = [];

    /// <summary>The columns of a created table that are NOT NULL.</summary>
    public List<string> NotNull { get; init; } = [];

    /// <summary>PARTITIONED BY and LOCATION of a created table.</summary>
    public string Layout { get; init; } = "";

    /// <summary>Queries for the new rows, which read temporary files.</summary>
    public ImmutableList<string> Added { get; init; } = [];

    /// <summary>New rows that are not in a file yet, each with an expression for every column.</summary>
    public ImmutableList<List<string>> Values { get; init; } = [];

    public int ValuesLength { get; init; }

    /// <summary>The conditions for the removed rows, each with a query for a copy of the stored rows that met it.</summary>
    public ImmutableList<(string Condition, string Rows)> Removed { get; init; } = [];

    /// <summary>The table's alias in those conditions.</summary>
    public string Alias { get; init; } = "_stored";

    /// <summary>A statement that has to be the block's only write, and runs at COMMIT.</summary>
    public string? Deferred { get; init; }

    public string NewRows => Union([.. Added, ValueRows]);

    /// <summary>A query for <see cref="Values"/>. It has the table's types also if there are none.</summary>
    public string ValueRows => Values.IsEmpty ? NoRows : ValueLists.Query(this);

    /// <summary>A query for the stored rows that remain.</summary>
    public string KeptRows => State == StagedState.Kept ? $"{StoredRows} WHERE ({IsRemoved}) IS NOT TRUE" : NoRows;

    /// <summary>A query for the rows that the block sees.</summary>
    public string Rows => $"SELECT * FROM ({Union([KeptRows, NewRows])}) WHERE {IsUnchanged}";

    /// <summary>The one statement that has the block's effect, or null if it has none.</summary>
    public string? Commit => Deferred ?? State switch
    {
        StagedState.Dropped => IsStored ? $"DROP TABLE {Table}" : null,
        StagedState.Created => $"CREATE {(IsStored ? "OR REPLACE " : "")}TABLE {Table} ({Definitions}) {Layout} "
            + $"AS {Select(SqlText.Identifier)} FROM ({NewRows})",
        StagedState.Emptied => $"INSERT OVERWRITE {Table} ({Names}) SELECT * FROM ({NewRows})",
        _ when Removed.IsEmpty => $"INSERT INTO {Table} ({Names}) SELECT * FROM ({NewRows})",

        // The check is part of the statement, so the silo repeats it if another writer commits first.
        _ => $"""
            MERGE INTO {Table} AS {Alias} USING ({Union([NewRows, $"{Select(_ => "NULL")} WHERE NOT {IsUnchanged}"])}) AS _new ON false
            WHEN NOT MATCHED THEN INSERT * WHEN NOT MATCHED BY SOURCE AND ({IsRemoved}) THEN DELETE
            """,
    };

    private string Table => SqlText.Identifier(Name);

    private string Names => string.Join(", ", Columns.Select(column => SqlText.Identifier(column.Name)));

    private string NoRows => $"{Select(_ => "NULL")} WHERE false";

    private string Definitions =>
        string.Join(", ", Columns.Select(column => SqlText.Identifier(column.Name) + (NotNull.Contains(column.Name) ? " NOT NULL" : "")));

    private string StoredRows => $"SELECT {Names} FROM {Table}{TypeNote.Of(Columns)} AS {Alias}";

    private string IsRemoved => string.Join(" OR ", Removed.Select(removal => $"({removal.Condition})").DefaultIfEmpty("false"));

    /// <summary>An expression that is true if the conditions still select the rows that they did, and otherwise fails.</summary>
    private string IsUnchanged
    {
        get
        {
            var (now, then) = ($"({StoredRows} WHERE {IsRemoved})", $"({Union(Removed.Select(removal => removal.Rows))})");
            return Removed.IsEmpty ? "true" : $"""
                (SELECT CASE WHEN count(*) = 0 THEN true ELSE error('{Conflict}. It has no effect: run it again.') END
                FROM (({now} EXCEPT ALL {then}) UNION ALL ({then} EXCEPT ALL {now})))
                """;
        }
    }

    public bool IsNamed(string name) => name.Equals(Name, StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns a SELECT without FROM that converts an expression for each column to the column's type.</summary>
    public string Select(Func<string, string> valueOf) => "SELECT "
        + string.Join(", ", Columns.Select(one => $"CAST({valueOf(one.Name)} AS {one.Type}) AS {SqlText.Identifier(one.Name)}"));

    private static string Union(IEnumerable<string> queries) => string.Join(" UNION ALL ", queries.Select(query => $"({query})"));
}
