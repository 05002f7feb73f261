using Cluster.Registers.Protocol;

namespace Cluster.Registers;

/// <summary>
/// A map that any silo can change without coordination, and whose replicas converge. A put wins over a concurrent removal. Two concurrent
/// puts keep both values until a later put. Thread-safe.
/// </summary>
/// <typeparam name="T">The type of the values.</typeparam>
public sealed class RegisterMap<T>
{
    private readonly ClusterRegisters _registers;

    internal RegisterMap(ClusterRegisters registers, string name) => (_registers, Name) = (registers, name);

    /// <summary>Gets the name of the map. Other register types with the same name are unrelated.</summary>
    public string Name { get; }

    /// <summary>
    /// Sets the value of a key. When the call returns, the change is on one replica's disk and is being sent to the others.
    /// </summary>
    /// <exception cref="OutcomeUnknownException">
    /// The silo was lost. The change may have taken effect, may still do so, or may never do so.
    /// </exception>
    public ValueTask PutAsync(string key, T value, CancellationToken cancellationToken = default) =>
        _registers.PutAsync<T>(
            Name,
            new ConvergentChange(ConvergentType.Map)
            {
                Key = ClusterRegisters.CheckLength(key, "key of a map"),
                Value = _registers.Bytes(value),
            },
            cancellationToken);

    /// <summary>Removes a key.</summary>
    /// <inheritdoc cref="PutAsync" path="/exception"/>
    public ValueTask RemoveAsync(string key, CancellationToken cancellationToken = default) =>
        _registers.ChangeAsync(
            Name, new ConvergentChange(ConvergentType.Map) { Key = ClusterRegisters.CheckLength(key, "key of a map") }, cancellationToken);

    /// <summary>Reads the values of each key from the nearest replica. A key has several values after concurrent puts.</summary>
    public async ValueTask<ILookup<string, T>> ReadAsync(CancellationToken cancellationToken = default)
    {
        var reply = await _registers.ReadAsync(Name, new ConvergentChange(ConvergentType.Map), cancellationToken).ConfigureAwait(false);
        return reply.Entries!.ToLookup(entry => entry.Key, entry => _registers.Value<T>(entry.Value), StringComparer.Ordinal);
    }
}
