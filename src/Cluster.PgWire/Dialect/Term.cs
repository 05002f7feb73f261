namespace Cluster.PgWire;

/// <summary>An expression in DuckDB's SQL, with the type and the name that PostgreSQL gives it.</summary>
/// <param name="Sql">Needs no parentheses as an operand.</param>
/// <param name="Type">Null for a quoted literal, NULL or a parameter whose place has yet to give it a type.</param>
internal sealed record Term(string Sql, PgType? Type)
{
    public string Name { get; init; } = "?column?";

    /// <summary>Whether the name is that of a column or a function, and so outlasts a cast.</summary>
    public bool HasOwnName { get; init; }

    public bool IsConstant { get; init; }

    /// <summary>A constant in the text format. Null for NULL, and for a parameter while its statement is only described.</summary>
    public string? Text { get; init; }

    /// <summary>The number of decimal places of a numeric, or of an array's elements.</summary>
    public int Scale { get; init; }

    /// <summary>Whether a value can have more trailing zeros than in PostgreSQL, where each value has its own scale.</summary>
    public bool IsPadded { get; init; }

    /// <summary>An expression for PostgreSQL's text of a numeric that may not fit <see cref="Scale"/>.</summary>
    public string? Exact { get; init; }

    /// <summary>An expression for the text of a padded numeric that is one of several values, each with its own scale.</summary>
    public string? Spelling { get; init; }

    /// <summary>The elements of an array, if the statement lists them.</summary>
    public IReadOnlyList<Term>? Items { get; init; }

    /// <summary>Receives the type that the place of an untyped parameter gives it.</summary>
    public Action<PgType>? OnTyped { get; init; }

    /// <summary>A table's column as it is stored, if the expression is nothing else.</summary>
    public PgColumn? Column { get; init; }

    /// <summary>For a column of a copy with one of the <see cref="CopiedTypes"/>, the expression for its stored text.</summary>
    public string? Original { get; init; }

    public bool IsNull => IsConstant && Text is null;

    public string TypeName => Type?.Name ?? "unknown";

    public string DuckType => Type!.DuckName.Replace("DECIMAL", $"DECIMAL({Numerics.MaxDigits},{Scale})", StringComparison.Ordinal);

    public static Term Untyped(string? text) => new(text is null ? "NULL" : SqlText.Quoted(text), null) { IsConstant = true, Text = text };

    public static Term Condition(string sql) => new($"({sql})", PgType.Bool);

    public static string List(IEnumerable<Term> terms) => string.Join(", ", terms.Select(term => term.Sql));

    /// <summary>Another expression of the same type.</summary>
    public Term Like(string sql) => new(sql, Type) { Scale = Scale, IsPadded = IsPadded };

    public Term Named(string name) => this with { Name = name, HasOwnName = true };

    /// <summary>Returns the text of an argument that shapes the translation.</summary>
    public string Constant(string role) => Text ?? throw Translator.Refusal($"a {role} that is computed. Give a constant or a parameter");

    /// <summary>Returns the expression for a place that evaluates it more than once.</summary>
    public string Repeated() => IsConstant || !Sql.Contains("random()", StringComparison.Ordinal)
        ? Sql
        : throw Translator.Refusal("random() in this place");
}
