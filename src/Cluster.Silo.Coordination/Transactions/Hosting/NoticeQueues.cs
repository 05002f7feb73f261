namespace Cluster.Silo.Transactions.Hosting;

/// <summary>
/// Notices that wait for other silos. A round serves only the silos that have waited longest, so a silo sends no more messages in a large
/// cluster than in a cluster of three. Not safe for concurrent calls.
/// </summary>
internal sealed class NoticeQueues<T>
{
    private const int SilosPerRound = 2;

    /// <summary>Long enough for a participant to write its record and reply to an urgent notice.</summary>
    private const int UrgentRounds = 8;

    private readonly OrderedDictionary<string, List<T>> _queues = new(StringComparer.Ordinal);
    private readonly Dictionary<string, long> _urgentUntil = new(StringComparer.Ordinal);
    private long _round;

    public bool IsEmpty => _queues.Count == 0;

    public void Add(string silo, T notice)
    {
        if (!_queues.TryGetValue(silo, out var queue))
            _queues.Add(silo, queue = []);
        queue.Add(notice);
    }

    /// <summary>Serves a silo in each of the next rounds: a hot participant's record grows while it waits for notices.</summary>
    public void Prioritize(string silo) => _urgentUntil[silo] = _round + UrgentRounds;

    /// <summary>Removes and returns the notices to send in this round, by silo.</summary>
    public KeyValuePair<string, List<T>>[] TakeRound()
    {
        var due = _queues.Where((queue, index) => index < SilosPerRound || _urgentUntil.ContainsKey(queue.Key)).ToArray();
        foreach (var (silo, _) in due)
            _queues.Remove(silo);
        _round++;
        foreach (var (silo, until) in _urgentUntil)
        {
            if (until <= _round)
                _urgentUntil.Remove(silo);
        }

        return due;
    }
}
