using System.Text.Json.Nodes;

namespace Cluster.Silo.Migrations;

/// <summary>
/// Converts the input files in the record of a job. Releases up to 0.5.0 stored a container as three flags, and negated the time of a file
/// that had to be decoded.
/// </summary>
internal static class JobFilesMigration
{
    public static string Apply(string json)
    {
        if (!json.Contains("\"IsGzip\":", StringComparison.Ordinal))
            return json;

        var job = JsonNode.Parse(json)!;
        foreach (var file in job["Files"]?.AsArray() ?? [])
        {
            if (file!["Format"] is not JsonObject format || !format.Remove("IsGzip", out var isCompressed))
                continue;

            // These are the numbers of TextContainer.
            format["Container"] = (bool?)format["IsWorkbook"] == true ? 3
                : (bool?)format["IsZstd"] == true ? 2
                : (bool)isCompressed! ? 1
                : 0;
            file["ModifiedTicks"] = Math.Abs((long)file["ModifiedTicks"]!);
        }

        return job.ToJsonString();
    }
}
