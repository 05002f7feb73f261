using System.Reflection;
using Cluster.Registers.Typing;
using Cluster.Shapes;
using Cluster.Transactions;
using Cluster.Transactions.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;

namespace Cluster.Silo.Transactions.Hosting;

/// <summary>A grain's transactional state, stored as one item of its participant.</summary>
internal sealed class TransactionalState<T> : ITransactionalState<T>
{
    /// <summary>Creates the value of a state that was never written.</summary>
    internal static readonly Func<T> Initial = FindInitial();

    private readonly ParticipantHost _host;
    private readonly Serializer _serializer;
    private readonly string _name;

    public TransactionalState(
        [ServiceKey] string name, IGrainContextAccessor contexts, GrainParticipants participants, Serializer serializer)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        _host = participants.Of(contexts.GrainContext
            ?? throw new InvalidOperationException("Transactional state belongs to a grain: inject it into a grain's constructor."));
        (_name, _serializer) = (name, serializer);
        _host.Declare(name);
    }

    public async Task<T> ReadAsync() => Decode(await _host.OperateAsync(_name, Access.Read, null));

    public async Task<T> ReadForUpdateAsync() => Decode(await LockAsync());

    public async Task WriteAsync(T value) => await ReplaceAsync(TypedValue.MayGrow<T>(_serializer) ? await LockAsync() : null, value);

    public async Task ClearAsync() => await _host.OperateAsync(_name, Access.Write, null);

    public async Task<T> UpdateAsync(Func<T, T> change)
    {
        ArgumentNullException.ThrowIfNull(change);
        LostChange.CheckResult(change);
        var read = await LockAsync();
        return await ReplaceAsync(read, change(Decode(read)));
    }

    public async Task UpdateAsync(Action<T> change)
    {
        ArgumentNullException.ThrowIfNull(change);
        var read = await LockAsync();
        var value = Decode(read);
        LostChange.CheckInPlace(change, value);
        change(value);
        await ReplaceAsync(read, value);
    }

    public async Task<T> UpdateAsync(Func<T, Task<T>> change)
    {
        ArgumentNullException.ThrowIfNull(change);
        var read = await LockAsync();
        var value = await change(Decode(read));
        var now = await LockAsync();
        return now.AsSpan().SequenceEqual(read)
            ? await ReplaceAsync(read, value)
            : throw new InvalidOperationException(
                $"The transaction wrote the state '{_name}' while an async update of it was running, and the update would undo that write. "
                    + "Await the updates one after another, or await first and then update with a function that is not async.");
    }

    public async Task UpdateAsync(Func<T, Task> change)
    {
        ArgumentNullException.ThrowIfNull(change);
        await UpdateAsync(async value =>
        {
            LostChange.CheckInPlace(change, value);
            await change(value);
            return value;
        });
    }

    private static Func<T> FindInitial()
    {
        var type = typeof(T);
        return type is { IsValueType: false, IsAbstract: false }
            && type.GetConstructor(BindingFlags.Public | BindingFlags.Instance, []) is not null
            ? Activator.CreateInstance<T>
            : () => default!;
    }

    private ValueTask<byte[]?> LockAsync() => _host.LockAsync(_name);

    private async ValueTask<T> ReplaceAsync(byte[]? read, T value)
    {
        var bytes = Encode(value);
        if (value is not null)
            TypedValue.CheckUpdate<T>(_serializer, read, _name);
        await _host.OperateAsync(_name, Access.Write, bytes);
        return value;
    }

    private T Decode(byte[]? bytes) => bytes is null ? Initial() : TypedValue.Read<T>(_serializer, bytes);

    private byte[] Encode(T value) => ClusterTransactions.CheckSize(TypedValue.Write(_serializer, value), _name);
}
