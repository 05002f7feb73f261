namespace Cluster.Tests.Locks.Shards;

/// <summary>
/// A simple model of a shard's guarantees. Each name has a FIFO queue. A client that stays silent too long loses its claims. After a crash,
/// a silent holder keeps its locks until it reconnects or its lease expires, and the shard grants nothing that it might hold. A waiter
/// keeps its position if it reconnects within a second. New positions are reported only once the previous activation can no longer grant.
/// </summary>
internal sealed class ShardModel(int names, TimeSpan reclaimWindow, TimeSpan authorityWait)
{
    private readonly List<ModelClaim>[] _queues = [.. Enumerable.Range(0, names).Select(_ => new List<ModelClaim>())];
    private readonly Dictionary<int, List<ModelClaim>> _away = [];
    private readonly Dictionary<int, int> _silent = [];
    private readonly HashSet<int> _awaited = [];
    private readonly HashSet<int> _settled = [];
    private TimeSpan _windowEnd;
    private TimeSpan _aloneAt = TimeSpan.MinValue;
    private long _ranks;
    private int _epoch;

    /// <summary>The claims for a name that the shard knows of, in order of arrival.</summary>
    public IReadOnlyList<ModelClaim> Queue(int name) => _queues[name];

    public IEnumerable<ModelClaim> ClaimsOf(int client) => _queues.SelectMany(q => q).Where(c => c.Client == client).OrderBy(c => c.Id);

    public void Ask(ModelClaim claim, TimeSpan now)
    {
        Append(claim);
        GoOn(now);
    }

    public void Release(ModelClaim claim, TimeSpan now)
    {
        _queues[claim.Name].Remove(claim);
        GoOn(now);
    }

    public void Silence(int client) => _silent.Add(client, _epoch);

    /// <summary>Whether an activation before this one may still grant.</summary>
    public bool HasRival(TimeSpan now) => now < _aloneAt;

    /// <summary>Resumes a silent client.</summary>
    public void Wake(int client, TimeSpan now)
    {
        _silent.Remove(client, out var epoch);
        var wasAwaited = _awaited.Contains(client);
        if (_away.Remove(client, out var claims))
        {
            foreach (var claim in claims.OrderBy(c => c.ConfirmedRank == 0).ThenBy(c => c.Id))
            {
                // The same activation reports that it dropped the client. A new activation just has no record of it.
                if (!wasAwaited && epoch == _epoch)
                    claim.ConfirmedRank = 0;
                Return(claim, wasAwaited, now);
            }
        }
        else if (epoch != _epoch)
        {
            // After a handover, the client must resend claims for which it has received neither a grant nor a position.
            foreach (var claim in ClaimsOf(client).Where(c => !c.IsKnown && c.ConfirmedRank == 0).ToList())
            {
                _queues[claim.Name].Remove(claim);
                claim.Holds = false;
                Append(claim);
            }
        }

        _awaited.Remove(client);
        foreach (var claim in ClaimsOf(client))
            claim.IsKnown = claim.Holds;
        GoOn(now);
    }

    /// <summary>Loses the activation's state. Clients in <paramref name="connected"/> reclaim immediately unless they are silent.</summary>
    public void Crash(IReadOnlySet<int> connected, TimeSpan now)
    {
        _epoch++;
        _windowEnd = now + reclaimWindow;
        _aloneAt = connected.Count > 0 ? now + authorityWait : TimeSpan.MinValue;
        _settled.Clear();
        _awaited.Clear();
        foreach (var client in _silent.Keys.Where(connected.Contains))
        {
            _awaited.Add(client);
            SetAside(client);
        }

        for (var name = 0; name < _queues.Length; name++)
        {
            if (_queues[name].Exists(c => c is { Holds: true, IsExclusive: true }))
                _settled.Add(name);
        }

        // Waiters with a confirmed position keep it. The others queue again, client by client.
        var waiting = _queues.SelectMany(q => q).Where(c => !c.Holds).OrderBy(c => c.Client).ThenBy(c => c.ConfirmedRank == 0)
            .ThenBy(c => c.Id)
            .ToList();
        waiting.ForEach(claim => _queues[claim.Name].Remove(claim));
        waiting.ForEach(Place);
        GoOn(now);
    }

    /// <summary>Deactivates gracefully. Nothing changes, unless the activation was still waiting for reclaims.</summary>
    public void HandOver(IReadOnlySet<int> connected, TimeSpan now)
    {
        if (_awaited.Count > 0)
        {
            Crash(connected, now);
            return;
        }

        _epoch++;
    }

    /// <summary>Advances time without expiring any lease.</summary>
    public void Pass(TimeSpan now) => GoOn(now);

    /// <summary>Advances time until the leases of all silent clients have expired.</summary>
    public void PassLong(TimeSpan now)
    {
        foreach (var client in _silent.Keys)
            SetAside(client);
        _awaited.Clear();
        GoOn(now);
    }

    private void SetAside(int client)
    {
        if (!_away.TryGetValue(client, out var away))
            _away.Add(client, away = []);
        foreach (var claim in ClaimsOf(client).ToList())
        {
            _queues[claim.Name].Remove(claim);
            away.Add(claim);
        }
    }

    private void Return(ModelClaim claim, bool wasAwaited, TimeSpan now)
    {
        if (claim is { Holds: true, IsKnown: true })
        {
            if (!wasAwaited)
                return; // The lease has expired, so the lock is lost.
            _queues[claim.Name].Insert(0, claim);
            if (claim.IsExclusive)
                _settled.Add(claim.Name);
            return;
        }

        claim.Holds = false;
        if (wasAwaited && now < _windowEnd)
            Place(claim);
        else
            Append(claim);
    }

    /// <summary>Inserts a claim at its confirmed position, or at the end if it has none.</summary>
    private void Place(ModelClaim claim)
    {
        if (claim.ConfirmedRank == 0)
        {
            Append(claim);
            return;
        }

        claim.Rank = claim.ConfirmedRank;
        var queue = _queues[claim.Name];
        var behind = queue.FindIndex(c => !c.Holds && c.Rank > claim.Rank);
        queue.Insert(behind < 0 ? queue.Count : behind, claim);
    }

    private void Append(ModelClaim claim)
    {
        claim.Rank = ++_ranks;
        _queues[claim.Name].Add(claim);
    }

    /// <summary>Confirms queue positions and grants all eligible claims.</summary>
    private void GoOn(TimeSpan now)
    {
        foreach (var claim in _queues.SelectMany(q => q).Where(c => !c.Holds && !_silent.ContainsKey(c.Client)))
            claim.ConfirmedRank = now >= _aloneAt || claim.Rank == claim.ConfirmedRank ? claim.Rank : 0;

        for (var name = 0; name < _queues.Length; name++)
        {
            var queue = _queues[name];
            while ((_awaited.Count == 0 || (_settled.Contains(name) && now >= _windowEnd))
                && queue.Find(c => !c.Holds) is { } next
                && !queue.Exists(c => c.Holds && (c.IsExclusive || next.IsExclusive)))
            {
                next.Holds = true;
                next.IsKnown = !_silent.ContainsKey(next.Client);
            }
        }
    }
}
