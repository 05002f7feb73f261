using Cluster.Data.Pipelines;
using Cluster.Silo.Sql.Splitting;
using Cluster.Silo.Tables;
using Cluster.Streams.Pipelines;

namespace Cluster.Silo.Streams.Sql.Rows;

/// <summary>
/// The select lists of a <see cref="RowStepKind.Sum"/>, which needs one row of totals for each group instead of its rows.
/// </summary>
internal sealed class SignedSums
{
    private const string Count = $"{StepWriter.Tag}::BIGINT";

    private readonly List<(string Name, string Value, Func<string, string> Merge)> _totals = [];

    private SignedSums() => HasRows = $"sum({Total(Count)}) <> 0";

    public string HasRows { get; }

    public IEnumerable<string> Names => _totals.Select(total => total.Name);

    /// <summary>What one changed row adds.</summary>
    public IEnumerable<string> OfRow => _totals.Select(total => $"{total.Value} AS {total.Name}");

    public IEnumerable<string> Merged => _totals.Select(total => $"{total.Merge(total.Name)} AS {total.Name}");

    public List<string> Results { get; } = [];

    /// <summary>Returns null if some aggregate needs the rows. A sum of doubles does, because subtracting does not undo rounding.</summary>
    public static SignedSums? Of(AggregateCall[] calls, string[] types, bool isAppendOnly)
    {
        var sums = new SignedSums();
        foreach (var (call, type) in calls.Zip(types))
        {
            if (call.Argument is null || sums.ResultOf(call.Function, $"({call.Argument})", type, isAppendOnly) is not { } result)
                return null;

            sums.Results.Add($"{result} AS {call.Name}");
        }

        return sums;
    }

    private string? ResultOf(string function, string value, string type, bool isAppendOnly)
    {
        var wide = type is "TINYINT" or "SMALLINT" or "INTEGER" or "BIGINT" or "HUGEINT" ? "HUGEINT"
            : TableTypes.AsDecimal(type.ToLowerInvariant()) is var (_, scale) ? $"DECIMAL(38,{scale})"
            : isAppendOnly && type is "FLOAT" or "DOUBLE" ? "DOUBLE"
            : null;
        return function switch
        {
            "count" or "count_star" => $"coalesce({Values()}, 0)",
            "sum" when wide is not null => $"CASE WHEN {Values()} > 0 THEN {Sum()} END",
            "avg" or "mean" when wide is not null => $"{Sum()}::DOUBLE / nullif({Values()}, 0)",
            "min" or "max" or "bool_and" or "bool_or" when isAppendOnly => Total(value, total => $"{function}({total})"),
            SafeFunctions.ApproximateCount when isAppendOnly =>
                DistinctSketch.EstimateOf(Total($"[{DistinctSketch.CodeOf(value)}]", DistinctSketch.MergeOf)),
            _ => null,
        };

        string Values() => Total($"if({value} IS NULL, 0, {Count})");

        string Sum() => Total($"{value}::{wide} * {Count}");
    }

    private string Total(string value, Func<string, string>? merge = null)
    {
        _totals.Add((FormattableString.Invariant($"\"cluster total {_totals.Count}\""), value, merge ?? (total => $"sum({total})")));
        return _totals[^1].Name;
    }
}
