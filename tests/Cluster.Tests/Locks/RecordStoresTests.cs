using System.Text.Json;
using Cluster.Locks.Protocol;
using Cluster.Silo.Locks;
using Cluster.Silo.Locks.Protocol;

namespace Cluster.Tests.Locks;

/// <summary>Tests a shard's row and register sequentially. The simulation covers concurrent access.</summary>
public sealed class RecordStoresTests
{
    /// <summary>A row as 0.1.0 wrote it.</summary>
    private const string Released = """
        {"Epoch":7,"Owner":"0b8f5f3e-6f0e-4b0c-9d59-0d6a1c1f7a11","LeasesLast":"00:00:15","Sessions":[],"Claims":null,"MayHaveRival":false,
        "Breaks":[{"Name":"a","IsSemaphore":false,"Through":5,"At":"2026-01-01T00:00:00+00:00","By":"me","Reason":"why","Holders":["h"]}]}
        """;

    private readonly Store _row = new(RecordHome.Row) { Json = Released };
    private readonly Store _register = new(RecordHome.Register);

    private RecordStores Stores => new(_row, _register, trustsRow: false);

    [Fact]
    public async Task RowOfAnEarlierRelease_MovedThereAndBack_IsAsItWas()
    {
        await Stores.ReconcileAsync(RecordHome.Register);
        Assert.Equal(7, (await Stores.FindAsync()).Epoch);
        Assert.Equal(RecordRole.Standby, (await _row.ReadAsync()).Role);

        await Stores.ReconcileAsync(RecordHome.Row);

        Assert.Equal(JsonSerializer.Serialize(LockShardRecord.Parse(Released)), _row.Json);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Move_ThatStopsAfterAnyWrite_LosesNoEpoch(int writes)
    {
        foreach (var home in new[] { RecordHome.Register, RecordHome.Row })
        {
            var left = home == RecordHome.Register ? writes : writes % 3;
            _row.Writing = _register.Writing = () => ObjectDisposedException.ThrowIf(left-- == 0, this);
            await Assert.ThrowsAsync<ObjectDisposedException>(() => Stores.ReconcileAsync(home));
            _row.Writing = _register.Writing = null;

            Assert.Equal(7, (await Stores.FindAsync()).Epoch);
            await Stores.ReconcileAsync(home);
        }
    }

    [Fact]
    public async Task Register_ThatWentBackToACopy_ContinuesAboveTheNote()
    {
        await Stores.ReconcileAsync(RecordHome.Register);
        var copy = _register.Json;
        await TakeOverAsync();
        await Stores.ReconcileAsync(RecordHome.Register);

        _register.Json = copy;
        var (live, _) = await Stores.ReconcileAsync(RecordHome.Register);

        Assert.Equal(8 + LockShardRecord.LossMargin, live.Epoch);
        Assert.True(live.Record.IsAfterLoss);
    }

    [Fact]
    public async Task LostRegister_WhileTheRowCannotBeWritten_CostsTheMarginOnce()
    {
        await Stores.ReconcileAsync(RecordHome.Register);
        _register.Json = null;
        _row.Writing = () => throw new IOException("The database is read-only.");

        for (var attempt = 0; attempt < 5; attempt++)
            await Assert.ThrowsAsync<IOException>(() => Stores.ReconcileAsync(RecordHome.Register));

        Assert.Equal(7 + LockShardRecord.LossMargin, (await Stores.FindAsync()).Epoch);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task HandOver_LeftInTheRow_CountsUnlessTheShardWasTakenOver(bool isTakenOver)
    {
        await Stores.ReconcileAsync(RecordHome.Register);
        var mine = await TakeOverAsync();
        if (isTakenOver)
            await TakeOverAsync();

        Assert.True(await Stores.TryLeaveAsync(mine with { Claims = [] }));
        var (live, _) = await Stores.ReconcileAsync(RecordHome.Register);

        Assert.Equal((isTakenOver ? 9 : 8, isTakenOver), (live.Epoch, live.Record.Claims is null));
    }

    [Fact]
    public async Task SiloWithoutRegisters_WhenTheRecordHasLeftTheRow_SaysWhatToDo()
    {
        var without = new RecordStores(_row, null, trustsRow: true);
        Assert.Equal(7, (await without.FindAsync()).Epoch);

        await Stores.ReconcileAsync(RecordHome.Register);

        var refused = await Assert.ThrowsAsync<ClusterException>(without.FindAsync);
        Assert.Contains("AddClusterRegisters", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Raise_OfABackup_IsAboveLaterEpochs_AndKeepsTheTrail()
    {
        await Stores.ReconcileAsync(RecordHome.Register);
        string?[] backup = [_row.Json, _register.Json, null];
        for (var activation = 0; activation < 1000; activation++)
            await TakeOverAsync();

        (_row.Json, _register.Json) = (LockRestore.Raise(backup, TimeSpan.Zero), null);
        var restored = await TakeOverAsync();

        Assert.True(restored.Epoch > 1007);
        Assert.Equal([LockShardRecord.UnknownClients], restored.Sessions);
        Assert.Equal("why", Assert.Single(restored.Breaks).Reason);
    }

    [Fact]
    public void Raise_RisesWithAge_TheTargetsNote_AndTheGivenToken()
    {
        var note = JsonSerializer.Serialize(new LockShardRecord { Epoch = 50_000, Role = RecordRole.Standby });

        Assert.Equal(1024, Epoch(LockRestore.Raise([], TimeSpan.FromSeconds(-5))));
        Assert.Equal(7 + 1024 + 9406, Epoch(LockRestore.Raise([Released], TimeSpan.FromDays(1))));
        Assert.Equal(51_024, Epoch(LockRestore.Raise([Released, note], TimeSpan.Zero)));
        Assert.Equal(61_024, Epoch(LockRestore.Raise([Released], TimeSpan.Zero, LockToken.Of(60_000, 3))));
        Assert.Throws<ClusterException>(() => LockRestore.Raise([], TimeSpan.Zero, long.MaxValue));

        static long Epoch(string json) => LockShardRecord.Parse(json).Epoch;
    }

    private async Task<LockShardRecord> TakeOverAsync()
    {
        var found = await Stores.FindAsync();
        return (await Stores.TryReplaceAsync(found, LockShard.TakeOver(found.Record, Guid.NewGuid(), new LockTimes())))!.Record;
    }

    private sealed class Store(RecordHome home) : IRecordStore
    {
        public string? Json { get; set; }

        public Action? Writing { get; set; }

        public Task<StoredRecord> ReadAsync() =>
            Task.FromResult(new StoredRecord(home, Json is null ? null : LockShardRecord.Parse(Json), Json));

        public async Task<StoredRecord?> TryWriteAsync(StoredRecord over, LockShardRecord document)
        {
            Writing?.Invoke();
            if (!Equals(over.Version, Json))
                return null;
            Json = JsonSerializer.Serialize(document);
            return await ReadAsync();
        }
    }
}
