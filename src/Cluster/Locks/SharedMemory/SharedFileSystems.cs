using System.Collections.Frozen;

namespace Cluster.Locks.SharedMemory;

/// <summary>File systems that several machines can mount concurrently, by their names in /proc/self/mountinfo.</summary>
internal static class SharedFileSystems
{
    private const string Fuse = "fuse";

    private static readonly FrozenSet<string> OfTheKernel = FrozenSet.Create(
        StringComparer.Ordinal,
        "9p", "afs", "beegfs", "ceph", "cifs", "coda", "gfs2", "glusterfs", "gpfs", "lustre", "ncpfs", "nfs", "nfs4", "ocfs2", "orangefs",
        "panfs", "pvfs2", "smb2", "smb3", "smbfs", "wekafs");

    /// <summary>FUSE file systems that expose local data: union, bind and encrypted mounts, and disk formats.</summary>
    private static readonly FrozenSet<string> LocalPrograms = FrozenSet.Create(
        StringComparer.Ordinal,
        "bindfs", "cryfs", "encfs", "exfat", "exfat-fuse", "fuse-ext2", "fuse-overlayfs", "fuse2fs", "gocryptfs", "lowntfs-3g", "mergerfs",
        "mhddfs", "mount.exfat", "ntfs", "ntfs-3g", "securefs",
        "unionfs", "unionfs-fuse", "zfs-fuse");

    /// <summary>
    /// Whether other machines may see the same files. Most FUSE file systems are network clients, so any that is not known to be local
    /// counts as shared. Those on a block device have the type <c>fuseblk</c>, and count as local.
    /// </summary>
    public static bool Include(string type) => type.Split('.', 2) switch
    {
        [Fuse] => true,
        [Fuse, var program] => !LocalPrograms.Contains(program),
        _ => OfTheKernel.Contains(type),
    };
}
