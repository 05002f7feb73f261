using Cluster.Registers.Protocol;

namespace Cluster.Registers;

/// <summary>
/// A counter that any silo can change without a majority. No addition is lost or counted twice, regardless of the order in which replicas
/// exchange changes. A read may miss additions made on other silos. Thread-safe.
/// </summary>
public sealed class RegisterCounter
{
    private readonly ClusterRegisters _registers;
    private readonly ConvergentType _type;

    internal RegisterCounter(ClusterRegisters registers, string name, ConvergentType type) =>
        (_registers, Name, _type) = (registers, name, type);

    /// <summary>Gets the name of the counter. Other register types with the same name are unrelated.</summary>
    public string Name { get; }

    /// <summary>
    /// Adds an amount to the counter. When the call returns, the addition is on one replica's disk and is being sent to the others.
    /// </summary>
    /// <param name="amount">The amount to add. Must be nonzero, and positive for a grow-only counter.</param>
    /// <param name="cancellationToken">Cancels the wait. The addition may have taken effect, or may still do so.</param>
    /// <exception cref="ArgumentOutOfRangeException">The amount is 0, or is negative for a grow-only counter.</exception>
    /// <exception cref="OutcomeUnknownException">
    /// The silo was lost. The addition may have taken effect, may still do so, or may never do so.
    /// </exception>
    public async ValueTask AddAsync(long amount, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfZero(amount);
        if (_type == ConvergentType.GrowOnlyCounter)
            ArgumentOutOfRangeException.ThrowIfNegative(amount);
        await _registers.ChangeAsync(Name, new ConvergentChange(_type) { Amount = amount }, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Reads the count from the nearest replica.</summary>
    public async ValueTask<long> ReadAsync(CancellationToken cancellationToken = default) =>
        (await _registers.ReadAsync(Name, new ConvergentChange(_type), cancellationToken).ConfigureAwait(false)).Count;
}
