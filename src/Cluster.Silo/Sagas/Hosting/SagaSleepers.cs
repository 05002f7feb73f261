namespace Cluster.Silo.Sagas.Hosting;

/// <summary>
/// The sagas of a shard that only wait, so that its checks need not activate them. This is a cache: losing it costs one call for each
/// saga. An entry ends when the saga writes again, when the cluster's membership changes, and after an hour at the latest.
/// </summary>
internal sealed class SagaSleepers(TimeProvider time)
{
    private readonly Dictionary<string, (long Membership, DateTimeOffset Until)> _sagas = new(StringComparer.Ordinal);

    /// <summary>The sagas that need a call, first those that were not asleep: after a crash, they are the ones that have work.</summary>
    public string[] ToResume(IEnumerable<string> sagas, long membership)
    {
        var now = time.GetUtcNow();
        return [.. sagas.Where(IsDue).OrderBy(_sagas.ContainsKey)];

        bool IsDue(string id) => !_sagas.TryGetValue(id, out var known) || known.Membership != membership || known.Until <= now;
    }

    /// <summary>Calls a saga, and remembers until when it needs no other call. One call for a saga is under way at a time.</summary>
    public async Task ResumeAsync(string id, long membership, Func<Task<DateTimeOffset?>> resume)
    {
        _sagas[id] = (membership, DateTimeOffset.MinValue);
        var answer = await resume();

        // An entry that was removed meanwhile means that the saga woke up, and the answer may be older than that.
        if (_sagas.Remove(id) && answer is { } until)
        {
            // Spread, so that sagas which were called together are not due together.
            var latest = time.GetUtcNow() + TimeSpan.FromSeconds(Random.Shared.Next(1800, 3600));
            _sagas[id] = (membership, until < latest ? until : latest);
        }
    }

    /// <summary>The saga has written its record.</summary>
    public void Wake(string id) => _sagas.Remove(id);
}
