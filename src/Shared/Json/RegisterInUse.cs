using Cluster.Registers;

namespace Cluster.Shared;

/// <summary>A register and its replicas.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Type">The kind of value. Each type has its own namespace.</param>
/// <param name="Exists">Whether the newest version has a value.</param>
/// <param name="Version">The newest version that a replica holds.</param>
/// <param name="Agrees">Whether all reachable replicas agree.</param>
/// <param name="Shard">Which of the 64 shards its name falls into.</param>
/// <param name="Epoch">The epoch of the shard's configuration.</param>
/// <param name="Home">The silo that runs strong operations.</param>
/// <param name="Replicas">The replicas, sorted by silo name.</param>
internal sealed record RegisterInUse(
    string Name, RegisterType Type, bool Exists, string Version, bool Agrees, int Shard, long Epoch, string Home,
    IReadOnlyList<RegisterInUse.Replica> Replicas)
{
    /// <summary>The remaining time to live; null if the value never expires.</summary>
    public double? RemainingSeconds { get; init; }

    public static double? SecondsUntil(DateTimeOffset? expiry) =>
        expiry is { } at ? Math.Round(Math.Max(0, (at - TimeProvider.System.GetUtcNow()).TotalSeconds), 3) : null;

    public static RegisterInUse From(RegisterStatus status) => new(
        status.Name, status.Type, status.Exists, status.Version.ToString(), status.Agrees, status.Shard, status.Epoch, status.Home,
        [
            .. status.Replicas.Select(replica => new Replica(
                replica.Silo, replica.IsReachable, replica.Votes, replica.Exists, replica.Version.ToString(),
                replica.StrongVersion.ToString(), replica.Bytes,
                replica.Fingerprint, replica.IsBehind, replica.BehindFor?.TotalSeconds, replica.Since?.TotalSeconds,
                replica.Staleness?.TotalSeconds)),
        ])
    {
        RemainingSeconds = SecondsUntil(status.ExpiresAt),
    };

    /// <summary>One replica of a register.</summary>
    /// <param name="Silo">The silo that holds it.</param>
    /// <param name="IsReachable">Whether the silo responded. If not, the other fields are unknown.</param>
    /// <param name="Votes">Whether it has caught up with its configuration.</param>
    /// <param name="Exists">Whether it holds a value.</param>
    /// <param name="Version">The version that weaker reads find here.</param>
    /// <param name="StrongVersion">The newest decided strong version here.</param>
    /// <param name="Bytes">The size of the value.</param>
    /// <param name="Fingerprint">The same for replicas that agree.</param>
    /// <param name="IsBehind">Whether another replica holds something newer.</param>
    /// <param name="BehindSeconds">A lower bound on its lag; 0 if it is current, null if unknown.</param>
    /// <param name="SinceSeconds">The time since its last change; null if that was before the silo started.</param>
    /// <param name="StaleSeconds">
    /// The time since it last confirmed agreement with a quorum; null if it has not checked since the silo started.
    /// </param>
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
