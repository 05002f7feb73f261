using Cluster.Formats;

namespace Cluster.Silo.Sql.Planning;

/// <summary>Errors for queries that no stream can keep up to date.</summary>
internal static class Refusal
{
    private const string Prefix = "This query cannot run as a stream: ";

    public static TableException Of(string reason, string remedy) => new($"{Prefix}{reason}. {remedy}");

    public static bool Is(TableException error) => error.Message.StartsWith(Prefix, StringComparison.Ordinal);
}
