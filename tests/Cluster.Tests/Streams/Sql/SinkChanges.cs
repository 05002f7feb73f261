using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Cluster.Tests.Streams;

/// <summary>Reads a file that a stream writes with <c>CHANGES AS op</c>.</summary>
internal static class SinkChanges
{
    /// <summary>Escapes as DuckDB does.</summary>
    private static readonly JsonSerializerOptions Plain = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Returns the rows that remain, sorted. Fails if the file removes a row that it does not have.</summary>
    public static List<string> Apply(string path)
    {
        var rows = new List<string>();
        foreach (var line in File.Exists(path) ? File.ReadAllText(path).Split('\n').SkipLast(1) : [])
        {
            var row = JsonNode.Parse(line)!.AsObject();
            var isRemoved = (int?)row["op"] == -1;
            row.Remove("op");
            rows.AddRange(isRemoved ? [] : [row.ToJsonString(Plain)]);
            Assert.True(!isRemoved || rows.Remove(row.ToJsonString(Plain)), line);
        }

        return [.. rows.Order(StringComparer.Ordinal)];
    }
}
