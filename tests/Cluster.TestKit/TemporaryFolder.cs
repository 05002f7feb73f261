namespace Cluster.TestKit;

/// <summary>A unique folder for a test, deleted on disposal.</summary>
public sealed class TemporaryFolder : IDisposable
{
    public TemporaryFolder() => Directory.CreateDirectory(Path);

    public string Path { get; } = System.IO.Path.Combine(System.IO.Path.GetTempPath(), $"cluster-test-{Guid.NewGuid():N}");

    public string File(string name) => System.IO.Path.Combine(Path, name.Replace('/', System.IO.Path.DirectorySeparatorChar));

    /// <summary>Creates a file, and the folders above it, and returns its path.</summary>
    public string Write(string name, string content = "")
    {
        var path = File(name);
        Directory.CreateDirectory(System.IO.Path.GetDirectoryName(path)!);
        System.IO.File.WriteAllText(path, content);
        return path;
    }

    public void Dispose()
    {
        try
        {
            Delete();
        }
        catch (IOException) when (Directory.Exists(Path))
        {
            // A stopped host's last read of the membership table can create SQLite's side files again.
            Delete();
        }
    }

    private void Delete()
    {
        Microsoft.Data.Sqlite.SqliteConnection.ClearAllPools();
        Directory.Delete(Path, recursive: true);
    }
}
