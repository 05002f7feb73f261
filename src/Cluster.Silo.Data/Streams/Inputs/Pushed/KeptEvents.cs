namespace Cluster.Silo.Streams.Inputs.Pushed;

/// <summary>Holds a silo's own and replicated pushed events until their stream has committed them. Not thread-safe.</summary>
internal sealed class KeptEvents
{
    /// <summary>The memory overhead of an event, in bytes.</summary>
    private const int Overhead = 64;

    private const int MaxReadBytes = 4 << 20;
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
            _logs.Add(pushed.Log, log = new KeptLog());

        if (pushed.Number <= log.Forgotten || !log.Events.TryAdd(pushed.Number, pushed.Content))
            return false;

        Bytes += pushed.Content.Length + Overhead;
        return true;
    }

    /// <summary>Returns the consecutive events after a sequence number in a log.</summary>
    public IReadOnlyList<PushedEvent> Read(string log, long after, int limit)
    {
        var events = new List<PushedEvent>();
        if (_logs.TryGetValue(log, out var kept))
        {
            for (var bytes = 0; events.Count < limit && bytes < MaxReadBytes
                && kept.Events.TryGetValue(after + 1, out var content); bytes += content.Length)
            {
                events.Add(new PushedEvent(log, ++after, content));
            }
        }

        return events;
    }

    /// <summary>Drops a log's events up to a sequence number, because they will not be read again.</summary>
    public void Forget(string log, long through)
    {
        if (!_logs.TryGetValue(log, out var kept) || through <= kept.Forgotten)
            return;

        foreach (var number in kept.Events.Keys.Where(number => number <= through).ToList())
        {
            kept.Events.Remove(number, out var content);
            Bytes -= content!.Length + Overhead;
        }

        kept.Forgotten = through;
    }

    /// <summary>Drops the empty logs that can receive no more events.</summary>
    public void Drop(Func<string, bool> hasEnded)
    {
        foreach (var log in _logs.Where(log => log.Value.Events.Count == 0 && hasEnded(log.Key)).Select(log => log.Key).ToList())
            _logs.Remove(log);
    }

    private sealed class KeptLog
    {
        public Dictionary<long, byte[]> Events { get; } = [];

        public long Forgotten { get; set; }
    }
}
