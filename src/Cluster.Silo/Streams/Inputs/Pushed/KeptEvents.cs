namespace Cluster.Silo.Streams.Inputs.Pushed;

/// <summary>
/// The pushed events that a silo has, its own and those of others, until they have been read for good. For one thread at a time.
/// </summary>
internal sealed class KeptEvents
{
    /// <summary>The memory of an event beside its content.</summary>
    private const int Overhead = 64;

    private const int MostReadBytes = 4 << 20;
    private readonly Dictionary<string, KeptLog> _logs = [];

    /// <summary>About how much memory the events take.</summary>
    public long Bytes { get; private set; }

    /// <summary>The logs in which there are events.</summary>
    public IEnumerable<string> Logs => _logs.Where(log => log.Value.Events.Count > 0).Select(log => log.Key);

    public IEnumerable<PushedEvent> All =>
        _logs.SelectMany(log => log.Value.Events.Select(kept => new PushedEvent(log.Key, kept.Key, kept.Value)));

    /// <summary>False if the event is there already, or was forgotten.</summary>
    public bool Add(PushedEvent pushed)
    {
        if (!_logs.TryGetValue(pushed.Log, out var log))
        {
            _logs.Add(pushed.Log, log = new KeptLog());
        }

        if (pushed.Number <= log.Forgotten || !log.Events.TryAdd(pushed.Number, pushed.Content))
        {
            return false;
        }

        Bytes += pushed.Content.Length + Overhead;
        return true;
    }

    /// <summary>The events that follow a place in a log, without a gap.</summary>
    public IReadOnlyList<PushedEvent> Read(string log, long after, int limit)
    {
        var events = new List<PushedEvent>();
        if (_logs.TryGetValue(log, out var kept))
        {
            for (var bytes = 0; events.Count < limit && bytes < MostReadBytes
                && kept.Events.TryGetValue(after + 1, out var content); bytes += content.Length)
            {
                events.Add(new PushedEvent(log, ++after, content));
            }
        }

        return events;
    }

    /// <summary>Nobody will ask for the events up to a place again.</summary>
    public void Forget(string log, long through)
    {
        if (!_logs.TryGetValue(log, out var kept) || through <= kept.Forgotten)
        {
            return;
        }

        foreach (var number in kept.Events.Keys.Where(number => number <= through).ToList())
        {
            kept.Events.Remove(number, out var content);
            Bytes -= content!.Length + Overhead;
        }

        kept.Forgotten = through;
    }

    /// <summary>Drops logs without events to which none can come any more.</summary>
    public void Drop(Func<string, bool> hasEnded)
    {
        foreach (var log in _logs.Where(log => log.Value.Events.Count == 0 && hasEnded(log.Key)).Select(log => log.Key).ToList())
        {
            _logs.Remove(log);
        }
    }

    private sealed class KeptLog
    {
        public Dictionary<long, byte[]> Events { get; } = [];

        public long Forgotten { get; set; }
    }
}
