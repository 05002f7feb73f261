using Cluster.Registers.Protocol;

namespace Cluster.Registers;

/// <summary>
/// A register that keeps the values of all concurrent writes: a write replaces only the values that it has seen. Any silo accepts writes
/// without coordination, and the replicas converge. Thread-safe.
/// </summary>
/// <typeparam name="T">The type of the values.</typeparam>
public sealed class MultiValueRegister<T>
{
    private readonly ClusterRegisters _registers;

    internal MultiValueRegister(ClusterRegisters registers, string name) => (_registers, Name) = (registers, name);

    /// <summary>Gets the name of the register. Other register types with the same name are unrelated.</summary>
    public string Name { get; }

    /// <summary>
    /// Replaces all values that the replica has seen with one value. When the call returns, the write is on one replica's disk and is being
    /// sent to the others.
    /// </summary>
    /// <exception cref="OutcomeUnknownException">
    /// The silo was lost. The write may have taken effect, may still do so, or may never do so.
    /// </exception>
    public ValueTask WriteAsync(T value, CancellationToken cancellationToken = default) =>
        _registers.PutAsync<T>(
            Name, new ConvergentChange(ConvergentType.MultiValue) { Value = _registers.Bytes(value) }, cancellationToken);

    /// <summary>
    /// Reads the values from the nearest replica. There are none before the first write, and several after concurrent writes.
    /// </summary>
    public async ValueTask<IReadOnlyList<T>> ReadAsync(CancellationToken cancellationToken = default)
    {
        var reply = await _registers.ReadAsync(Name, new ConvergentChange(ConvergentType.MultiValue), cancellationToken)
            .ConfigureAwait(false);
        return [.. reply.Entries!.Select(entry => _registers.Value<T>(entry.Value))];
    }
}
