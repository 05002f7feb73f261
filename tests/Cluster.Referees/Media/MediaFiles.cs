namespace Cluster.Referees;

/// <summary>The folders and models that <c>media.py</c> writes.</summary>
public sealed class MediaFiles : IAsyncLifetime
{
    private readonly TemporaryFolder _folder = new();

    public string this[string name] => _folder.File(name);

    public async ValueTask InitializeAsync()
    {
        if (Python.IsInstalled)
            await RunAsync();
    }

    /// <summary>Runs <c>media.py</c>, and returns the differences that it found.</summary>
    public async Task<string> RunAsync(params string[] arguments)
    {
        var script = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "tests", "Cluster.Referees", "Media", "media.py"));
        return (await Python.RunAsync(script, [_folder.Path, .. arguments])).ToString();
    }

    public ValueTask DisposeAsync()
    {
        _folder.Dispose();
        return default;
    }
}
