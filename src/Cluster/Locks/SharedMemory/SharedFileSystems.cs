using System.Collections.Frozen;

namespace Cluster.Locks.SharedMemory;

/// <summary>File systems that several machines can mount at once, by the names that /proc/self/mountinfo gives them.</summary>
internal static class SharedFileSystems
{
    private const string Fuse = "fuse";

    private static readonly FrozenSet<string> OfTheKernel = FrozenSet.Create(
        StringComparer.Ordinal,
        "9p", "afs", "beegfs", "ceph", "cifs", "coda", "gfs2", "glusterfs", "gpfs", "lustre", "ncpfs", "nfs", "nfs4", "ocfs2", "orangefs",
        "panfs", "pvfs2", "smb2", "smb3", "smbfs", "wekafs");

    /// <summary>
    /// Programs behind FUSE that show what this machine has: folders that are joined, bound or encrypted, and formats of disks.
    /// </summary>
    private static readonly FrozenSet<string> LocalPrograms = FrozenSet.Create(
        StringComparer.Ordinal,
        "bindfs", "cryfs", "encfs", "exfat", "exfat-fuse", "fuse-ext2", "fuse-overlayfs", "fuse2fs", "gocryptfs", "lowntfs-3g", "mergerfs",
        "mhddfs", "mount.exfat", "ntfs", "ntfs-3g", "securefs",
        "unionfs", "unionfs-fuse", "zfs-fuse");

    /// <summary>
    /// Whether other machines may see the same files. Any program can be behind FUSE, and most are clients of a server: one that is not
    /// known to be local counts as shared. A disk's own format behind FUSE is called <c>fuseblk</c>.
    /// </summary>
    public static bool Include(string type) => type.Split('.', 2) switch
    {
        [Fuse] => true,
        [Fuse, var program] => !LocalPrograms.Contains(program),
        _ => OfTheKernel.Contains(type),
    };
}
