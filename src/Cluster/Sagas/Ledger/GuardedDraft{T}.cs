using Cluster.Registers;
using Cluster.Registers.Typing;

namespace Cluster.Sagas;

/// <summary>Applies changes to a private copy of a guarded register, and removes the barrier entries that no saga needs.</summary>
internal sealed class GuardedDraft<T>(Register<Guarded<T>> register, Guarded<T> found, ISagaProgress sagas)
{
    /// <summary>The number of new entries after which the entries of ended sagas are removed.</summary>
    private const int EntriesPerSweep = 32;

    /// <summary>The steps without an entry that must not run any more.</summary>
    private readonly HashSet<string> _closed = new(StringComparer.Ordinal);

    /// <summary>The draft after the last successful change. A function may change the value in place and then throw.</summary>
    private byte[] _kept = register.Bytes(found);

    private bool _isSwept;

    public Guarded<T> Guarded { get; private set; } = found;

    public bool HasChanged { get; private set; }

    /// <summary>Applies the changes in order, and gives each its result.</summary>
    public async Task ApplyAsync(IReadOnlyList<GuardedChange<T>> changes)
    {
        // A missing entry may have been removed. Sagas are read after the register, so a later removal fails the compare-and-set.
        List<string> unknown = [.. changes.Where(change => change.Step.Operation == SagaOperation.Run).Select(change => change.Step.Key)
            .Where(key => !Guarded.Ledger.Contains(key)).Distinct(StringComparer.Ordinal)];
        _closed.UnionWith(await sagas.FindClosedAsync(unknown).ConfigureAwait(false));
        if ((Guarded.Ledger.Count % EntriesPerSweep) + changes.Count >= EntriesPerSweep)
            await SweepAsync().ConfigureAwait(false);

        foreach (var change in changes)
        {
            if (TryApply(change))
                continue;

            if (!_isSwept)
            {
                await SweepAsync().ConfigureAwait(false);
                if (TryApply(change))
                    continue;
            }

            change.Failure = new ClusterException(
                $"The step barrier of register '{register.Name}' is full: its value and {Guarded.Ledger.Count:N0} steps of unfinished "
                + $"sagas leave no room in its {ClusterRegisters.MaxValueBytes >> 10} KiB. Nothing was changed. Spread the value over "
                + "several registers, use shorter saga IDs, or keep the value in a database with a StepBarrier.");
        }
    }

    /// <summary>Returns false, and changes nothing, if the result does not fit in the register.</summary>
    private bool TryApply(GuardedChange<T> change)
    {
        var step = change.Step;
        var isClosed = step.Operation == SagaOperation.Run && _closed.Contains(step.Key);
        change.Verdict = isClosed ? LedgerVerdict.TooLate : Enter(step.Key, step.Operation);
        change.Failure = change.Verdict == LedgerVerdict.TooLate ? step.TooLate() : null;
        if (change.Verdict is LedgerVerdict.TooLate or LedgerVerdict.AlreadyDone)
            return true;

        try
        {
            if (change.Verdict == LedgerVerdict.Proceed)
                Guarded.Value = change.Apply(Guarded.Value);
            if (TryKeep() || (step.Operation == SagaOperation.Compensate && TryKeepWithout(step.Key)))
                return true;

            Undo();
            return false;
        }
        catch (SagaStepRefusedException refusal) when (step.Operation == SagaOperation.Run)
        {
            // Closing the step keeps a late attempt from taking effect. Without room for that, the saga compensates the step.
            Undo();
            Enter(step.Key, SagaOperation.Compensate);
            var isKept = TryKeep();
            if (!isKept)
                Undo();
            change.Failure = new SagaStepRefusedException(refusal.Message, refusal, isClosed: isKept);
        }
#pragma warning disable CA1031 // The step's call rethrows the exception of its own function or value.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            Undo();
            change.Failure = failure;
        }

        return true;
    }

    private LedgerVerdict Enter(string key, SagaOperation operation) =>
        Guarded.Ledger.Enter(key, operation, TimeProvider.System.GetUtcNow());

    private bool TryKeep()
    {
        var bytes = TypedValue.Write(register.Registers.Serializer, Guarded);
        if (TypedValue.LengthOf(bytes) > ClusterRegisters.MaxValueBytes)
            return false;

        (_kept, HasChanged) = (bytes, true);
        return true;
    }

    /// <summary>
    /// Lets a rollback succeed in a full register. Without the entry, a repeated compensation has nothing to undo, and the saga's record
    /// stops a late step.
    /// </summary>
    private bool TryKeepWithout(string key)
    {
        if (!_isSwept)
            return false;

        Remove(key);
        return TryKeep();
    }

    private void Undo() => Guarded = TypedValue.Read<Guarded<T>>(register.Registers.Serializer, _kept);

    private async Task SweepAsync()
    {
        _isSwept = true;
        var ended = await sagas.FindEndedAsync(Guarded.Ledger.Keys).ConfigureAwait(false);
        foreach (var key in ended)
            Remove(key);
        if (ended.Count > 0)
            TryKeep();
    }

    private void Remove(string key)
    {
        Guarded.Ledger.Remove(key);
        _closed.Add(key);
    }
}
