using System.Globalization;
using System.Text.Json.Nodes;

namespace Cluster.Silo.Migrations;

/// <summary>Converts a stream's position in local files. Releases up to 0.5.0 stored an array of files.</summary>
internal static class FilePositionMigration
{
    /// <param name="position">The stored position.</param>
    /// <param name="now">The time by the system's clock.</param>
    public static string Apply(string position, DateTimeOffset now)
    {
        if (!position.StartsWith('['))
            return position;

        // Release 0.2.0 dropped a log from the position if it did not find its copy, so it may have read any generation that exists now.
        // Later releases stored the time at which they took over from it in each file. Without files, "[ ]" meant that they never had to.
        var takenOver = position == "[ ]" ? 0 : (long?)JsonNode.Parse(position)!.AsArray().FirstOrDefault()?["TakenOver"] ?? now.UtcTicks;
        return string.Create(CultureInfo.InvariantCulture, $$"""{"Files":{{position}},"UntrackedUntil":{{takenOver}}}""");
    }
}
