using System.Text.RegularExpressions;
using Cluster.Data.Pipelines;

namespace Cluster.Silo.Streams.Sql.Rows;

/// <summary>
/// A part of a query in relational algebra. Each column has a name that is unique in the whole query, so an expression is plain SQL that
/// means the same in any step.
/// </summary>
internal abstract partial record Relation
{
    /// <summary>All columns that it can give, quoted. A step computes only those that are used.</summary>
    public abstract IEnumerable<string> Columns { get; }

    /// <summary>
    /// For time columns: how many microseconds they can be behind the watermark in a row that is yet to be added or removed. Rows that are
    /// further behind are final.
    /// </summary>
    public virtual Dictionary<string, long> Lags => [];

    public virtual bool IsAppendOnly => false;

    /// <summary>Whether it reads no source.</summary>
    public virtual bool IsConstant => false;

    public virtual bool HasAtMostOneRow => false;

    /// <summary>Whether a condition could reach a join that <see cref="JoinRelation.LooksUp"/>, and decide which events wait.</summary>
    public virtual bool HasWaitingJoin => false;

    /// <summary>The watermark after which a row is final, or null.</summary>
    public string? FinalAt => TimeOf(Lags);

    public static string? TimeOf(Dictionary<string, long> lags) => lags.Count == 0
        ? null
        : $"least({string.Join(", ", lags.Select(lag => FormattableString.Invariant($"epoch_us({lag.Key}) + {lag.Value}")))})";

    /// <summary>Its columns that some expressions use.</summary>
    public string[] UsedBy(IEnumerable<string?> expressions) => [.. expressions.SelectMany(ColumnsIn).Intersect(Columns)];

    public bool Covers(string expression) => ColumnsIn(expression).ToList() is [_, ..] used && !used.Except(Columns).Any();

    public Dictionary<string, long> LagsOf(string?[] columns) => Lags.Where(lag => columns.Contains(lag.Key)).ToDictionary();

    public virtual Relation Where(Condition condition) =>
        condition.ReadsClock ? new TimeFilter(this, [condition]) : new Filter(this, condition.Sql);

    private static IEnumerable<string> ColumnsIn(string? expression) => ColumnName().Matches(expression ?? "").Select(match => match.Value);

    [GeneratedRegex("\"cluster [0-9]+\"")]
    private static partial Regex ColumnName();
}

/// <summary>One use of a source. <paramref name="Names"/> has the source's name for each column.</summary>
internal sealed record Scan(FollowedSource Source, Dictionary<string, string> Names) : Relation
{
    public override IEnumerable<string> Columns => Names.Keys;

    public override bool IsAppendOnly => Source.HasEvents;
}

/// <summary>A table that does not change. A table function may use the columns to its left.</summary>
internal sealed record ConstantRows(string Query, string[] Names) : Relation
{
    public override IEnumerable<string> Columns => Names;

    public override bool IsAppendOnly => true;

    public override bool IsConstant => true;
}

/// <summary>Handles each row by itself, and so becomes part of the step before it.</summary>
internal abstract record RowWise(Relation Input) : Relation
{
    public override IEnumerable<string> Columns => Input.Columns;

    public override Dictionary<string, long> Lags => Input.Lags;

    public override bool IsAppendOnly => Input.IsAppendOnly;

    public override bool IsConstant => Input.IsConstant;
}

internal sealed record Filter(Relation Input, string Condition) : RowWise(Input)
{
    public override bool HasAtMostOneRow => Input.HasAtMostOneRow;

    public override bool HasWaitingJoin => Input.HasWaitingJoin;

    /// <summary>A condition goes below this one if it can change the state of a join there.</summary>
    public override Relation Where(Condition condition) =>
        (condition.ReadsClock || HasWaitingJoin) && Input.Where(condition) is not TimeFilter and var below
            ? new Filter(below, Condition)
            : base.Where(condition);
}

/// <summary>Has the rows that pass some comparisons with the current time. A row can enter or leave at any watermark.</summary>
internal sealed record TimeFilter(Relation Input, Condition[] Conditions) : Relation
{
    public override IEnumerable<string> Columns => Input.Columns;

    public override bool IsAppendOnly => Input.IsAppendOnly && Array.TrueForAll(Conditions, condition => condition.Until is null);

    public override bool HasAtMostOneRow => Input.HasAtMostOneRow;

    /// <summary>Other conditions come first, so that fewer rows are kept.</summary>
    public override Relation Where(Condition condition) =>
        condition.ReadsClock ? new TimeFilter(Input, [.. Conditions, condition]) : new TimeFilter(Input.Where(condition), Conditions);
}

/// <summary>Adds columns.</summary>
internal sealed record Projection(Relation Input, Dictionary<string, string> Values) : RowWise(Input)
{
    /// <summary>The columns that call <c>unnest</c>. They change the number of rows even if nothing uses them.</summary>
    public string[] Unnested { get; init; } = [];

    public Dictionary<string, long> NewLags { get; init; } = [];

    public override IEnumerable<string> Columns => Input.Columns.Concat(Values.Keys);

    public override Dictionary<string, long> Lags => NewLags.UnionBy(Input.Lags, lag => lag.Key).ToDictionary();

    public override bool HasAtMostOneRow => Input.HasAtMostOneRow && Unnested.Length == 0;
}

/// <summary>Aggregates the rows that a step has at once, so that fewer leave it. A later step must merge the results.</summary>
internal sealed record BatchTotals(Relation Input, string[] Keys, Dictionary<string, string> Values) : RowWise(Input)
{
    public override IEnumerable<string> Columns => Keys.Concat(Values.Keys);
}

/// <summary>UNION ALL. Both sides define the columns in <paramref name="Names"/>.</summary>
internal sealed record Union(Relation Left, Relation Right, string[] Names) : Relation
{
    public override IEnumerable<string> Columns => Names;

    public override Dictionary<string, long> Lags { get; } = Left.Lags
        .Join(Right.Lags, lag => lag.Key, lag => lag.Key, (left, right) => left.Value > right.Value ? left : right).ToDictionary();

    public override bool IsAppendOnly => Left.IsAppendOnly && Right.IsAppendOnly;
}

/// <summary>An aggregate function. <paramref name="Argument"/> includes FILTER, and is null with DISTINCT or several arguments.</summary>
internal sealed record AggregateCall(string Name, string Function, string Sql, string? Argument);

internal sealed record Aggregation(Relation Input, string[] Keys, AggregateCall[] Calls) : Relation
{
    /// <summary>Whether an input row is in several groups, as with ROLLUP.</summary>
    public bool HasSubtotals { get; init; }

    public override IEnumerable<string> Columns => Keys.Concat(Calls.Select(call => call.Name));

    public override Dictionary<string, long> Lags { get; } = Input.LagsOf(Keys);

    public override bool IsAppendOnly => Input.IsAppendOnly && Calls.Length == 0;

    public override bool HasAtMostOneRow => Keys.Length == 0;
}

/// <summary>Adds window functions with the same PARTITION BY.</summary>
/// <param name="Input">The rows.</param>
/// <param name="Keys">The partition's columns.</param>
/// <param name="Layers">The new columns. Each layer may use those before it.</param>
/// <param name="Order">A column such that no result depends on a row with a higher value in it, or null.</param>
internal sealed record Partitioning(Relation Input, string[] Keys, Dictionary<string, string>[] Layers, string? Order = null) : Relation
{
    /// <summary>For sessions with a watermark: the columns of the time and of the end, and the gap.</summary>
    public (string Time, string End, long Gap)? Sessions { get; init; }

    public override IEnumerable<string> Columns => Input.Columns.Concat(Layers.SelectMany(layer => layer.Keys));

    public override Dictionary<string, long> Lags => field ??= Sessions is var (time, end, _) ? new() { [end] = Input.Lags[time] - 1 }
        : Input.LagsOf(Keys) is { Count: > 0 } closing ? closing
        : Input.LagsOf([Order]);

    /// <summary>The watermark after which no change can reach an input row's results, or null.</summary>
    public string? ExpiresAt => TimeOf(Sessions is var (time, _, gap) ? new() { [time] = Input.Lags[time] + gap } : Input.LagsOf(Keys));
}
