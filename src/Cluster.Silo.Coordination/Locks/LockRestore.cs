using System.Text.Json;
using Cluster.Locks.Protocol;
using Cluster.Silo.Locks.Protocol;

namespace Cluster.Silo.Locks;

/// <summary>Builds a lock shard's restored record, so that new tokens exceed those issued after the backup.</summary>
internal static class LockRestore
{
    /// <summary>
    /// The JSON of the shard's row. The restore leaves the shard's register absent. The next activation waits out the leases of holders
    /// that it cannot know.
    /// </summary>
    /// <param name="copies">The JSON of the shard's rows and registers, in the backup and in the target; null where there is none.</param>
    /// <param name="age">How old the backup is.</param>
    /// <param name="aboveToken">A token that all new ones must exceed.</param>
    /// <exception cref="ClusterException">No epoch is left above these.</exception>
    public static string Raise(IEnumerable<string?> copies, TimeSpan age, long aboveToken = 0)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(aboveToken);
        var known = copies.OfType<string>().Select(LockShardRecord.Parse);
        var record = LockShardRecord.AfterLoss([.. known, new() { Epoch = LockToken.Epoch(aboveToken) }]);

        // The margin grows with age, so that a second restore of a backup gets a higher epoch than the first. It grows sublinearly, so that
        // an old backup does not exhaust the epochs: 9,400 for a day, 180,000 for a year.
        var epoch = record.Epoch + (long)(32 * Math.Sqrt(Math.Max(0, age.TotalSeconds)));
        return epoch < LockToken.MaxEpoch
            ? JsonSerializer.Serialize(record with { Epoch = epoch })
            : throw new ClusterException($"Locks would continue in epoch {epoch}, but fencing tokens end with epoch {LockToken.MaxEpoch}.");
    }
}
