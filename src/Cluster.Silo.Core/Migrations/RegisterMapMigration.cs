using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;

namespace Cluster.Silo.Migrations;

/// <summary>
/// Converts the JSON of the register map, as 0.5.0 and earlier stored it in grain storage and in <c>map.json</c>. They listed its identity
/// and its rivals as the zones of the silos <c>$map</c> and <c>$rivals</c>.
/// </summary>
internal static class RegisterMapMigration
{
    /// <exception cref="FormatException">The identity is malformed.</exception>
    public static string Apply(string json)
    {
        if (IsCurrent(json) || JsonNode.Parse(json) is not JsonObject map)
            return json;

        // A map of 0.1.0 has no identity. Each silo that reads the record must derive the same one, and another cluster another.
        var (firstEpoch, number) = TakeZone(map, "$map") is { } identity
            ? ParseIdentity(identity)
            : (1, new Guid(SHA256.HashData(Encoding.UTF8.GetBytes(json)).AsSpan(0, 16)));
        map["Identity"] = new JsonObject { ["FirstEpoch"] = firstEpoch, ["Number"] = number };
        if (TakeZone(map, "$rivals") is { } rivals)
            map["Rivals"] = new JsonArray([.. rivals.Split(',').Select(name => JsonValue.Create(name))]);

        return map.ToJsonString();
    }

    /// <summary>
    /// Whether the map was stored with an identity. If a silo's copy was not, the silo must ignore it: the record may have changed since,
    /// so the identity that <see cref="Apply"/> derives would make the silo refuse its own cluster's map.
    /// </summary>
    public static bool HasIdentity(string json) => IsCurrent(json) || json.Contains("\"$map\":", StringComparison.Ordinal);

    private static bool IsCurrent(string json) => json.Contains("\"Identity\":{", StringComparison.Ordinal);

    private static string? TakeZone(JsonObject map, string silo)
    {
        var zone = (string?)map["Zones"]?[silo];
        map["Zones"]?.AsObject().Remove(silo);
        return zone;
    }

    private static (long FirstEpoch, Guid Number) ParseIdentity(string text) => text.Split('/') is [var epoch, var number]
        ? (long.Parse(epoch, CultureInfo.InvariantCulture), Guid.Parse(number))
        : throw new FormatException($"'{text}' is not the identity of a register map.");
}
