using Cluster.Registers.Protocol;
using Cluster.Registers.Typing;

namespace Cluster.Registers;

/// <summary>
/// A set that any silo can change without coordination, and whose replicas converge. A removal cancels only the additions that its replica
/// has seen, so an addition wins over a concurrent removal. Thread-safe.
/// </summary>
/// <typeparam name="T">The type of the elements. Two elements are equal if Orleans serializes them to the same bytes.</typeparam>
public sealed class RegisterSet<T>
    where T : notnull
{
    private readonly ClusterRegisters _registers;

    internal RegisterSet(ClusterRegisters registers, string name) => (_registers, Name) = (registers, name);

    /// <summary>Gets the name of the set. Other register types with the same name are unrelated.</summary>
    public string Name { get; }

    /// <summary>Adds an element. When the call returns, the change is on one replica's disk and is being sent to the others.</summary>
    /// <exception cref="OutcomeUnknownException">
    /// The silo was lost. The change may have taken effect, may still do so, or may never do so.
    /// </exception>
    public ValueTask AddAsync(T element, CancellationToken cancellationToken = default)
    {
        var bytes = _registers.Bytes(element);
        return _registers.ChangeAsync(
            Name,
            new ConvergentChange(ConvergentType.Set) { Key = KeyOf(bytes), Value = bytes[TypedValue.LengthOf(bytes)..] },
            cancellationToken);
    }

    /// <summary>Removes an element.</summary>
    /// <inheritdoc cref="AddAsync" path="/exception"/>
    public ValueTask RemoveAsync(T element, CancellationToken cancellationToken = default) =>
        _registers.ChangeAsync(
            Name, new ConvergentChange(ConvergentType.Set) { Key = KeyOf(_registers.Bytes(element)) }, cancellationToken);

    /// <summary>Reads the elements from the nearest replica.</summary>
    public async ValueTask<IReadOnlySet<T>> ReadAsync(CancellationToken cancellationToken = default)
    {
        var reply = await _registers.ReadAsync(Name, new ConvergentChange(ConvergentType.Set), cancellationToken).ConfigureAwait(false);
        return reply.Entries!.Select(entry => _registers.Value<T>([.. Convert.FromBase64String(entry.Key), .. entry.Value])).ToHashSet();
    }

    /// <summary>
    /// Elements are told apart by their bytes; what describes their type stands beside them, since not all programs write it.
    /// </summary>
    private static string KeyOf(byte[] element) => Convert.ToBase64String(element.AsSpan(0, TypedValue.LengthOf(element)));
}
