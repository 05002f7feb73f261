using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Silo.Transactions.Durability;
using Cluster.Silo.Transactions.Protocol;

namespace Cluster.Silo.Transactions.Hosting;

/// <summary>
/// The highest epoch of any participant's record that was deleted. A new record starts above it, so no session ID is used twice. It is
/// stored as a record without items, which a restore raises like any other. Thread-safe.
/// </summary>
internal sealed class EpochFloor(ParticipantStore store)
{
    /// <summary>No grain has this name, because a grain's has a slash.</summary>
    public const string Name = "floor";

    private long _known;

    /// <summary>A lower bound, without a read.</summary>
    public long Known => Volatile.Read(ref _known);

    /// <summary>Returns null if no quorum answers.</summary>
    public async Task<long?> ReadAsync() => await store.ReadAsync(Name) is { Kind: RegisterReplyKind.Done } read ? Learn(read) : null;

    public async Task<bool> TryRaiseAsync(long epoch)
    {
        var (record, version) = (new ParticipantRecord { Stamp = new RecordStamp(epoch, 0, 0) }, RegisterVersion.None);
        while (Known < epoch)
        {
            var written = await store.WriteAsync(Name, version, record);
            if (written.Kind != RegisterReplyKind.Mismatch)
                return written.Kind == RegisterReplyKind.Done;
            if (Learn(written) >= epoch)
                break;
            version = written.Version;
        }

        return true;
    }

    private long Learn(RegisterReply reply)
    {
        var floor = reply.Value is null ? 0 : ParticipantRecordCodec.DecodeStamp(reply.Value).Epoch;
        if (floor > Known)
            Volatile.Write(ref _known, floor);
        return floor;
    }
}
