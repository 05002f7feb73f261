using Cluster.Registers;

namespace Cluster.Sagas;

/// <summary>Extension methods with which saga steps change registers exactly once.</summary>
public static class StepRegisters
{
    // Entries must outlive any attempt that may still arrive. A step's timeout is at most an hour, and a cluster that is down is assumed to
    // return within days.
    private static readonly TimeSpan Remembered = TimeSpan.FromDays(7);

    /// <summary>
    /// Changes a register as the effect of a step, exactly once, however often or late the step is attempted. The value and the barrier are
    /// written in one strong compare-and-set.
    /// <code>
    /// await step.ApplyAsync(
    ///     cluster.Registers.Get&lt;Guarded&lt;int&gt;&gt;("seats"),
    ///     seats => seats > 0 ? seats - 1 : throw new SagaStepRefusedException("No seat is left."));
    /// </code>
    /// </summary>
    /// <param name="step">The current attempt.</param>
    /// <param name="register">
    /// The register. Its value and the barrier entries of the last 7 days (about 100 bytes for each step) must fit in 64 KiB, so spread a
    /// busy value over several registers.
    /// </param>
    /// <param name="change">
    /// Computes the new value from the current one, which is the default of <typeparamref name="T"/> if the register is absent. May be
    /// called more than once. If it throws, the attempt ends without effect.
    /// </param>
    /// <param name="cancellationToken">Cancels the call. The change may still have taken effect.</param>
    /// <returns>
    /// The barrier's verdict. After <see cref="LedgerVerdict.AlreadyDone"/> or <see cref="LedgerVerdict.NothingToUndo"/>, the step has
    /// nothing more to do.
    /// </returns>
    /// <exception cref="SagaStepRefusedException">
    /// The function refused the change, or the step was compensated before this attempt arrived. The step is closed.
    /// </exception>
    /// <exception cref="QuorumUnreachableException">
    /// No majority replied. Let the exception propagate, so that the step is retried.
    /// </exception>
    public static async Task<LedgerVerdict> ApplyAsync<T>(
        this SagaStep step, Register<Guarded<T>> register, Func<T?, T> change, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(step);
        ArgumentNullException.ThrowIfNull(register);
        ArgumentNullException.ThrowIfNull(change);
        var found = await register.ReadAsync(cancellationToken: cancellationToken).ConfigureAwait(true);
        while (true)
        {
            // The value read is a private copy, so changes to it are invisible until the compare-and-set.
            var guarded = found.Value ?? new Guarded<T>();
            var now = TimeProvider.System.GetUtcNow();
            guarded.Ledger.Forget(now - Remembered);
            var verdict = guarded.Ledger.Enter(step.Key, step.Operation, now);
            if (verdict == LedgerVerdict.TooLate)
            {
                throw new SagaStepRefusedException(
                    $"'{step.Name}' was refused or compensated before this attempt arrived.", isClosed: true);
            }
            if (verdict == LedgerVerdict.AlreadyDone)
            {
                step.HasTakenEffect = true;
                return verdict;
            }

            SagaStepRefusedException? refusal = null;
            if (verdict == LedgerVerdict.Proceed)
            {
                try
                {
                    guarded.Value = change(guarded.Value);
                }
                catch (SagaStepRefusedException refused) when (step.Operation == SagaOperation.Run)
                {
                    // The function may have changed the value in place before it refused, so the value is read again. If the register has
                    // changed meanwhile, the compare-and-set fails. Closing the step keeps a late attempt from taking effect.
                    refusal = refused;
                    var unchanged = await register.ReadAsync(cancellationToken: cancellationToken).ConfigureAwait(true);
                    guarded.Value = found.Exists && unchanged.Value is { } stored ? stored.Value : default;
                    guarded.Ledger.Enter(step.Key, SagaOperation.Compensate, now);
                }
            }

            var written = await register.CompareAndSetAsync(
                found.Exists ? found.Version : RegisterVersion.None, guarded, cancellationToken: cancellationToken).ConfigureAwait(true);
            if (written.Succeeded)
            {
                step.HasTakenEffect |= refusal is null && verdict == LedgerVerdict.Proceed;
                return refusal is null ? verdict : throw new SagaStepRefusedException(refusal.Message, refusal, isClosed: true);
            }

            found = written.Current;
        }
    }
}
