namespace Cluster.PgWire;

/// <summary>The aggregates that are built from others, step by step as PostgreSQL computes them.</summary>
internal static class Statistics
{
    /// <summary>DuckDB's own quantiles round otherwise. The clauses sort the values, with NULLs last.</summary>
    public static Term Percentile(string name, Term fraction, Term value, CallClauses clauses)
    {
        var count = Functions.Call("count", [value], clauses).Repeated();
        var share = $"CASE WHEN {fraction.Repeated()} NOT BETWEEN 0 AND 1 "
            + $"THEN error('Out of Range Error: a percentile must be between 0 and 1.') ELSE {fraction.Sql} END";
        if (name == "percentile_disc")
            return value.Like(At($"CASE WHEN {share} = 0 THEN 1 ELSE ceil({share} * {count}) END"));

        var place = $"({share} * ({count} - 1))";
        var (lower, upper) = (At($"floor({place}) + 1"), At($"ceil({place}) + 1"));
        return value.Like(
            $"CASE WHEN {place} = floor({place}) THEN {lower} ELSE {lower} + ({upper} - {lower}) * ({place} - floor({place})) END");

        string At(string row) => $"list_extract(list{clauses.Before}{value.Sql}{clauses.After}, CAST({row} AS BIGINT))";
    }

    /// <summary>Applies a percentile to each fraction of an array.</summary>
    public static Term Percentiles(string name, IEnumerable<Term> fractions, Term value, CallClauses clauses)
    {
        var all = Casts.ArrayOf([.. fractions.Select(fraction => Functions.Call(name, [fraction, value], clauses))], null);
        return all.Like($"CASE WHEN {Functions.Call("count", [value], clauses).Sql} > 0 THEN {all.Sql} END");
    }

    /// <summary>The exact variance or standard deviation of integers or numerics.</summary>
    public static Term Spread(string name, Term value, CallClauses clauses)
    {
        var number = Casts.Convert(value, PgType.Numeric);
        var (count, sum) = (Casts.Convert(Functions.Call("count", [value], clauses), PgType.Numeric), Sum(number));
        var squares = Numerics.Apply("*", number, number) is { Exact: null } square
            ? Product(count, Sum(square))
            : throw Translator.Refusal($"{name} of a numeric with 12 or more places, such as a quotient. Round it, or cast it to float8");
        var others = name.EndsWith("_pop", StringComparison.Ordinal) ? count.Repeated() : $"({count.Repeated()} - 1)";
        return Numerics.OfText(Numerics.Compute(
            name.StartsWith("stddev", StringComparison.Ordinal) ? "stddev" : "variance",
            Numerics.Compute("-", squares, Product(sum, sum)),
            $"CAST(nullif({count.Sql} * {others}, 0) AS VARCHAR)"));

        Term Sum(Term each) => Functions.Call("sum", [each], clauses);

        static string Product(Term left, Term right) => Numerics.Compute("*", Numerics.TextOf(left), Numerics.TextOf(right));
    }
}
