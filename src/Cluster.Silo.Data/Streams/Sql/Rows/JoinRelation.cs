using Cluster.Data.Pipelines;
using Cluster.Streams.Pipelines;

namespace Cluster.Silo.Streams.Sql.Rows;

/// <summary>One of the conditions that AND connects.</summary>
internal sealed record Condition(string Sql)
{
    /// <summary>The two sides of a comparison.</summary>
    public (string Left, string Right)? Sides { get; init; }

    public bool IsEquality { get; init; }

    /// <summary>Whether it is IS NOT DISTINCT FROM.</summary>
    public bool MatchesNull { get; init; }

    /// <summary>Columns that are not NULL in any row that passes.</summary>
    public string[] Required { get; init; } = [];

    /// <summary>Each says that one time column is at most some microseconds after another.</summary>
    public (string Column, string Other, long After)[] Bounds { get; init; } = [];

    /// <summary>If <see cref="Sql"/> is a time that is compared with the current one: when a row begins to pass, or null.</summary>
    public string? From { get; init; }

    /// <summary>When such a row ceases to pass, or null. Both are in Unix microseconds.</summary>
    public string? Until { get; init; }

    public bool ReadsClock => (From ?? Until) is not null;
}

/// <summary>A join whose kind is INNER, LEFT, FULL, SEMI or ANTI.</summary>
internal sealed record JoinRelation(string Kind, bool IsAsOf, Relation Left, Relation Right, Condition[] Conditions) : Relation
{
    /// <summary>Whether the left rows are events, for which a table on the right may gain a match later.</summary>
    public bool LooksUp { get; init; }

    /// <summary>Whether the events without a match wait for one.</summary>
    public bool Waits => LooksUp && Kind is "INNER" or "SEMI";

    public override bool HasWaitingJoin => LooksUp || Left.HasWaitingJoin;

    public override IEnumerable<string> Columns => Kind is "SEMI" or "ANTI" ? Left.Columns : Left.Columns.Concat(Right.Columns);

    public override Dictionary<string, long> Lags => field ??= IsRowWise ? Left.Lags
        : LagsOf(Left, Right, Right.Lags).Concat(IsInner ? LagsOf(Right, Left, Left.Lags) : []).ToDictionary();

    public override bool IsAppendOnly => Left.IsAppendOnly && NeverRetractsMatches;

    private bool NeverRetractsMatches => IsRowWise || (IsInner && Right.IsAppendOnly);

    public override bool IsConstant => Left.IsConstant && Right.IsConstant;

    public override bool HasAtMostOneRow => Left.HasAtMostOneRow && Right.HasAtMostOneRow && Kind != "FULL";

    /// <summary>Whether each left row is joined by itself with a table that does not change.</summary>
    public bool IsRowWise => Right.IsConstant && (Kind != "FULL" || Left.IsConstant);

    public JoinSides Outer => IsInner ? JoinSides.None : Kind == "FULL" ? JoinSides.Both : JoinSides.Left;

    /// <summary>
    /// For each side, the watermark after which it can drop a row, or null. Unless the join is inner, a right row stays as long as a left
    /// one that it matches. That row would otherwise seem to have had no match.
    /// </summary>
    public string?[] ExpiresAt =>
        [TimeOf(LagsOf(Left, Right, Right.Lags)), IsAsOf ? null : TimeOf(LagsOf(Right, Left, IsInner ? Left.Lags : Lags))];

    private bool IsInner => Kind == "INNER" && !IsAsOf;

    /// <summary>The comparisons between the two sides, each with the left side first.</summary>
    public IEnumerable<(string Left, string Right)> Compared(Func<Condition, bool>? isChosen = null) =>
        from condition in Conditions
        where condition.Sides is not null && isChosen?.Invoke(condition) != false
        let sides = condition.Sides.GetValueOrDefault()
        from pair in new[] { sides, (Left: sides.Right, Right: sides.Left) }
        where Left.Covers(pair.Left) && Right.Covers(pair.Right)
        select pair;

    /// <summary>
    /// Filters before the join where that gives the same rows, so that fewer are kept. A <see cref="TimeFilter"/> has no watermark, so it
    /// stays after a join that a watermark frees. It also stays after one that waits, whose events cannot be retracted.
    /// </summary>
    public override Relation Where(Condition condition)
    {
        var staysBeforeTimeFilters = Waits || ExpiresAt is not [null, null];
        if (condition.ReadsClock && staysBeforeTimeFilters)
            return base.Where(condition);

        if (Kind != "FULL" && Left.Covers(condition.Sql))
            return With(Left.Where(condition), Right, Conditions);

        // A condition that drops the events without a match makes the join an inner one, where they wait.
        if (LooksUp && Kind == "LEFT" && condition.Required.Intersect(Right.Columns).Any())
            return new JoinRelation("INNER", IsAsOf, Left, Right, Conditions) { LooksUp = true }.Where(condition);

        var takesCondition = IsInner && (!IsRowWise || FindsMatch(condition));
        if (!takesCondition)
            return base.Where(condition);

        if (Right.Covers(condition.Sql))
            return With(Left, Right.Where(condition), Conditions);

        return condition.ReadsClock ? base.Where(condition) : With(Left, Right, [.. Conditions, condition]);
    }

    /// <summary>A copy made by <c>with</c> would keep the old <see cref="Lags"/>.</summary>
    public JoinRelation With(Relation left, Relation right, Condition[] conditions) =>
        new(Kind, IsAsOf, left, right, conditions) { LooksUp = LooksUp };

    /// <summary>Whether a condition of WHERE says which row an event waits for, as it does after a comma.</summary>
    private bool FindsMatch(Condition condition)
    {
        var isJoinCondition = condition.IsEquality || Conditions is [];
        return Waits && isJoinCondition && !Right.Covers(condition.Sql);
    }

    /// <summary>A side's rows are reached by their own changes, and by those of the other side within the bounds.</summary>
    private Dictionary<string, long> LagsOf(Relation side, Relation other, Dictionary<string, long> otherLags) => (
        from bound in Kind == "FULL" ? [] : Conditions.SelectMany(condition => condition.Bounds)
        where other.Covers(bound.Column) && otherLags.ContainsKey(bound.Column) && side.Lags.ContainsKey(bound.Other)
        group Math.Max(side.Lags[bound.Other], otherLags[bound.Column] + bound.After) by bound.Other)
        .ToDictionary(lags => lags.Key, lags => lags.Min());
}
