namespace Cluster.Streams.Pipelines;

/// <summary>The rows of one key whose join leaves the result or enters it.</summary>
internal readonly record struct JoinCase(int Sign, CountedRow[] Left, CountedRow[] Right)
{
    /// <summary>
    /// Lists the joins that add up to the change of a key's result. They pair only rows that existed together, before or after the epoch.
    /// A change on one side does not read that side's other rows, unless the join must know whether any of them match.
    /// </summary>
    public static IEnumerable<JoinCase> Of(byte[] key, ChangingSide left, ChangingSide right, JoinSides outer)
    {
        if (outer == JoinSides.Both)
        {
            yield return new(-1, left.Before(key), right.Before(key));
            yield return new(1, left.After(key), right.After(key));
            yield break;
        }

        if (left.Removed(key) is [_, ..] removed)
            yield return new(-1, removed, right.Before(key));

        if (left.Added(key) is [_, ..] added)
            yield return new(1, added, right.After(key));

        if (right.Changes.Contains(key) && left.Remaining(key) is [_, ..] remaining)
        {
            yield return new(-1, remaining, outer == JoinSides.Left ? right.Before(key) : right.Removed(key));
            yield return new(1, remaining, outer == JoinSides.Left ? right.After(key) : right.Added(key));
        }
    }
}

/// <summary>The sides of a join whose results depend on all rows of the other side, as in an outer join. Streams store these.</summary>
internal enum JoinSides
{
    None,
    Left,
    Both,
}

/// <summary>A table before an epoch, and the epoch's changes.</summary>
internal sealed record ChangingSide(RowTable Rows, RowTable Changes)
{
    public CountedRow[] Before(byte[] key) => Rows.Of(key);

    public CountedRow[] After(byte[] key) => Changes.Contains(key) ? [.. Remaining(key), .. Added(key)] : Before(key);

    public CountedRow[] Added(byte[] key) => Array.FindAll(Changes.Of(key), row => row.Count > 0);

    public CountedRow[] Removed(byte[] key) => [.. Changes.Of(key).Where(row => row.Count < 0).Select(row => row.Negate())];

    public CountedRow[] Remaining(byte[] key) =>
    [
        .. Rows.Of(key).Select(row => row with { Count = row.Count + Math.Min(0, Changes.CountOf(key, row.Row)) })
            .Where(row => row.Count > 0),
    ];
}
