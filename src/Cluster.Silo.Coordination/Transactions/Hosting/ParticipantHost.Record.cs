using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Silo.Transactions.Durability;
using Cluster.Silo.Transactions.Protocol;

namespace Cluster.Silo.Transactions.Hosting;

/// <remarks>The takeover and the deletion of the record. A deleted record leaves its epoch in the <see cref="EpochFloor"/>.</remarks>
internal sealed partial class ParticipantHost
{
    private async Task TakeOverAsync()
    {
        // The first write assumes that there is no record. If there is one, the refusal contains it, which saves a read.
        RegisterReply? held = null;
        while (true)
        {
            var (before, over) = held?.Value is null
                ? (ParticipantRecord.Empty, RegisterVersion.None)
                : (ParticipantRecordCodec.Decode(held.Value), held.Version);
            var record = before.TakeOver(_owner, before.Items.IsEmpty ? services.Floor.Known : 0);
            (var version, held) = await TryWriteAsync(over, record);

            // A record without items may follow a deleted one. The floor is read after the write, so that no deletion comes between.
            var mayFollowDeleted = record.Items.IsEmpty && version is { } written && written.ChangesSince(RegisterVersion.None) != 1;
            if (mayFollowDeleted)
            {
                var floor = await services.Floor.ReadAsync() ?? throw NoQuorum();
                if (floor >= record.Stamp.Epoch)
                    (version, held) = await TryWriteAsync(version!.Value, record = record.TakeOver(_owner, floor));
            }

            if (version is null)
                continue;

            lock (_gate)
            {
                _version = version.Value;
                Volatile.Write(
                    ref _participant, new TransactionParticipant(name, record, services.Settings, Now, watch: services.WatchOf(name)));
            }

            Do(participant => participant.Tick(Now));
            return;
        }
    }

    /// <summary>Returns the record's version if it was written, and otherwise what the register holds.</summary>
    private async Task<(RegisterVersion? Version, RegisterReply? Held)> TryWriteAsync(RegisterVersion over, ParticipantRecord record)
    {
        var written = await services.Store.WriteAsync(name, over, record);
        if (written.Kind == RegisterReplyKind.Done)
            return (written.Version, null);

        // The write may still have taken effect.
        var held = written.Kind == RegisterReplyKind.Mismatch ? written : await ReadAsync();
        var isOwn = held.Value is not null && ParticipantRecordCodec.DecodeStamp(held.Value) == record.Stamp;
        return isOwn ? (held.Version, null) : (null, held);
    }

    private async Task<RegisterReply> ReadAsync() =>
        await services.Store.ReadAsync(name) is { Kind: RegisterReplyKind.Done } reply ? reply : throw NoQuorum();

    private QuorumUnreachableException NoQuorum() =>
        new($"No majority of the replicas of the record of {name} answered in time.", mayHaveTakenEffect: false);

    /// <summary>If a step fails, the record stays until the grain's next activation ends.</summary>
    private async Task DeleteIfBlankAsync()
    {
        ParticipantRecord record;
        RegisterVersion version;
        lock (_gate)
        {
            if (!_participant!.TryClose())
                return;
            (record, version) = (_participant.Record, _version);
        }

        if (await services.Floor.TryRaiseAsync(record.Stamp.Epoch))
            await services.Store.DeleteAsync(name, version);
    }
}
