using Cluster.Registers.Protocol;
using Cluster.Registers.Typing;
using Cluster.Shapes;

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

    // Whether each element is known to be stored under the bytes that this build gives it.
    private volatile bool _isCurrent = !typeof(T).IsEnum && SimpleTypes.IsSimple(SimpleTypes.KindOf(typeof(T)));

    internal RegisterSet(ClusterRegisters registers, string name) => (_registers, Name) = (registers, name);

    /// <summary>Gets the name of the set. Other register types with the same name are unrelated.</summary>
    public string Name { get; }

    /// <summary>Adds an element. When the call returns, the change is on one replica's disk and is being sent to the others.</summary>
    /// <exception cref="OutcomeUnknownException">
    /// The silo was lost. The change may have taken effect, may still do so, or may never do so.
    /// </exception>
    public async ValueTask AddAsync(T element, CancellationToken cancellationToken = default)
    {
        var bytes = _registers.Bytes(element);
        var moved = await FindMovedAsync(cancellationToken).ConfigureAwait(false);

        // If another build's element has these bytes, the shape becomes part of the key. Readers join key and value anyway.
        var length = moved.Contains(KeyOf(bytes)) ? bytes.Length - 1 : TypedValue.LengthOf(bytes);
        var change = new ConvergentChange(ConvergentType.Set) { Key = Convert.ToBase64String(bytes, 0, length), Value = bytes[length..] };
        await _registers.ChangeAsync(Name, change, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Removes an element.</summary>
    /// <inheritdoc cref="AddAsync" path="/exception"/>
    public async ValueTask RemoveAsync(T element, CancellationToken cancellationToken = default)
    {
        var own = KeyOf(_registers.Bytes(element));
        var moved = await FindMovedAsync(cancellationToken).ConfigureAwait(false);
        foreach (var key in moved.Where(keys => keys.Contains(own)).Select(keys => keys.Key).Concat(moved.Contains(own) ? [] : [own]))
        {
            await _registers.ChangeAsync(Name, new ConvergentChange(ConvergentType.Set) { Key = key }, cancellationToken)
                .ConfigureAwait(false);
        }
    }

    /// <summary>Reads the elements from the nearest replica.</summary>
    public async ValueTask<IReadOnlySet<T>> ReadAsync(CancellationToken cancellationToken = default)
    {
        var reply = await _registers.ReadAsync(Name, new ConvergentChange(ConvergentType.Set), cancellationToken).ConfigureAwait(false);
        return reply.Entries!.Select(ElementOf).ToHashSet();
    }

    private T ElementOf(KeyValuePair<string, byte[]> entry) =>
        _registers.Value<T>([.. Convert.FromBase64String(entry.Key), .. entry.Value]);

    /// <summary>Maps the keys under which other builds stored elements to this build's keys, where the two differ.</summary>
    private async ValueTask<ILookup<string, string?>> FindMovedAsync(CancellationToken cancellationToken)
    {
        var read = new ConvergentChange(ConvergentType.Set);
        var entries = _isCurrent ? [] : (await _registers.ReadAsync(Name, read, cancellationToken).ConfigureAwait(false)).Entries!;
        var moved = entries.Select(entry => (entry.Key, Own: OwnKeyOf(entry))).Where(keys => keys.Key != keys.Own)
            .ToLookup(keys => keys.Key, keys => keys.Own);
        _isCurrent = moved.Count == 0;
        return moved;
    }

    private string? OwnKeyOf(KeyValuePair<string, byte[]> entry)
    {
        try
        {
            return KeyOf(_registers.Bytes(ElementOf(entry)));
        }
        catch (RegisterTypeException)
        {
            // An element that this build cannot read equals none of its own. ReadAsync reports it.
            return null;
        }
    }

    /// <summary>An element's key is its bytes without the type shape, because not all programs write a shape.</summary>
    private static string KeyOf(byte[] element) => Convert.ToBase64String(element.AsSpan(0, TypedValue.LengthOf(element)));
}
