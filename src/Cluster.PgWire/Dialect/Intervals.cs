namespace Cluster.PgWire;

/// <summary>
/// PostgreSQL compares intervals by their length, with 30 days in a month. DuckDB compares months, days and hours in turn, which differs
/// if their signs do, as in 1 day -06:30:00.
/// </summary>
internal static class Intervals
{
    public static bool AreIn(Term value) => value.TypeName is "interval" or "_interval";

    /// <summary>The expression by which a value is compared, sorted or grouped. It keeps the value's nominal type.</summary>
    public static Term Key(Term value) => Each(value, interval => $"epoch_us({interval})");

    /// <summary>Refuses the values that DuckDB would compare otherwise, for a place in which no key can stand.</summary>
    public static Term Checked(Term value) => Each(value, interval =>
        $"CASE WHEN {interval} <> to_microseconds(epoch_us({interval})) THEN error('UNION, INTERSECT and EXCEPT are not supported for an "
        + $"interval with mixed signs. Use UNION ALL, or extract(epoch from ...).') ELSE {interval} END");

    /// <summary>Applies greatest or least.</summary>
    public static Term Extreme(string name, List<Term> values) => values[0].Like(
        $"list_reduce([{Term.List(values)}], lambda best, other: CASE WHEN best IS NULL OR {Key(values[0].Like("other")).Sql} "
        + $"{(name == "least" ? "<" : ">")} {Key(values[0].Like("best")).Sql} THEN other ELSE best END)");

    private static Term Each(Term value, Func<string, string> apply) => value.TypeName switch
    {
        "interval" => value.Like(apply(value.Sql)),
        "_interval" => value.Like($"list_transform({value.Sql}, lambda item: {apply("item")})"),
        _ => value,
    };
}
