namespace Cluster.Sql.Protocol;

/// <summary>The tables and paths in a query's text, for the silo to resolve.</summary>
/// <param name="Names">One for each place in the text.</param>
/// <param name="Defined">The names that the query defines with WITH.</param>
/// <param name="Opaque">A function in the query that may read more than <paramref name="Names"/>; null if there is none.</param>
internal sealed record QueryNames(IReadOnlyList<QueryName> Names, IReadOnlyList<string> Defined, string? Opaque)
{
    /// <summary>DuckDB's own lists of tables that the query reads, such as <c>information_schema.tables</c>.</summary>
    public IReadOnlyList<string> TableLists { get; init; } = [];
}

/// <summary>A table in FROM, or the first argument of a file reader.</summary>
/// <param name="Place">Its place in the text; null within <c>query('...')</c>.</param>
/// <param name="Paths">The paths that it may refer to. Relative local paths are made absolute.</param>
internal sealed record QueryName(TextRange? Place, IReadOnlyList<string> Paths)
{
    /// <summary>The name of the table or view that it may mean instead.</summary>
    public string? Table { get; init; }

    /// <summary>The file reader; null for a table in FROM.</summary>
    public string? Function { get; init; }

    /// <summary>Whether DuckDB would expand the globs itself, as for a reader with options.</summary>
    public bool IsLeftToDuckDb { get; init; }

    /// <summary>Whether one of the paths was relative.</summary>
    public bool IsRelative { get; init; }

    public bool IsQualified { get; init; }

    /// <summary>Whether it has the schema <c>stale</c>, and so accepts a copy or view that is incomplete or blocked.</summary>
    public bool AllowsStale { get; init; }

    public bool HasAlias { get; init; }

    /// <summary>Where FROM must go before a subquery or an alias can follow: after DESCRIBE or SUMMARIZE, or instead of TABLE.</summary>
    public TextRange? Keyword { get; init; }

    /// <summary>Whether the query needs only its columns.</summary>
    public bool IsDescribed { get; init; }

    public VersionClause? At { get; init; }

    /// <summary>A condition that holds for every row that the query needs; null if none is known.</summary>
    public RowFilter? Filter { get; init; }
}

/// <summary>A range of characters in a query.</summary>
internal sealed record TextRange(int Start, int Length);

/// <summary><c>AT (VERSION => n)</c>, or <c>AT (TIMESTAMP => expression)</c>.</summary>
internal sealed record VersionClause(TextRange Place, long? Version, string? Time = null);

/// <summary>A test of a column, with the value as <see cref="SqlValues"/> writes it, or a combination of such tests.</summary>
internal sealed record RowFilter(FilterKind Kind, string? Column = null, byte[]? Value = null, IReadOnlyList<RowFilter>? Parts = null);

internal enum FilterKind
{
    /// <summary>Any row may meet the condition.</summary>
    Unknown,
    And,
    Or,
    Equal,
    NotEqual,
    Less,
    AtMost,
    Greater,
    AtLeast,
    IsNull,
    IsNotNull,
}
