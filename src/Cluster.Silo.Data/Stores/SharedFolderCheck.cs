using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using Orleans.Services;

namespace Cluster.Silo.Stores;

[Alias("Cluster.Stores.ISharedFolderCheck")]
internal interface ISharedFolderCheck : IGrainService
{
    /// <summary>Returns whether this silo has a store of that name in which the probe is missing.</summary>
    [Alias("Misses"), AlwaysInterleave]
    Task<bool> MissesAsync(string store, Guid probe);
}

/// <summary>
/// Detects a folder store that is a different folder on each machine. Each silo would see different files and return different results.
/// </summary>
internal sealed class SharedFolderCheck(GrainId id, Orleans.Runtime.Silo silo, ILoggerFactory loggers, FileStores stores)
    : GrainService(id, silo, loggers), ISharedFolderCheck
{
    /// <summary>Writes a probe, and asks the other silos to look for it. A silo that joins later runs its own check.</summary>
    /// <exception cref="StoreException">A silo does not see the probe.</exception>
    public static async Task RunAsync(FileStore store, SiloCalls<ISharedFolderCheck> silos, CancellationToken cancellationToken)
    {
        if (silos.ActiveMembers is not { Count: > 1 } members)
            return;

        var probe = Guid.NewGuid();
        await store.Driver.PutAsync(KeyOf(probe), default, overwrite: true, cancellationToken);
        var misses = await Task.WhenAll(members.Select(AskAsync));
        await store.Driver.DeleteAsync(KeyOf(probe), cancellationToken);
        if (Array.IndexOf(misses, true) is >= 0 and var other)
        {
            throw new StoreException(
                $"The store {store.Name} is the folder {store.Settings.Options.Url}, which the silo {members[other].Name} does not share. "
                + $"Set {StoreSettings.Section}:{store.Name}:Url on every silo to one bucket, or to a folder that all of them mount.");
        }

        async Task<bool> AskAsync(ClusterMember member)
        {
            try
            {
                return await silos.At(member.SiloAddress).MissesAsync(store.Name, probe);
            }
            catch (Exception e) when (e is not IOException)
            {
                // Orleans throws various exceptions for a failing silo, or one from a release without stores. Neither uses the store.
                return false;
            }
        }
    }

    public async Task<bool> MissesAsync(string store, Guid probe) =>
        stores.All.FirstOrDefault(own => own.Name == store) is { } found
        && await found.Driver.FindAsync(KeyOf(probe), CancellationToken.None) is null;

    private static string KeyOf(Guid probe) => $"{StoreKeys.Reserved}/probe-{probe:N}";
}
