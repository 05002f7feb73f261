using System.Collections.Concurrent;

namespace Cluster.Registers.Calling;

/// <summary>
/// Tracks silos to avoid because they recently failed to respond. A paused silo is unresponsive for seconds before membership declares it
/// dead. Thread-safe.
/// </summary>
internal sealed class UnresponsiveSilos(TimeProvider time)
{
    /// <summary>How long a silo is avoided at first. Each further failure doubles the time, up to a factor of 16.</summary>
    private static readonly TimeSpan InitialBackoff = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan MaxBackoff = InitialBackoff * 16;

    private readonly ConcurrentDictionary<string, Silence> _silences = new(StringComparer.Ordinal);

    /// <summary>The silo did not answer a message.</summary>
    public void RecordTimeout(string silo)
    {
        var now = time.GetTimestamp();
        _silences.AddOrUpdate(
            silo,
            _ => new Silence(now, InitialBackoff),

            // Many messages fail together. Failures within one backoff period count as one.
            (_, known) => IsOver(known) ? new Silence(now, known.Backoff < MaxBackoff ? known.Backoff * 2 : MaxBackoff) : known);
    }

    public void RecordResponse(string silo)
    {
        if (_silences.ContainsKey(silo))
            _silences.TryRemove(silo, out _);
    }

    public bool IsAvoided(string silo) => _silences.TryGetValue(silo, out var silence) && !IsOver(silence);

    private bool IsOver(Silence silence) => time.GetElapsedTime(silence.Since) > silence.Backoff;

    private readonly record struct Silence(long Since, TimeSpan Backoff);
}
