using System.Text.Json.Nodes;

namespace Cluster.Silo.Sql.Splitting;

/// <summary>
/// Computes <c>approx_count_distinct</c> from parts that can be merged, with the same result as DuckDB's HyperLogLog of 64 registers. A
/// sketch is a list with one code for each register that is set: 64 times its number, plus its rank. Streams store these lists.
/// </summary>
internal static class DistinctSketch
{
    /// <summary>The names of the calls that <see cref="ExpandAsync"/> replaces.</summary>
    public const string Build = "cluster sketch", Merge = "cluster merged sketch", Estimate = "cluster estimate";

    private const string Argument = "cluster_argument";

    /// <summary>The low 6 bits of a value's hash choose its register. The position of the next bit that is set is its rank.</summary>
    public static string CodeOf(string value)
    {
        var rest = $"((hash({value}) >> 6) | (1::UBIGINT << 58))";
        return $"if({value} IS NULL, NULL, (hash({value}) & 63)::INTEGER * 64 + bit_count(xor({rest}, {rest} - 1)))";
    }

    /// <summary>Aggregates lists of codes, and keeps the highest rank of each register.</summary>
    public static string MergeOf(string codes) =>
        $"list_transform([list_sort(list_distinct(flatten(list({codes}))))], cluster_all -> list_filter(cluster_all, "
        + "(cluster_code, cluster_at) -> (cluster_all[cluster_at + 1] // 64 IS DISTINCT FROM cluster_code // 64)))[1]";

    /// <summary>Ertl's estimator. Its series for the empty registers has converged after 12 terms.</summary>
    public static string EstimateOf(string sketch)
    {
        const string Set = "list_sum(list_transform(cluster_set, cluster_code -> pow(0.5, cluster_code % 64)))";
        const string Empty = "64 - len(cluster_set) + 32 * list_sum(list_transform(range(1, 13), "
            + "cluster_term -> pow(1 - len(cluster_set) / 64, pow(2, cluster_term)) * pow(2, cluster_term)))";
        return $"coalesce(list_transform([{sketch}], cluster_set -> round(64 * 64 / ln(4) / ({Set} + {Empty})))[1], 0)::BIGINT";
    }

    /// <summary>Replaces the calls in some steps by expressions that DuckDB can run.</summary>
    public static async Task ExpandAsync(IEnumerable<JsonObject> steps, Func<string, Task<JsonObject>> parse)
    {
        // Inner calls come first, because an expression gets copies of its argument.
        foreach (var call in steps.SelectMany(Tree.Nodes).Reverse().ToList())
        {
            var text = call.Text("function_name") switch
            {
                Build => $"list(DISTINCT {CodeOf(Argument)})",
                Merge => MergeOf(Argument),
                Estimate => EstimateOf(Argument),
                _ => null,
            };
            if (text is null)
                continue;

            var expanded = (await parse($"SELECT {text}").ConfigureAwait(false))["select_list"]![0]!.Named(call.Text("alias") ?? "");
            foreach (var use in expanded.Nodes().Where(node => node.PlainColumn() == Argument).ToList())
                use.ReplaceWith(call["children"]![0]!.DeepClone());

            call.ReplaceWith(expanded);
        }
    }
}
