namespace Cluster.PgWire;

/// <summary>
/// The expressions by which values are compared, where DuckDB's comparison differs. PostgreSQL compares intervals by their length, with 30
/// days in a month, and DuckDB by months, days and hours in turn. JSON and the <see cref="CopiedTypes"/> are text in DuckDB.
/// </summary>
internal static class Keys
{
    /// <summary>Whether equal values may differ in DuckDB.</summary>
    public static bool AreComputed(Term value) =>
        (value.Type?.Element ?? value.Type) is { Name: "interval" } or { DuckName: "JSON" } or { Source.HasOneSpelling: false };

    /// <summary>Whether values may have another order in DuckDB.</summary>
    public static bool HaveOwnOrder(Term value) => AreComputed(value) || (value.Type?.Element ?? value.Type)?.Source is not null;

    /// <summary>The expression by which a value is matched or grouped. It keeps the value's nominal type.</summary>
    public static Term Equal(Term value) => Each(value, one => one.Type switch
    {
        { Name: "interval" } => $"epoch_us({one.Sql})",
        { DuckName: "JSON" } => Documents.Call("key", one),
        { Source.IsCaseless: true } => $"lower({CopiedTypes.TextOf(one)})",
        { Source.HasOneSpelling: false } => throw CopiedTypes.Refusal("comparing or grouping", one),
        _ => one.Sql,
    });

    /// <summary>The expression by which a value is sorted. It keeps the value's nominal type.</summary>
    public static Term Sorted(Term value) => Each(ArrayTexts.Open(value), one => one.Type switch
    {
        { Source: { IsEnum: true } type } => CopiedTypes.PositionOf(one, type),
        { Source.Name: "money" } => CopiedTypes.CentsOf(one),
        { DuckName: "JSON" } or { Source.IsCaseless: false } => throw CopiedTypes.Refusal("sorting", one),
        _ => Equal(one).Sql,
    });

    /// <summary>Refuses the values that DuckDB would compare otherwise, for a place in which no key can stand.</summary>
    public static Term Checked(Term value) => Each(value, one => one switch
    {
        { TypeName: "interval", Sql: var interval } =>
            $"CASE WHEN {interval} <> to_microseconds(epoch_us({interval})) THEN error('UNION, INTERSECT and EXCEPT are not supported for "
            + $"an interval with mixed signs. Use UNION ALL, or extract(epoch from ...).') ELSE {interval} END",
        _ => AreComputed(one) ? throw CopiedTypes.Refusal("UNION, INTERSECT and EXCEPT for", one) : one.Sql,
    });

    /// <summary>Applies greatest or least.</summary>
    public static Term Extreme(string name, List<Term> values) => values[0].Like(
        $"list_reduce([{Term.List(values)}], lambda best, other: CASE WHEN best IS NULL OR {Sorted(values[0].Like("other")).Sql} "
        + $"{(name == "least" ? "<" : ">")} {Sorted(values[0].Like("best")).Sql} THEN other ELSE best END)");

    private static Term Each(Term value, Func<Term, string> apply)
    {
        var one = value.Type?.Element is { } element ? value.Like("item") with { Type = element } : value;
        var key = apply(one);
        return key == one.Sql ? value : value.Like(value.Type!.Element is null ? key : $"list_transform({value.Sql}, lambda item: {key})");
    }
}
