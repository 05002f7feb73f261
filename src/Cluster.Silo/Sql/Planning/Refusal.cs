using Cluster.Formats;

namespace Cluster.Silo.Sql.Planning;

/// <summary>Errors for queries that no stream can keep up to date.</summary>
internal static class Refusal
{
    public static TableException Of(string reason, string remedy) => new($"This query cannot run as a stream: {reason}. {remedy}");
}
