using System.Text.Json.Nodes;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Sql.Splitting;
using Cluster.Silo.Streams.Sql.Statements;
using Cluster.Sql.Protocol;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Sql.Sources;

/// <summary>Replaces the inferred types of a source's columns by those of the sink's columns that they fill.</summary>
internal static class TargetColumns
{
    private const string Remedy = "Give the types in columns = {...}.";

    /// <param name="inferred">The source's columns.</param>
    /// <param name="query">The stream's query.</param>
    /// <param name="targets">The columns of the sink; none if it has no types yet.</param>
    /// <param name="warnings">Gets a warning for each column that must keep its inferred type.</param>
    public static SqlField[] Apply(SqlField[] inferred, JsonObject query, SqlField[] targets, List<string> warnings)
    {
        var columns = Array.ConvertAll(inferred, column => new FileColumn(column.Name, new SqlType(column.Type)));
        var names = Array.ConvertAll(targets, target => target.Name);
        var flow = new ColumnFlow(table => ColumnsOf(table, columns), _ => false, targets.Length == 0 ? null : (name, _) => TargetOf(name));
        if (!flow.Follow(query))
        {
            warnings.AddRange(Array.Exists(targets, target => target.Type == FileColumn.Text)
                ? [$"The source's types were inferred without the sink's, so 1.10 may be stored as 1.1. {Remedy}"]
                : []);
            return inferred;
        }

        warnings.AddRange(
            from column in columns
            from part in column.WithParts()
            where part.ExactTarget is not null && TypeOf(part) is null
            select $"The column {column.Name} {part.Conversion} {Remedy}");
        return Array.ConvertAll(columns, column => new SqlField(column.Name, column.Retyped(TypeOf)));

        string? TargetOf(string name) => targets.ElementAtOrDefault(Cluster.Formats.ColumnNames.Find(name, names, out _))?.Type;

        // A cast rounds a decimal, where a source's column would refuse it. So only a sink's own decimal type is taken.
        string? TypeOf(FileColumn part) => part is { CanTakeTarget: true, Computations.Count: 0 } && part.Targets.First() is var type
            && (type == FileColumn.Text || (part is { Type.Text: "DOUBLE", HasCheckedTarget: true }
                && FileColumn.AsDecimal(type) is not null && Array.Exists(targets, target => target.Type == type)))
            ? type
            : null;
    }

    private static FileColumn[]? ColumnsOf(JsonObject table, FileColumn[] columns)
    {
        if (!TimeWindows.IsCall(table))
        {
            return FollowCall.Functions.Contains(table["function"].Text("function_name"), StringComparer.OrdinalIgnoreCase)
                ? columns
                : null;
        }

        var times = table.Nodes().SelectMany(node => node["column_names"] as JsonArray ?? []).Select(name => (string?)name).ToList();
        foreach (var part in columns.Where(column => times.Exists(name => SqlText.IsSameName(name, column.Name)))
            .SelectMany(column => column.WithParts()))
        {
            part.NeedsInferredType = true;
        }

        return [.. columns, .. TimeWindows.Columns.Select(name => new FileColumn(name, new SqlType("TIMESTAMP"), isInferred: false))];
    }
}
