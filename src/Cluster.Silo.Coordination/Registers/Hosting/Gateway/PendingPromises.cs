using System.Collections.Concurrent;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>Tracks which registers on this silo hold a pending promise, and when each was first seen. Thread-safe.</summary>
internal sealed class PendingPromises(TimeProvider time)
{
    private readonly ConcurrentDictionary<string, long> _since = new(StringComparer.Ordinal);

    public int Count => _since.Count;

    /// <summary>Called when a register changes.</summary>
    public void Notice(string register, bool isPromise)
    {
        if (isPromise)
            _since.TryAdd(register, time.GetTimestamp());
        else if (_since.ContainsKey(register))
            _since.TryRemove(register, out _);
    }

    public IReadOnlyList<string> OlderThan(TimeSpan age) =>
        _since.IsEmpty ? [] : [.. _since.Where(standing => time.GetElapsedTime(standing.Value) > age).Select(standing => standing.Key)];
}
