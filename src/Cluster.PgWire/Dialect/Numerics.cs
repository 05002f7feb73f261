namespace Cluster.PgWire;

/// <summary>
/// PostgreSQL's numeric on DuckDB's DECIMAL, which has one scale for a whole column and no exact division. Where the scale depends on the
/// values, the query worker's function <c>pg_compute</c> computes with their text.
/// </summary>
internal static class Numerics
{
    public const int MaxDigits = 38;

    /// <summary>The scale of a column of such values. One that does not fit fails the query.</summary>
    private const int ComputedScale = 24;

    public static string Compute(string operation, string left, string right = "''") => $"pg_compute('{operation}', {left}, {right})";

    /// <summary>The argument for <see cref="Compute"/>. A tilde marks a number whose trailing zeros mean nothing.</summary>
    public static string TextOf(Term number) => number.Exact ?? $"({(number.IsPadded ? "'~' || " : "")}CAST({number.Sql} AS VARCHAR))";

    /// <summary>Builds an expression that returns one of some values of one type, as CASE does.</summary>
    public static Term Choice(List<Term> values, Func<List<string>, string> choose) =>
        values[0].Like(choose(values.ConvertAll(value => value.Sql))) with
        {
            Spelling = values[0].Spelling is null ? null : choose(values.ConvertAll(value => value.Spelling!)),
        };

    public static Term OfText(string exact) =>
        Of(Compute("fit", exact, $"'{ComputedScale}'"), ComputedScale) with { Exact = exact, IsPadded = true };

    public static Term Of(string sql, int scale) => new($"CAST({sql} AS DECIMAL({MaxDigits},{scale}))", PgType.Numeric) { Scale = scale };

    public static Term Apply(string operation, Term left, Term right)
    {
        var scale = operation == "*" ? left.Scale + right.Scale : Math.Max(left.Scale, right.Scale);
        if (operation is "/" or "%" || scale >= ComputedScale)
            return OfText(Compute(operation, TextOf(left), TextOf(right)));

        var (first, second) = operation == "*" ? (left.Scale, right.Scale) : (scale, scale);
        var result = Of($"{Of(left.Sql, first).Sql} {operation} {Of(right.Sql, second).Sql}", scale);
        return result with { IsPadded = left.IsPadded || right.IsPadded };
    }

    /// <summary>Applies round or trunc, or to a computed text also floor or ceil.</summary>
    public static Term Round(string function, Term number, int places) => Of(
        places is < -MaxDigits or > MaxDigits ? throw Translator.Refusal($"more than {MaxDigits} decimal places")
        : number.Exact is null ? $"{function}({Of(number.Sql, number.Scale).Sql}, {places})"
        : Compute(function, number.Exact, $"'{places}'"),
        Math.Max(0, places));
}
