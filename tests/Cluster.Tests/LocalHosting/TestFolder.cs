namespace Cluster.Tests.LocalHosting;

/// <summary>A temporary folder that is deleted after the test.</summary>
internal sealed class TestFolder : IDisposable
{
    public string FolderPath { get; } = Directory.CreateTempSubdirectory("cluster-hosting-").FullName;

    public void Dispose() => Directory.Delete(FolderPath, recursive: true);
}
