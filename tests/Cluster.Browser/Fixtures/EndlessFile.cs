using System.Diagnostics;

namespace Cluster.Browser;

/// <summary>
/// A named pipe that blocks a query forever. Tests use it to detect when the query's process starts reading and when it exits.
/// </summary>
internal sealed class EndlessFile : IAsyncDisposable
{
    private readonly string _path;
    private Task<FileStream>? _opened;

    private EndlessFile(string path) => _path = path;

    public string Query =>
        $"SELECT count(*) AS lines FROM read_csv('{_path}', columns = {{'line': 'VARCHAR'}}, auto_detect = false, header = false)";

    public static async Task<EndlessFile> CreateAsync(string folder)
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has no named pipes that a query can read as a file.");
        var path = Path.Combine(folder, $"endless-{Guid.NewGuid():N}.csv");
        using var make = Process.Start("mkfifo", [path]);
        await make.WaitForExitAsync(TestContext.Current.CancellationToken);
        return new EndlessFile(path);
    }

    /// <summary>Waits until a query reads the file.</summary>
    public async Task IsReadAsync()
    {
        // Opening a pipe for writing blocks until it has a reader.
        _opened = Task.Run(() => new FileStream(_path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite, bufferSize: 0));
        await _opened.WaitAsync(Polling.Limit, TestContext.Current.CancellationToken);
    }

    /// <summary>Waits until the reader has closed the pipe.</summary>
    public async Task IsLeftAsync()
    {
        var file = await _opened!;
        await Polling.UntilAsync(
            async () =>
            {
                try
                {
                    await file.WriteAsync("x\n"u8.ToArray());
                    return false;
                }
                catch (IOException)
                {
                    return true;
                }
            },
            isLeft => isLeft,
            "the query's process to end");
    }

    public async ValueTask DisposeAsync()
    {
        if (_opened is { IsCompletedSuccessfully: true })
            await _opened.Result.DisposeAsync();

        File.Delete(_path);
    }
}
