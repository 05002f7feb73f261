namespace Cluster.PgWire;

/// <summary>A translated query. Its columns are called c0, c1 and so on; an untyped constant among them has stayed one.</summary>
internal sealed record Rows(string Sql, List<Term> Columns)
{
    /// <summary>The columns as another query sees them under an alias.</summary>
    public List<Term> As(string alias) => [.. Columns.Select((column, i) =>
        (column.Type is null ? column : column.Like($"{alias}.c{i}") with { Column = column.Column }).Named(column.Name))];
}

/// <summary>A column in FROM. A key of USING has no table, and hides the two columns that it merges unless they are qualified.</summary>
internal sealed record ScopeColumn(string? Table, Term Value, bool IsHidden = false);

/// <summary>The names that one level of a statement defines.</summary>
internal sealed class Scope(Scope? outer)
{
    private int _aliases;

    public Scope? Outer => outer;

    public int Level { get; init; } = outer?.Level + 1 ?? 0;

    public List<ScopeColumn> Columns { get; init; } = [];

    /// <summary>The queries of WITH, each with its translated name in place of its text.</summary>
    public Dictionary<string, Rows> Queries { get; } = [];

    /// <summary>The places in the statement at which WINDOW defines names.</summary>
    public Dictionary<string, int> Windows { get; } = [];

    /// <summary>The keys of GROUP BY whose <see cref="Keys"/> form the groups, so that each needs an aggregate.</summary>
    public HashSet<string> ComputedKeys { get; set; } = [];

    /// <summary>The same subquery gets the same aliases wherever it stands in a query, as GROUP BY needs.</summary>
    public string NewAlias() => $"_t{Level}_{_aliases++}";

    /// <summary>A scope in which only some of this one's columns are visible.</summary>
    public Scope Only(List<ScopeColumn> columns) => new(outer) { Columns = columns, Level = Level };

    public Rows? FindQuery(string name) => Queries.GetValueOrDefault(name) ?? outer?.FindQuery(name);

    /// <summary>Tables that pipelines write have columns such as UserId, so a name that matches nothing may ignore case.</summary>
    public Term Find(string? table, string name) =>
        Find(table, name, StringComparison.Ordinal) ?? Find(table, name, StringComparison.OrdinalIgnoreCase)
        ?? throw (table is null && Visible(name).Any()
            ? Translator.Refusal($"the whole row of {name} as a value. Name its columns")
            : new PgException(SqlState.UnknownColumn, $"The column {$"{table}.{name}".TrimStart('.')} does not exist."));

    /// <summary>Returns an expression as the rows after GROUP BY have it.</summary>
    public Term Grouped(Term value) => Keys.AreComputed(value) && ComputedKeys.Contains(value.Sql)
        ? value with { Sql = $"any_value({value.Sql})", Items = null, Original = null }
        : value;

    public IEnumerable<Term> Visible(string? table) =>
        Columns.Where(column => table is null ? !column.IsHidden : column.Table == table).Select(column => column.Value);

    private Term? Find(string? table, string name, StringComparison comparison) =>
        Visible(table).Where(column => column.Name.Equals(name, comparison)).ToList() switch
        {
            [var only] => only,
            [] => table is not null && Visible(table).Any() ? null : outer?.Find(table, name, comparison),
            _ => throw new PgException(SqlState.AmbiguousColumn, $"Several columns are called {name}. Put the table's name before it."),
        };
}
