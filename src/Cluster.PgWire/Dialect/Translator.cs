namespace Cluster.PgWire;

/// <summary>A statement in DuckDB's SQL, with the values of its parameters in it, and the columns of a query.</summary>
internal sealed record Translation(string Sql, IReadOnlyList<PgColumn>? Columns, RepeatedRow? Row = null);

/// <summary>Translates a statement of PostgreSQL's SQL into one of DuckDB's with the same meaning, or refuses it.</summary>
/// <remarks>
/// One pass resolves each name and types each expression by PostgreSQL's rules. The output has only qualified columns and explicit casts,
/// so DuckDB's own rules never apply. Whatever is not known to mean the same is an error.
/// </remarks>
/// <param name="statement">The statement.</param>
/// <param name="values">Its parameters; null if it is only described.</param>
/// <param name="sources">The names and DuckDB types of the columns of each table or file that has been looked up.</param>
/// <param name="views">The statements that created the views whose stored translations no longer fit their tables and files.</param>
/// <param name="login">The session's user.</param>
internal sealed partial class Translator(
    Statement statement, List<Parameter>? values, Dictionary<string, List<(string Name, string Type)>> sources,
    Dictionary<string, string> views, Login login)
{
    /// <summary>The name of the database whose connections get PostgreSQL's meaning.</summary>
    public const string Database = "postgresql";

    /// <summary>The name of the database whose connections get DuckDB's SQL.</summary>
    public const string DuckDatabase = "cluster";

    public const string Advice = $"For DuckDB's SQL, connect to the database {DuckDatabase}.";

    private const int MaxDepth = 100;

    /// <summary>Limits the work for a statement, because some translations repeat their operands.</summary>
    private const long MaxCharacters = 128 << 20;

    private DialectReader _reader = new(statement.Text);
    private Scope _scope = new(null);
    private long _characters;
    private int _depth;

    /// <summary>The types of the parameters, including those that their places have given them.</summary>
    public List<PgType?> Types { get; } = [.. statement.Types];

    /// <summary>After an error, the table or file whose columns must be looked up before the next try.</summary>
    public string? Missing { get; private set; }

    /// <summary>The table or view of a DROP with CASCADE or RESTRICT, which is right only if no view uses it.</summary>
    public string? Dropped { get; private set; }

    public static PgException Refusal(string what) => new(SqlState.NotSupported, $"Cluster does not support {what}. {Advice}");

    /// <summary>Returns null for a statement of Cluster's own, or one without expressions and types.</summary>
    public Translation? Translate()
    {
        try
        {
            var translation = Statement();
            return translation is null || _reader.Next is "" ? translation : throw _reader.Unexpected();
        }
        catch (PgException e)
        {
            _reader.Position = Math.Max(0, _reader.Position - (e.State == SqlState.SyntaxError ? 0 : 1));
            throw new PgException(e.State, e.Message, statement.PositionOf(_reader.Index));
        }
    }

    private Translation? Statement()
    {
        if (Drop() is { } drop)
            return new(drop, null);

        if (_reader.Next is "drop" or "truncate" or "restore" or "optimize" or "vacuum" or "describe" or "desc" or "show"
            || (_reader.Next, _reader.Peek(1), _reader.Peek(3)) is ("create" or "alter", "stream", _) or ("create", "or", "stream"))
        {
            return null;
        }

        if (_reader.Take("explain"))
            return new($"EXPLAIN {_reader.TakeAny("analyze")} {Query().Sql}", [new("kind", PgType.Text), new("QUERY PLAN", PgType.Text)]);

        var with = With();
        if (Write() is { } write)
            return new(with + write, null, with.Length == 0 ? _row : null);

        var query = with.Length > 0 && _reader.Next is "with" or "(" ? Project(Query(), (column, _) => column) : Query();
        return new(with + query.Sql, query.Columns.ConvertAll(column =>
            new PgColumn(column.Name, column.Type?.Shown ?? PgType.Text, column.Column?.Modifier ?? -1) { IsPadded = column.IsPadded }));
    }

    private Term Counted(Term term) => (_characters += term.Sql.Length) <= MaxCharacters ? term : throw TooLarge();

    private T Nested<T>(Func<T> read)
    {
        var result = ++_depth <= MaxDepth ? read() : throw TooLarge();
        _depth--;
        return result;
    }

    private T Within<T>(Scope scope, Func<T> read)
    {
        (_scope, scope) = (scope, _scope);
        var result = Nested(read);
        _scope = scope;
        return result;
    }

    private static PgException TooLarge() =>
        new(SqlState.LimitExceeded, "The statement is too long or too deeply nested. Move parts of it into WITH.");
}
