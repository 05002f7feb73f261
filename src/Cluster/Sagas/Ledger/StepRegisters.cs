using Cluster.Registers;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Sagas;

/// <summary>Extension methods with which saga steps change registers exactly once.</summary>
public static class StepRegisters
{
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
    /// The register. An attempt can change it once. Its value and the barrier entries of unfinished sagas must fit in 64 KiB. An entry
    /// takes about 50 bytes and the saga's ID.
    /// </param>
    /// <param name="change">
    /// Computes the new value from the current one, which is the default of <typeparamref name="T"/> if the register is absent. May be
    /// called more than once, on any thread, and must not block. If it throws, the attempt ends without effect.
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
    /// <exception cref="ClusterException">Unfinished sagas fill the barrier. Nothing was changed.</exception>
    /// <exception cref="InvalidOperationException">This attempt has already changed the register.</exception>
    public static async Task<LedgerVerdict> ApplyAsync<T>(
        this SagaStep step, Register<Guarded<T>> register, Func<T?, T> change, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(SagaStep));
        ArgumentNullException.ThrowIfNull(step);
        ArgumentNullException.ThrowIfNull(register);
        ArgumentNullException.ThrowIfNull(change);
        var participant = $"The {register.Durability.ToString().ToLowerInvariant()} register '{register.Name}'";
        step.ThrowIfApplied(participant);
        var pending = new GuardedChange<T>(step, change, cancellationToken);
        GuardedWriter<T>.Enqueue(register, step.Services.GetRequiredService<ISagaProgress>(), pending);
        var verdict = await pending.WaitAsync().ConfigureAwait(true);
        step.HasTakenEffect |= verdict != LedgerVerdict.NothingToUndo;
        step.RecordApplied(participant);
        return verdict;
    }
}
