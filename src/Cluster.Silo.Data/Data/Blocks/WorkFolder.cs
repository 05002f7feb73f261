using Cluster.Silo.Compute;
using Microsoft.Extensions.Options;
using Microsoft.Win32.SafeHandles;

namespace Cluster.Silo.Data.Blocks;

/// <summary>The folder for spilled blocks.</summary>
internal sealed class WorkFolder(IOptions<ClusterDataOptions> options) : IDisposable
{
    private readonly LockedFolder _folder = new(options.Value.WorkRoot());

    /// <summary>Opens a new file that is gone once its handle is closed.</summary>
    public SafeFileHandle CreateFile() => File.OpenHandle(
        Path.Combine(_folder.FullName, Guid.NewGuid().ToString("N")), FileMode.CreateNew, FileAccess.ReadWrite, FileShare.None,
        FileOptions.DeleteOnClose);

    public void Dispose() => _folder.Dispose();
}
