namespace Cluster.Silo.Sagas.Hosting;

/// <summary>
/// Tracks a shard's sleeping sagas, so that its checks need not activate them. This is a cache: losing it costs one call per saga. An entry
/// expires when the saga writes again, when the cluster's membership changes, or after an hour at most.
/// </summary>
internal sealed class SagaSleepers(TimeProvider time)
{
    private readonly Dictionary<string, (long Membership, DateTimeOffset Until)> _sagas = new(StringComparer.Ordinal);

    /// <summary>Returns the sagas that need a call. Sleepers come last, because the others have work to do after a crash.</summary>
    public string[] ToResume(IEnumerable<string> sagas, long membership)
    {
        var now = time.GetUtcNow();
        return [.. sagas.Where(IsDue).OrderBy(_sagas.ContainsKey)];

        bool IsDue(string id) => !_sagas.TryGetValue(id, out var known) || known.Membership != membership || known.Until <= now;
    }

    /// <summary>Calls a saga and records how long it sleeps. Calls for the same saga must not overlap.</summary>
    public async Task ResumeAsync(string id, long membership, Func<Task<DateTimeOffset?>> resume)
    {
        _sagas[id] = (membership, DateTimeOffset.MinValue);
        var answer = await resume();

        // If the entry was removed during the call, the saga has woken up and the response may be stale.
        if (_sagas.Remove(id) && answer is { } until)
        {
            // Add jitter, so that sagas that were called together do not become due together.
            var latest = time.GetUtcNow() + TimeSpan.FromSeconds(Random.Shared.Next(1800, 3600));
            _sagas[id] = (membership, until < latest ? until : latest);
        }
    }

    /// <summary>Called when the saga has written its record.</summary>
    public void Wake(string id) => _sagas.Remove(id);
}
