using System.Text.Json.Nodes;

namespace Cluster.Silo.Migrations;

/// <summary>Converts the JSON of a lock shard's record, as 0.5.0 and earlier stored it in a row, a register or a backup.</summary>
internal static class LockRecordMigration
{
    public static string Apply(string json)
    {
        if (!json.Contains("\"Kept\":", StringComparison.Ordinal) && !json.Contains("\"Label\":\"lease\"", StringComparison.Ordinal))
            return json;

        var record = Unwrap(JsonNode.Parse(json)!.AsObject());
        LiftLeases(record);
        return record.ToJsonString();
    }

    /// <summary>A document that was not live had the maximum epoch, and held the record in <c>Kept</c>.</summary>
    private static JsonObject Unwrap(JsonObject document)
    {
        if (document["Kept"] is not JsonObject kept)
            return document;

        kept["Role"] = document["Role"]!.DeepClone();
        return kept;
    }

    /// <summary>The leases were inside a placeholder session. A hand-over also listed them as claims of that session.</summary>
    private static void LiftLeases(JsonObject record)
    {
        var sessions = record["Sessions"]!.AsArray();
        if (sessions.SingleOrDefault(session => session!["Leases"] is not null) is not { } placeholder)
            return;

        record["Leases"] = placeholder["Leases"]!.DeepClone();
        sessions.Remove(placeholder);
        record["Claims"]?.AsArray().RemoveAll(claim => JsonNode.DeepEquals(claim!["Session"], placeholder["Id"]));
    }
}
