namespace Cluster.PgWire;

/// <summary>
/// The arrays of a copy. One stays text until an operation needs its elements, because a list of DuckDB cannot hold every array: it has
/// one dimension, and begins at 1.
/// </summary>
internal static class ArrayTexts
{
    /// <summary>Turns a copy's array into a list, and returns any other value as it is.</summary>
    /// <param name="value">The value.</param>
    /// <param name="ignoresShape">Whether the operation sees only the elements, whatever their dimensions and bounds.</param>
    public static Term Open(Term value, bool ignoresShape = false)
    {
        if (value.Type?.Source is not { Element: { } element } type)
            return value;

        var (text, item) = (CopiedTypes.TextOf(value), Element(element) ?? throw CopiedTypes.Refusal("reading the elements of", value));
        var refusal = SqlText.Quoted($"This operation is not supported for a {type.Name} with several dimensions or with other bounds.");
        var elements = ignoresShape
            ? $@"regexp_replace({text}, '^\[[^=]*=', '')"
            : $"CASE WHEN starts_with({text}, '[') OR starts_with({text}, '{{{{') THEN error({refusal}) ELSE {text} END";
        var texts = $$"""
            list_transform(regexp_extract_all({{elements}}, '(?s)"(?:[^"\\]|\\.)*"|[^{},"]+'), lambda item: CASE
              WHEN starts_with(item, '"') THEN regexp_replace(item[2:-2], '(?s)\\(.)', '\1', 'g') WHEN item <> 'NULL' THEN item END)
            """;
        var list = item.Sql == "item" ? texts : $"list_transform({texts}, lambda item: {item.Sql})";
        return item.Like(list) with { Type = item.Type!.ToArray() };
    }

    /// <summary>Applies <c>@&gt;</c>. No array contains NULL.</summary>
    public static Term Contains(Term whole, Term part)
    {
        var both = Casts.Comparable([Open(whole, ignoresShape: true), Open(part, ignoresShape: true)]);
        var (all, sought) = (both[0].Repeated(), both[1].Repeated());
        return Term.Condition(
            $"CASE WHEN {all} IS NOT NULL THEN list_has_all({all}, {sought}) AND list_count({sought}) = len({sought}) END");
    }

    /// <summary>Converts the text <c>item</c>; null for a type without operations.</summary>
    private static Term? Element(SourceType type) =>
        IsReadLikeAColumn(type) ? CopiedTypes.Read("item", type)
        : PgType.Named(type.Name) is { DuckName: not "JSON" } known && known.SqlName == type.Name
            ? Casts.Convert(new("item", PgType.Text), Casts.Plain(known))
        : null;

    private static bool IsReadLikeAColumn(SourceType type) => type.IsEnum || type.IsCaseless || type.Name is "interval" or "bytea";
}
