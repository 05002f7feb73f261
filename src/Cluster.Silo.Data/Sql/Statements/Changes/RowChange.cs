namespace Cluster.Silo.Sql.Statements;

/// <summary>INSERT, DELETE, UPDATE, MERGE or TRUNCATE. Its expressions and sources remain text, which DuckDB evaluates.</summary>
/// <param name="Command">The statement's verb.</param>
/// <param name="Name">The table.</param>
/// <param name="Clauses">What happens to which rows. Only MERGE has several.</param>
internal sealed record RowChange(string Command, string Name, IReadOnlyList<ChangeClause> Clauses) : Statement(Command)
{
    public string Alias { get; init; } = Name;

    /// <summary>The WITH clause before the statement, or an empty string.</summary>
    public string With { get; init; } = "";

    /// <summary>The other tables, as after FROM.</summary>
    public string? Source { get; init; }

    /// <summary>The name of MERGE's source, and its ON or USING clause.</summary>
    public (string Alias, string On)? Join { get; init; }

    /// <summary>The rows of an INSERT. Its clause, if it has one, deletes the rows that they replace.</summary>
    public InsertRows? Insert { get; init; }

    public bool DeletesAll => Source is null && Clauses is [{ Action: ChangeAction.Delete, Condition: null }];
}

/// <summary>An action for the rows that meet a condition.</summary>
internal sealed record ChangeClause(ChangeAction Action, string? Condition, MatchKind Match = MatchKind.Matched)
{
    /// <summary>The columns that get values. None means all, in the table's order.</summary>
    public IReadOnlyList<string> Columns { get; init; } = [];

    /// <summary>An expression for each column. None means the source's columns of the same names.</summary>
    public IReadOnlyList<string> Values { get; init; } = [];
}

internal enum ChangeAction
{
    Nothing,
    Delete,
    Update,
    Insert,
}

internal enum MatchKind
{
    Matched,
    OnlyInSource,
    OnlyInTarget,
}
