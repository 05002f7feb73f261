namespace Cluster.PgWire;

/// <summary>
/// The columns that a copy holds as PostgreSQL's text. Those with an equivalent in DuckDB are converted. The others keep a type of their
/// own, which only the operations here and in <see cref="Keys"/> accept. The query worker refuses any other use of their text.
/// </summary>
internal static class CopiedTypes
{
    /// <summary>The functions that citext does not redefine, and that therefore take it as text.</summary>
    private static readonly string[] OfCaseless =
        ["lower", "upper", "length", "char_length", "md5", "left", "right", "substr", "btrim", "ltrim", "rtrim", "string_agg"];

    public static PgException Refusal(string what, Term value) => new(
        SqlState.NotSupported, $"Cluster does not support {what} values of the type {value.Type!.SqlName}. To use their text, add ::text.");

    /// <summary>Gives a stored text its type.</summary>
    public static Term Read(string sql, SourceType type)
    {
        var value = type.Name switch
        {
            "interval" => new($"CAST(replace(CAST({sql} AS VARCHAR), '+', '') AS INTERVAL)", PgType.Named(type.Name)),
            "bytea" => new($"from_hex(substr(CAST({sql} AS VARCHAR), 3))", PgType.Named(type.Name)),
            "json" or "jsonb" => new($"CAST({sql} AS JSON)", PgType.Named(type.Name)),
            _ => new Term(sql, PgType.Of(type)),
        };
        return value with { Original = sql };
    }

    /// <summary>The cast tells the query worker that the text is meant.</summary>
    public static string TextOf(Term value) => $"CAST({value.Original ?? value.Sql} AS VARCHAR)";

    /// <summary>Whether the query worker may not see the value's type, as with an element of an array.</summary>
    public static bool IsComputed(Term value) => value is { Original: null, Type: { Source: not null } or { Element.Source: not null } };

    /// <summary>Keeps a value's type in a view or a new table, which would otherwise have plain text.</summary>
    public static Term Kept(Term value) => !IsComputed(value) ? value
        : value.Like(value.Type!.Source?.Mark(value.Sql, value.Name) ?? throw Refusal("a view or a table with computed", value));

    /// <summary>A view, a stream's result and a new table keep the labels of their creation, so they can meet another one.</summary>
    public static string PositionOf(Term label, SourceType type) =>
        $"CASE WHEN {label.Repeated()} IS NOT NULL THEN coalesce(list_position([{string.Join(", ", type.Labels.Select(SqlText.Quoted))}], "
        + $"{TextOf(label)}), error({SqlText.Quoted($"The enum {type.Name} has new labels. Recreate the view, stream or table.")})) END";

    /// <summary>The server's locale decides the spelling, but all amounts have the same number of places.</summary>
    public static string CentsOf(Term money) => $"(CASE WHEN regexp_matches({TextOf(money)}, '[-(]') THEN -1 ELSE 1 END "
        + $"* CAST(regexp_replace({TextOf(money)}, '[^0-9]', '', 'g') AS HUGEINT))";

    /// <summary>Checks a literal. Most types have several spellings for a value, which only PostgreSQL knows.</summary>
    public static Term Constant(Term literal, PgType type) => (type.Source!, literal.Text) switch
    {
        ({ IsEnum: true } source, { } label) when !source.Labels.Contains(label) =>
            throw new PgException(SqlState.InvalidText, $"\"{label}\" is not a label of the enum {source.Name}."),
        (_, null) => literal with { Type = type, Sql = "CAST(NULL AS VARCHAR)" },
        ({ IsEnum: true } or { IsCaseless: true }, _) => literal with { Type = type },
        _ => throw Refusal("literals and parameters for", literal with { Type = type }),
    };

    /// <summary>A column takes the values of its own type, and any text, which the user vouches for.</summary>
    public static void CheckAssignment(Term value, Term column)
    {
        var isSame = value.Type?.SqlName == column.Type!.SqlName || (value.Type?.DuckName, column.Type.DuckName) is ("JSON", "JSON");
        if (!isSame && value.Type is { } type && type != PgType.Text)
            throw new PgException(SqlState.TypeMismatch, $"The column {column.Name} is {column.Type.SqlName}, not {type.SqlName}.");
    }

    /// <summary>Applies a cast from one of these types, or returns null.</summary>
    public static Term? Convert(Term value, PgType type) => (value.Type?.Source, type.Name) switch
    {
        ({ Name: "inet" }, "text") when TextOf(value) is var address => new(
            $"({address} || CASE WHEN contains({address}, '/') THEN '' WHEN contains({address}, ':') THEN '/128' ELSE '/32' END)", type),
        (var source, "text") when source is not null || value.Original is not null => new(TextOf(value), type),
        ({ Name: "money" }, "numeric") => Numerics.Of(
            $@"CASE WHEN NOT regexp_full_match({TextOf(value)}, '-?\$[0-9,]+\.[0-9][0-9]') "
                + "THEN error('A cast of money is not supported for the locale of this source.') "
                + $"ELSE {CentsOf(value)} END::DECIMAL(20,0) * 0.01",
            2),
        ({ Element: not null }, ['_', ..]) => Casts.Convert(ArrayTexts.Open(value), type),
        _ => null,
    };

    /// <summary>Prepares values for their common type. Drivers send a label as text, and citext beside text compares as text.</summary>
    public static IReadOnlyList<Term> Align(IReadOnlyList<Term> values)
    {
        var others = values.Where(value => value.Type?.Source is null && value is not { Type: null, IsNull: true, OnTyped: null }).ToList();
        return values.Select(value => value.Type?.Source).FirstOrDefault(source => source is not null) switch
        {
            { IsEnum: true } =>
                [.. values.Select(value => value is { IsConstant: true, TypeName: "text" } ? Term.Untyped(value.Text) : value)],
            { IsCaseless: true } when others.Exists(value => value.Type == PgType.Text) => [.. values.Select(CaselessAsText)],
            { Element: not null } when others.Count > 0 => [.. values.Select(value => ArrayTexts.Open(value))],
            _ => values,
        };
    }

    /// <summary>Converts the arguments that a function takes as text or as arrays.</summary>
    public static List<Term> ArgumentsOf(string function, List<Term> values) => function switch
    {
        "unnest" or "cardinality" or "array_to_string" => values.ConvertAll(value => ArrayTexts.Open(value, ignoresShape: true)),
        "array_length" or "array_position" => values.ConvertAll(value => ArrayTexts.Open(value)),
        _ => OfCaseless.Contains(function) ? values.ConvertAll(CaselessAsText) : values,
    };

    public static Term CaselessAsText(Term value) => value.Type?.Source is { IsCaseless: true } ? Casts.Convert(value, PgType.Text) : value;
}
