namespace Cluster.Silo.Registers.Repair;

/// <summary>
/// Tracks the registers that an unreachable replica missed, for hinted handoff. It stores only names. The handoff sends the current state,
/// so many missed writes to one register need one hint.
/// </summary>
/// <param name="limit">
/// How many hints are kept for one replica. More are dropped and left to anti-entropy, see <see cref="Dropped"/>.
/// </param>
internal sealed class HintStore(int limit)
{
    private readonly Dictionary<string, Dictionary<string, long>> _hints = new(StringComparer.Ordinal);
    private long _changes;

    /// <summary>The number of hints dropped because the limit was reached.</summary>
    public long Dropped { get; private set; }

    public int Count(string replica) => _hints.TryGetValue(replica, out var registers) ? registers.Count : 0;

    public void Add(string replica, string register)
    {
        if (!_hints.TryGetValue(replica, out var registers))
            _hints.Add(replica, registers = new Dictionary<string, long>(StringComparer.Ordinal));
        if (registers.Count < limit || registers.ContainsKey(register))
            registers[register] = ++_changes;
        else
            Dropped++;
    }

    /// <summary>Returns the next hints to send. They remain until <see cref="Confirm"/>, because delivery may fail.</summary>
    public IReadOnlyList<Hint> Peek(string replica, int count) =>
        _hints.TryGetValue(replica, out var registers) ? [.. registers.Take(count).Select(hint => new Hint(hint.Key, hint.Value))] : [];

    /// <summary>Removes an acknowledged hint, unless the replica has since missed another change to the register.</summary>
    public void Confirm(string replica, Hint hint)
    {
        if (!_hints.TryGetValue(replica, out var registers) || registers.GetValueOrDefault(hint.Register) != hint.Change)
            return;
        registers.Remove(hint.Register);
        if (registers.Count == 0)
            _hints.Remove(replica);
    }

    /// <summary>Drops the hints for a former member.</summary>
    public void Forget(string replica) => _hints.Remove(replica);
}
