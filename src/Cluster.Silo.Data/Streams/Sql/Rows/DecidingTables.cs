using System.Text.RegularExpressions;

namespace Cluster.Silo.Streams.Sql.Rows;

/// <summary>Finds the uses of tables that can drop an event which does not wait for its row, as a scalar subquery in WHERE can.</summary>
internal static partial class DecidingTables
{
    /// <summary>Returns pieces of SQL that name those tables.</summary>
    public static IEnumerable<string> UsesIn(Relation rows) => UsesIn(rows, []);

    /// <param name="rows">A part of the query.</param>
    /// <param name="deciding">The expressions above it that decide whether a row stays.</param>
    private static IEnumerable<string> UsesIn(Relation rows, string[] deciding)
    {
        var used = rows.UsedBy(deciding);
        return rows switch
        {
            ConstantRows constant => used.Length > 0 ? [constant.Query] : [],
            Filter filter => Below(filter.Input, NullTest().IsMatch(filter.Condition) ? [] : [filter.Condition]),
            TimeFilter filter => Below(filter.Input, filter.Conditions.Select(condition => condition.Sql)),
            Projection values => Below(values.Input, used.Union(values.Unnested).Select(values.Values.GetValueOrDefault).OfType<string>()),
            Union union => Below(union.Left, []).Concat(Below(union.Right, [])),
            JoinRelation join => Sides(join, join.Kind is "INNER" or "SEMI" || join.Right.UsedBy(used).Length > 0),
            Aggregation groups => Below(groups.Input, groups.Calls.Where(call => used.Contains(call.Name)).Select(call => call.Sql)),
            Partitioning parts => Below(parts.Input, []),
            _ => [],
        };

        IEnumerable<string> Below(Relation input, IEnumerable<string> own) => own.Concat(UsesIn(input, [.. used, .. own]));

        IEnumerable<string> Sides(JoinRelation join, bool matchDecides)
        {
            string[] conditions = matchDecides ? [.. join.Conditions.Select(condition => condition.Sql)] : [];
            return Below(join.Left, conditions).Concat(join.Waits ? [] : Below(join.Right, conditions));
        }
    }

    /// <summary>Such a condition asks for the events without a match, so a later row admits none.</summary>
    [GeneratedRegex("""^\("cluster [0-9]+" IS NULL\)$""")]
    private static partial Regex NullTest();
}
