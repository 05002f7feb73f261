using Cluster.Registers;

namespace Cluster.Locks.Fencing;

/// <summary>
/// A replicated register that only the newest holder of a lock can change. It stores the value and the newest accepted fencing token
/// together, and replaces them by compare-and-set. Instances are cheap to create and thread-safe, and all instances with the same name are
/// the same register.
/// </summary>
/// <remarks>
/// <para>Once a token is accepted, no call with an older token changes the register, regardless of crashes, pauses, partitions and clocks.
/// The guarantee depends only on the register's compare-and-set, which is linearizable and survives a crash of all silos.</para>
/// <para>All writes to the register must go through this class. Each change costs a strong read and a compare-and-set.</para>
/// </remarks>
/// <typeparam name="T">The type of the value. Orleans must be able to serialize it.</typeparam>
/// <example><code>
/// var balance = new FencedRegister&lt;decimal&gt;(cluster.Registers, "accounts/42");
/// await using var held = await cluster.Locks.AcquireAsync("accounts/42", cancellationToken);
/// await balance.UpdateAsync(now => now.Value + 10, held.FencingToken, cancellationToken);
/// </code></example>
public sealed class FencedRegister<T>
{
    private readonly Register<FencedValue<T>> _register;

    /// <summary>Initializes a fenced register with the specified name.</summary>
    /// <exception cref="ArgumentException">The name is empty or longer than <see cref="ClusterRegisters.MaxNameLength"/>.</exception>
    public FencedRegister(ClusterRegisters registers, string name)
    {
        ArgumentNullException.ThrowIfNull(registers);
        _register = registers.Get<FencedValue<T>>(name);
    }

    /// <summary>Gets the name of the register.</summary>
    public string Name => _register.Name;

    /// <summary>Writes a value, replacing the current one.</summary>
    /// <param name="value">The value to write.</param>
    /// <param name="token">The fencing token of the lock that guards the register. Must be greater than 0.</param>
    /// <param name="cancellationToken">Cancels the wait. The write may have taken effect, or may still do so.</param>
    /// <returns>The register's value and newest token after the call.</returns>
    /// <exception cref="StaleTokenException">A newer token was already accepted. Nothing was changed.</exception>
    /// <exception cref="QuorumUnreachableException">
    /// Too few replicas replied in time. <c>MayHaveTakenEffect</c> indicates whether the write may have happened.
    /// </exception>
    /// <exception cref="OutcomeUnknownException">
    /// The silo that handled the write was lost. The write may have taken effect, may still do so (unless a newer token is accepted first),
    /// or may never do so.
    /// </exception>
    public ValueTask<FencedValue<T>> WriteAsync(T value, long token, CancellationToken cancellationToken = default) =>
        ChangeAsync(_ => new FencedValue<T>(true, value, token), token, cancellationToken);

    /// <summary>Reads the value, computes a new one and writes it. Retries if a holder of the same token wrote in between.</summary>
    /// <param name="change">Computes the new value from the current one. May be called more than once.</param>
    /// <param name="token">The fencing token of the lock that guards the register. Must be greater than 0.</param>
    /// <param name="cancellationToken">Cancels the wait. The write may have taken effect, or may still do so.</param>
    /// <inheritdoc cref="WriteAsync" path="/returns"/>
    /// <inheritdoc cref="WriteAsync" path="/exception"/>
    public ValueTask<FencedValue<T>> UpdateAsync(Func<FencedValue<T>, T> change, long token, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(change);
        return ChangeAsync(now => new FencedValue<T>(true, change(now), token), token, cancellationToken);
    }

    /// <summary>Deletes the value. The register keeps the newest token and continues to reject older ones.</summary>
    /// <inheritdoc cref="WriteAsync"/>
    public ValueTask<FencedValue<T>> DeleteAsync(long token, CancellationToken cancellationToken = default) =>
        ChangeAsync(_ => new FencedValue<T>(false, default, token), token, cancellationToken);

    /// <summary>
    /// Reads the value. Older tokens are rejected from then on, so a former holder cannot write between this read and the caller's next
    /// write.
    /// </summary>
    /// <param name="token">The fencing token of the lock that guards the register. Must be greater than 0.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <inheritdoc cref="WriteAsync" path="/returns"/>
    /// <inheritdoc cref="WriteAsync" path="/exception"/>
    public ValueTask<FencedValue<T>> ReadAsync(long token, CancellationToken cancellationToken = default) =>
        ChangeAsync(now => now.NewestToken == token ? now : now with { NewestToken = token }, token, cancellationToken);

    /// <summary>Reads the value without a token. Any caller can do so, and the read does not fence out former holders.</summary>
    /// <param name="level">The consistency level. Defaults to <see cref="ConsistencyLevel.Strong"/>.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <inheritdoc cref="Register{T}.ReadAsync" path="/exception"/>
    public async ValueTask<FencedValue<T>> PeekAsync(ConsistencyLevel? level = null, CancellationToken cancellationToken = default) =>
        Held(await _register.ReadAsync(level, cancellationToken).ConfigureAwait(false));

    private static FencedValue<T> Held(RegisterValue<FencedValue<T>> read) =>
        read is { Exists: true, Value: { } held } ? held : FencedValue<T>.None;

    private async ValueTask<FencedValue<T>> ChangeAsync(
        Func<FencedValue<T>, FencedValue<T>> change, long token, CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(token);
        var read = await _register.ReadAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
        while (true)
        {
            var now = Held(read);
            if (token < now.NewestToken)
                throw new StaleTokenException($"The register {Name}", token, now.NewestToken);
            var next = change(now);
            if (ReferenceEquals(next, now))
                return now;
            var expected = read.Exists ? read.Version : RegisterVersion.None;
            var swapped = await _register.ReplaceAsync(expected, next, null, mayErase: !next.Exists, cancellationToken)
                .ConfigureAwait(false);
            if (swapped.Succeeded)
                return next;
            read = swapped.Current;
        }
    }
}
