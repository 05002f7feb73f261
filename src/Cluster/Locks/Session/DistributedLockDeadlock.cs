namespace Cluster.Locks;

/// <summary>The serialization surrogate that lets a grain throw DistributedLock's deadlock exception to its caller.</summary>
[GenerateSerializer, Alias("Cluster.Locks.DistributedLockDeadlock")]
internal struct DistributedLockDeadlock
{
    [Id(0)]
    public string Message;

    [Id(1)]
    public Exception? Cause;
}

[RegisterConverter]
internal sealed class DistributedLockDeadlockConverter : IConverter<Medallion.Threading.DeadlockException, DistributedLockDeadlock>
{
    public Medallion.Threading.DeadlockException ConvertFromSurrogate(in DistributedLockDeadlock surrogate) =>
        new(surrogate.Message, surrogate.Cause!);

    public DistributedLockDeadlock ConvertToSurrogate(in Medallion.Threading.DeadlockException value) =>
        new() { Message = value.Message, Cause = value.InnerException };
}
