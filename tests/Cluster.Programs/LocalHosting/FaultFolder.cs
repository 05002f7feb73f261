namespace Cluster.Programs.LocalHosting;

/// <summary>
/// A temporary folder that other users can traverse. PostgreSQL needs that, because it runs as an unprivileged user when the tests run as
/// root.
/// </summary>
internal sealed class FaultFolder : IDisposable
{
    public FaultFolder() => Directory.CreateDirectory(FolderPath);

    public string FolderPath { get; } = Path.Combine(Path.GetTempPath(), $"cluster-faults-{Guid.NewGuid():N}");

    public void Dispose() => Directory.Delete(FolderPath, recursive: true);
}
