using System.Collections.Concurrent;

namespace Cluster.Registers.Calling;

/// <summary>
/// Tracks silos to avoid because they recently failed to respond. A paused silo is unresponsive for seconds before membership declares it
/// dead. Thread-safe.
/// </summary>
internal sealed class SilentSilos(TimeProvider time)
{
    /// <summary>How long a silo is avoided at first. Each further failure doubles the time, up to a factor of 16.</summary>
    private static readonly TimeSpan AtFirst = TimeSpan.FromSeconds(1);

    private static readonly TimeSpan AtMost = AtFirst * 16;

    private readonly ConcurrentDictionary<string, Silence> _silences = new(StringComparer.Ordinal);

    /// <summary>The silo did not answer a message.</summary>
    public void NotHeard(string silo)
    {
        var now = time.GetTimestamp();
        _silences.AddOrUpdate(
            silo,
            _ => new Silence(now, AtFirst),

            // Many messages fail together. Failures within one backoff period count as one.
            (_, known) => IsOver(known) ? new Silence(now, known.PassedOver < AtMost ? known.PassedOver * 2 : AtMost) : known);
    }

    public void Heard(string silo)
    {
        if (_silences.ContainsKey(silo))
            _silences.TryRemove(silo, out _);
    }

    public bool IsPassedOver(string silo) => _silences.TryGetValue(silo, out var silence) && !IsOver(silence);

    private bool IsOver(Silence silence) => time.GetElapsedTime(silence.Since) > silence.PassedOver;

    private readonly record struct Silence(long Since, TimeSpan PassedOver);
}
