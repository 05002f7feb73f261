namespace Cluster.Silo.Locks.Protocol;

/// <summary>
/// Combines a shard's row and register into one compare-and-set cell. The record is live in at most one store, and the other notes its
/// epoch. The class is stateless, so any number of silos can work on a shard concurrently, and each may stop after any step.
/// </summary>
/// <remarks>
/// A move takes four writes: the target becomes <see cref="RecordRole.Standby"/>, the source <see cref="RecordRole.Leaving"/>, the
/// target <see cref="RecordRole.Live"/>, and the source <see cref="RecordRole.Standby"/>. The record does not change on the way, so its
/// activation keeps running. A pair of roles that no move produces, or a note above the record's epoch, means that a store lost data.
/// </remarks>
/// <param name="rows">The shard's row.</param>
/// <param name="registers">The shard's register; null on a silo without registers.</param>
/// <param name="trustsRow">Whether to accept a live row without reading the register, which would reveal an outdated row.</param>
internal sealed class RecordStores(IRecordStore rows, IRecordStore? registers, bool trustsRow)
{
    /// <summary>Enough for a move plus a repair. More are needed only while silos disagree on where the record belongs.</summary>
    private const int MaxSteps = 12;

    private IRecordStore Registers => registers ?? throw new ClusterException(
        "The record of this lock shard is kept in a register, and this silo has no registers. Call AddClusterRegisters on it, "
        + "or run a silo with registers beside it until that one has moved the records to grain storage.");

    /// <summary>Reads the live record. While the record is in its register, the row is not needed.</summary>
    public async Task<StoredRecord> FindAsync()
    {
        for (var step = 0; step < MaxSteps; step++)
        {
            if (trustsRow && await rows.ReadAsync() is { IsLive: true } trusted)
                return trusted;
            var register = await Registers.ReadAsync();
            if (register.IsLive)
                return register;
            var row = await rows.ReadAsync();
            if (row.IsLive && row.Epoch >= register.Epoch)
                return row;
            if (Equals(register.Version, (await Registers.ReadAsync()).Version))
                await ReviveAsync(row, register);
        }

        throw KeepsMoving();
    }

    /// <summary>Replaces the record that was read. Returns null if another writer has changed it since.</summary>
    public async Task<StoredRecord?> TryReplaceAsync(StoredRecord found, LockShardRecord record)
    {
        if (await WriteAsync(found, RecordRole.Live, record) is { } written)
            return written;

        // If the activation's own record has moved to the other store, write it there.
        return found.Record.IsOfSameActivation(record) && await FindAsync() is var moved && moved.Record.IsOfSameActivation(record)
            ? await WriteAsync(moved, RecordRole.Live, record)
            : null;
    }

    /// <summary>
    /// Saves a handover in the row, for when the register has no quorum because all silos are stopping. <see cref="ReconcileAsync"/> copies
    /// it to the register unless the shard has been taken over by then.
    /// </summary>
    public async Task<bool> TryLeaveAsync(LockShardRecord handOver) =>
        handOver.Claims is not null
        && await rows.ReadAsync() is { Role: RecordRole.Standby } row
        && row.Epoch <= handOver.Epoch
        && await WriteAsync(row, RecordRole.Standby, handOver) is not null;

    /// <summary>Brings the note up to date, repairs the loss of either store, and moves the record.</summary>
    /// <param name="wanted">Where the record belongs; null leaves it where it is.</param>
    /// <returns>The live record, and whether a write or retry was needed.</returns>
    public async Task<(StoredRecord Live, bool HasWritten)> ReconcileAsync(RecordHome? wanted)
    {
        for (var step = 0; step < MaxSteps; step++)
        {
            if (trustsRow && await rows.ReadAsync() is { IsLive: true } trusted)
                return (trusted, step > 0);

            // If the register is unchanged across the read of the row, the two values form a snapshot.
            var register = await Registers.ReadAsync();
            var row = await rows.ReadAsync();
            if (!Equals(register.Version, (await Registers.ReadAsync()).Version))
                continue;
            if (NextStep(row, register, wanted, isFirst: step == 0) is not { } write)
                return (register.IsLive ? register : row, step > 0);
            await write;
        }

        throw KeepsMoving();
    }

    private static ClusterException KeepsMoving() =>
        new("The record of this lock shard keeps changing while it moves between grain storage and its register. Try again.");

    private Task<StoredRecord?>? NextStep(StoredRecord row, StoredRecord register, RecordHome? wanted, bool isFirst)
    {
        var (live, other) = register.IsLive ? (register, row) : (row, register);
        if (!live.IsLive || live.Epoch < other.Epoch)
            return ReviveAsync(row, register);
        var moves = wanted == other.Home;
        if (other.Role == RecordRole.Missing && live.Role == RecordRole.Missing && !moves)
            return null;
        if (other.Role != RecordRole.Standby || other.Epoch < live.Epoch)
            return WriteAsync(other, RecordRole.Standby, new LockShardRecord { Epoch = live.Epoch });

        // Once only: a register drops the claims of a hand-over that is too large.
        var mayRestoreClaims = isFirst && other.Record.Claims is not null && live.Record.Claims is null;
        if (mayRestoreClaims && other.Record.IsOfSameActivation(live.Record))
            return WriteAsync(live, RecordRole.Live, other.Record);
        return moves ? WriteAsync(live, RecordRole.Leaving, live.Record) : null;
    }

    /// <summary>When neither store has a usable record, completes the pending move or else restarts at a higher epoch.</summary>
    private Task<StoredRecord?> ReviveAsync(StoredRecord row, StoredRecord register) => (row.Role, register.Role) switch
    {
        (RecordRole.Leaving, RecordRole.Standby) when row.Epoch >= register.Epoch => WriteAsync(register, RecordRole.Live, row.Record),
        (RecordRole.Standby, RecordRole.Leaving) when register.Epoch >= row.Epoch => WriteAsync(row, RecordRole.Live, register.Record),
        _ => WriteAsync(register, RecordRole.Live, LockShardRecord.AfterLoss([row.Record, register.Record])),
    };

    private Task<StoredRecord?> WriteAsync(StoredRecord over, RecordRole role, LockShardRecord record) =>
        (over.Home == RecordHome.Row ? rows : Registers).TryWriteAsync(over, record with { Role = role });
}
