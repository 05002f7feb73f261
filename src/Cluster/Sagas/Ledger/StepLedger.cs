namespace Cluster.Sagas;

/// <summary>
/// A participant's barrier, which makes each step take effect once despite duplicate, reordered and late requests. Keep the ledger in the
/// participant's own state, check it before each effect, and store the state and the ledger in one write.
/// <code>
/// if (state.Ledger.Enter(key, operation, time.GetUtcNow()) == LedgerVerdict.Proceed)
///     state.Seats -= 1;
/// await storage.WriteStateAsync();
/// </code>
/// </summary>
/// <remarks>
/// <para>The ledger handles the three anomalies of try-confirm-cancel, as DTM's sub-transaction barrier does (dtm.pub, "Exception and
/// sub-transaction barrier"). A duplicate has no effect. A compensation that arrives before its step undoes nothing and is recorded (empty
/// compensation). A step that arrives after its compensation has no effect (hanging).</para>
/// <para>This class is not thread-safe.</para>
/// </remarks>
[GenerateSerializer, Alias("Cluster.Sagas.StepLedger")]
public sealed class StepLedger
{
    [Id(0)]
    private readonly Dictionary<string, LedgerEntry> _entries = new(StringComparer.Ordinal);

    /// <summary>Gets the number of steps in the ledger.</summary>
    public int Count => _entries.Count;

    internal IReadOnlyCollection<string> Keys => _entries.Keys;

    /// <summary>
    /// Determines whether a request should take effect, and records it. The entry counts only once it is stored together with the effect.
    /// </summary>
    /// <param name="key">The key of the step, from <see cref="SagaStep.Key"/>.</param>
    /// <param name="operation">The requested operation, from <see cref="SagaStep.Operation"/>.</param>
    /// <param name="now">The current time, which <see cref="Forget"/> uses.</param>
    /// <exception cref="ArgumentException">The key is empty.</exception>
    public LedgerVerdict Enter(string key, SagaOperation operation, DateTimeOffset now)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        var (verdict, mark) = LedgerRules.Evaluate(_entries.GetValueOrDefault(key).Mark, operation);
        if (verdict is LedgerVerdict.Proceed or LedgerVerdict.NothingToUndo)
            _entries[key] = new LedgerEntry(mark, now);
        return verdict;
    }

    /// <summary>
    /// Removes the steps whose last entry is older than <paramref name="before"/>, and returns how many were removed. A request for a
    /// removed step would take effect again, so keep entries for longer than any saga can run or any message can be in flight.
    /// </summary>
    public int Forget(DateTimeOffset before)
    {
        var old = _entries.Where(entry => entry.Value.At < before).Select(entry => entry.Key).ToList();
        foreach (var key in old)
            _entries.Remove(key);
        return old.Count;
    }

    internal bool Contains(string key) => _entries.ContainsKey(key);

    internal void Remove(string key) => _entries.Remove(key);
}
