namespace Cluster.Silo.Compute;

/// <summary>
/// Finds the work that ends its process. All work of a kind shares one worker. After a crash, that work is divided between two workers,
/// and so on. Work is blamed only when it has been through a crash before, and is alone in its worker at the next.
/// </summary>
internal sealed class Suspects(TimeProvider time)
{
    private static readonly TimeSpan Remembered = TimeSpan.FromMinutes(10);
    private readonly Dictionary<CodeWork, (string Group, long UsedAt)> _suspects = [];
    private int _groups;

    /// <summary>Names the worker in which some work runs.</summary>
    public string GroupOf(CodeWork work) => _suspects.TryGetValue(work, out var suspect) ? suspect.Group : work.Kind;

    /// <summary>Notes that a worker has crashed. Returns whether its only work is to blame.</summary>
    public bool Crashed(IReadOnlyList<CodeWork> works)
    {
        var isProven = works is [var only] && _suspects.ContainsKey(only);
        foreach (var (index, work) in works.Index())
            _suspects[work] = ($"suspects {_groups + (index % 2)}", time.GetTimestamp());

        _groups += 2;
        return isProven;
    }

    /// <summary>Forgets the work that has not been in use for some minutes.</summary>
    public void Sweep(IReadOnlySet<CodeWork> used)
    {
        foreach (var (work, (group, usedAt)) in _suspects.ToList())
        {
            if (used.Contains(work))
                _suspects[work] = (group, time.GetTimestamp());
            else if (time.GetElapsedTime(usedAt) > Remembered)
                _suspects.Remove(work);
        }
    }
}
