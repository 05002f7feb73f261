using System.Text.Json;

namespace Cluster.TestKit.Histories;

/// <summary>Flushes one line per completed operation, so the history survives a kill. Only the last line may be torn.</summary>
internal sealed class HistoryWriter(string path) : IDisposable
{
    private readonly StreamWriter _file = new(path, append: true) { AutoFlush = true };
    private readonly Lock _gate = new();

    /// <summary>Adds an operation. Thread-safe.</summary>
    public void Add(HistoryEntry entry)
    {
        var line = JsonSerializer.Serialize(entry);
        lock (_gate)
            _file.WriteLine(line);
    }

    public void Dispose() => _file.Dispose();
}
