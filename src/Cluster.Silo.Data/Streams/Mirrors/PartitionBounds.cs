using System.Text.RegularExpressions;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Streams.Mirrors;

/// <summary>Finds a partition's rows in a copy by the partition's bounds, for the types that DuckDB compares as PostgreSQL does.</summary>
internal static partial class PartitionBounds
{
    /// <summary>Returns a condition in SQL, or null for other bounds, such as those of a hash or a default partition.</summary>
    public static string? ConditionOf(SourceShape shape, SourceRelation partition)
    {
        var conditions = new List<string?>();
        for (var step = partition; step.Parent != 0; step = Array.Find(shape.Relations, relation => relation.Id == step.Parent)!)
            conditions.Add(shape.Find(step.Column) is { Chosen: null } column ? ConditionOf(column, step.Bound!) : null);

        return conditions.Contains(null) ? null : string.Join(" AND ", conditions);
    }

    private static string? ConditionOf(SourceColumn column, string bound)
    {
        var name = SqlText.Identifier(column.Name);
        var isOrdered = column.TypeId
            is TypeIds.SmallInt or TypeIds.Integer or TypeIds.BigInt or TypeIds.Date or TypeIds.Timestamp or TypeIds.TimestampWithZone;
        if (isOrdered && Range().Match(bound) is { Success: true } range)
            return $"{Limit(">=", range.Groups["from"])} AND {Limit("<", range.Groups["to"])}";

        var isText = column.IsEnum || column.TypeId is TypeIds.Text or TypeIds.Varchar or TypeIds.Uuid;
        var list = (isText ? TextList() : PlainList()).Match(bound);
        var isComparable = isText || isOrdered || column.TypeId == TypeIds.Boolean;
        return isComparable && list.Success ? $"{name} IN {list.Groups["values"]}" : null;

        string Limit(string comparison, Group value) => value.Success ? $"{name} {comparison} {value}" : "true";
    }

    [GeneratedRegex(@"^FOR VALUES FROM \((MINVALUE|(?<from>'[-+:. 0-9]+'|[0-9]+))\) TO \((MAXVALUE|(?<to>'[-+:. 0-9]+'|[0-9]+))\)\z")]
    private static partial Regex Range();

    [GeneratedRegex(@"^FOR VALUES IN (?<values>\(((?>'[-+:. 0-9]+'|[0-9]+|true|false)(, )?)+\))\z")]
    private static partial Regex PlainList();

    [GeneratedRegex(@"^FOR VALUES IN (?<values>\(((?>'([^']|'')*')(, )?)+\))\z")]
    private static partial Regex TextList();
}
