using System.Globalization;
using System.Text.RegularExpressions;

namespace Cluster.PgWire;

/// <summary>A bound value, as an expression of DuckDB's SQL.</summary>
/// <param name="Sql">The expression.</param>
/// <param name="Value">The value of the named parameter in the expression; null if it has none.</param>
internal sealed partial record Parameter(string Sql, object? Value = null)
{
    private const int MaxDigits = 38;

    /// <summary>The value in the text format; null for NULL.</summary>
    public string? Text { get; private init; }

    /// <summary>The type; null for <see cref="UntypedParameters"/>.</summary>
    public PgType? Type { get; private init; }

    public static string NameOf(int index) => $"p{index + 1}";

    /// <summary>Returns a placeholder value for describing a statement. NULL would change the types of expressions.</summary>
    public static Parameter Example(PgType? type) => new(type is null ? "('1')" : $"CAST('1' AS {type.DuckName})");

    /// <param name="index">The zero-based position of the parameter.</param>
    /// <param name="type">Its type; null to let the context decide, as for a quoted literal.</param>
    /// <param name="text">Its value in the text format.</param>
    public static Parameter Of(int index, PgType? type, string? text) =>
        Translate($"${NameOf(index)}", type, text) with { Text = text, Type = type };

    public static PgException NoDecimal() => new(
        SqlState.OutOfRange, $"A numeric must be a finite number of at most {MaxDigits} digits. Send it as float8 or as text.");

    private static Parameter Translate(string name, PgType? type, string? text)
    {
        if (text is null)
            return new(type is null ? "(NULL)" : $"CAST(NULL AS {type.DuckName})");

        if (type?.Element is { } element)
        {
            var items = TextFormat.ReadArray(text).ConvertAll(item => item is null ? null : ForDuckDb(item, element));
            return new($"CAST({name}::VARCHAR[] AS {DuckType(element, items)}[])", items);
        }

        if (type is null && NumberOrTime().IsMatch(text))
            return new($"('{text}')");

        // Silos recognize a path, as in read_csv($1), only in a bare parameter.
        if (type is null or { DuckName: "VARCHAR" })
            return new(name, text);

        // As constants, numbers and times let a filter skip files. Any other text stays out of the SQL.
        text = ForDuckDb(text, type);
        return NumberOrTime().IsMatch(text)
            ? new($"CAST('{text}' AS {DuckType(type, [text])})")
            : new($"CAST({name}::VARCHAR AS {DuckType(type, [text])})", text);
    }

    /// <summary>Converts or refuses the values that DuckDB would read differently from PostgreSQL.</summary>
    private static string ForDuckDb(string text, PgType type) => type.Name switch
    {
        "int2" or "int4" or "int8" when !long.TryParse(text, CultureInfo.InvariantCulture, out _) =>
            throw new PgException(SqlState.InvalidText, $"A parameter of type {type.SqlName} is not an integer in that type's range."),
        "bytea" => text is ['\\', 'x', .. var hex] && hex.Length % 2 == 0 && hex.All(char.IsAsciiHexDigit)
            ? HexPair().Replace(hex, @"\x$0")
            : throw new PgException(SqlState.InvalidText, @"A bytea parameter must be binary, or in the hex format, as in \x00ff."),
        "float4" or "float8" when text.Any(char.IsAsciiDigit) && double.TryParse(text, CultureInfo.InvariantCulture, out var number)
            && double.IsInfinity(type.Length == 4 ? (float)number : number) =>
            throw new PgException(SqlState.OutOfRange, $"A parameter is outside the range of {type.SqlName}."),

        // DuckDB reads 01/02/03 as the year 1, and ignores what follows a time, such as PM or "ago".
        "date" or "timestamp" or "timestamptz" when ShortYear().IsMatch(text) => throw NoTime(type, "2026-01-31, with the year first"),
        "time" when WordAfterTime().IsMatch(text) => throw NoTime(type, "22:30:00"),
        "interval" when WordAfterTime().IsMatch(text) => throw NoTime(type, "-1 day -02:30:00, with the time last"),
        "date" or "timestamp" or "timestamptz" when text.Contains(" BC", StringComparison.Ordinal) =>
            text.Insert(text.IndexOf(' '), " (BC)").Replace(" BC", "", StringComparison.Ordinal),
        "interval" => text.Replace(" +", " ", StringComparison.Ordinal),

        // Queries run in UTC, and only a time without an offset lets a filter skip files.
        "timestamptz" when text.EndsWith("+00", StringComparison.Ordinal) => text[..^3],
        _ => text,
    };

    private static PgException NoTime(PgType type, string example) =>
        new(SqlState.InvalidTime, $"Write a parameter of type {type.SqlName} as in {example}.");

    /// <summary>A bare DECIMAL has three decimal places, so a numeric gets the digits that its values need.</summary>
    private static string DuckType(PgType type, List<string?> values) =>
        type == PgType.Numeric && DigitsOf(values) is var (precision, scale) ? $"DECIMAL({precision},{scale})" : type.DuckName;

    internal static (int Precision, int Scale) DigitsOf(List<string?> values)
    {
        var (whole, scale) = (0, 0);
        foreach (var value in values.OfType<string>())
        {
            var parts = Number().Match(value) is { Success: true } number ? number.Groups : throw NoDecimal();
            var exponent = parts[3].Success ? int.Parse(parts[3].ValueSpan, CultureInfo.InvariantCulture) : 0;
            (whole, scale) = (Math.Max(whole, parts[1].Length + exponent), Math.Max(scale, parts[2].Length - exponent));
        }

        return whole + scale <= MaxDigits ? (Math.Max(1, whole + scale), scale) : throw NoDecimal();
    }

    [GeneratedRegex(@"^-?[0-9][0-9 .:+eETZ-]{0,63}\z")]
    private static partial Regex NumberOrTime();

    [GeneratedRegex(@"^(?> *[-+]?0*([0-9]*)\.?([0-9]*))(?:[eE]([-+]?[0-9]{1,3}))? *\z")]
    private static partial Regex Number();

    [GeneratedRegex(@"^\s*[0-9]{1,3}[^0-9]")]
    private static partial Regex ShortYear();

    [GeneratedRegex("^[^:]*:[^a-z]*[a-y]", RegexOptions.IgnoreCase)]
    private static partial Regex WordAfterTime();

    [GeneratedRegex("..")]
    private static partial Regex HexPair();
}
