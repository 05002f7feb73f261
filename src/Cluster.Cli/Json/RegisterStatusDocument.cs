using Cluster.Registers;

namespace Cluster.Cli.Json;

/// <summary>A register and its replicas.</summary>
/// <param name="Version">The newest version that a replica holds.</param>
/// <param name="Agrees">Whether all reachable replicas have the same state.</param>
/// <param name="Home">The silo that runs strong operations.</param>
internal sealed record RegisterStatusDocument(
    string Name, RegisterType Type, bool Exists, string Version, bool Agrees, int Shard, long Epoch, string Home,
    IReadOnlyList<RegisterStatusDocument.Replica> Replicas)
{
    public static RegisterStatusDocument From(RegisterStatus status) => new(
        status.Name, status.Type, status.Exists, status.Version.ToString(), status.Agrees, status.Shard, status.Epoch, status.Home,
        [
            .. status.Replicas.Select(replica => new Replica(
                replica.Silo, replica.IsReachable, replica.Votes, replica.Exists, replica.Version.ToString(),
                replica.StrongVersion.ToString(), replica.Bytes,
                replica.Fingerprint, replica.IsBehind, replica.BehindFor?.TotalSeconds, replica.Since?.TotalSeconds,
                replica.Staleness?.TotalSeconds)),
        ]);

    /// <param name="IsReachable">Whether the silo responded. If not, the other fields are unknown.</param>
    /// <param name="BehindSeconds">The replica's lag: 0 if it is up to date, null if unknown.</param>
    internal sealed record Replica(
        string Silo,
        bool IsReachable,
        bool Votes,
        bool Exists,
        string Version,
        string StrongVersion,
        int Bytes,
        string Fingerprint,
        bool IsBehind,
        double? BehindSeconds,
        double? SinceSeconds,
        double? StaleSeconds);
}
