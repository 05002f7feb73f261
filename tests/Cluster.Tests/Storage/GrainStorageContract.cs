using System.Globalization;
using Cluster.Silo.Storage;
using Orleans.Runtime;
using Orleans.Storage;

namespace Cluster.Tests.Storage;

/// <summary>Contract tests for grain storage providers.</summary>
public abstract partial class GrainStorageContract
{
    private const string StateName = "Cluster.Tests.State";

    public static TheoryData<string> Keys => ["text", "guid", "guid+text", "number", "number+text", "empty-looking", "unicode"];

    /// <summary>Returns the storage provider of a running silo.</summary>
    protected abstract Task<IGrainStorage> OpenAsync();

    private protected abstract StorageSilo Silo { get; }

    /// <summary>A database that does not exist yet.</summary>
    private protected abstract GrainDatabase NewDatabase();

    [Theory]
    [MemberData(nameof(Keys))]
    public async Task Write_ThenRead_GivesTheStateBack(string key)
    {
        var storage = await OpenAsync();
        var grain = Grain(key);
        var written = State("first");

        await storage.WriteStateAsync(StateName, grain, written);
        Assert.True(written.RecordExists);
        written.State!.Text = "second";
        await storage.WriteStateAsync(StateName, grain, written);

        var read = await ReadAsync(storage, grain);
        Assert.True(read.RecordExists);
        Assert.Equal("second", read.State!.Text);
        Assert.Equal(written.ETag, read.ETag);
    }

    [Fact]
    public async Task Read_OfAGrainNeverWritten_FindsNoRecord()
    {
        var read = await ReadAsync(await OpenAsync(), NewGrain());

        Assert.False(read.RecordExists);
        Assert.Null(read.ETag);
    }

    [Fact]
    public async Task Write_WithAStaleETag_FailsAndKeepsTheNewer()
    {
        var storage = await OpenAsync();
        var grain = NewGrain();
        await storage.WriteStateAsync(StateName, grain, State("first"));
        var slow = await ReadAsync(storage, grain);
        var fast = await ReadAsync(storage, grain);
        fast.State!.Text = "newer";
        await storage.WriteStateAsync(StateName, grain, fast);

        slow.State!.Text = "older";
        await Assert.ThrowsAsync<InconsistentStateException>(() => storage.WriteStateAsync(StateName, grain, slow));

        Assert.Equal("newer", (await ReadAsync(storage, grain)).State!.Text);
    }

    [Theory]
    [InlineData(5)]
    [InlineData(1 << 20)]
    public async Task Write_OfASecondFirstState_Fails(int length)
    {
        var storage = await OpenAsync();
        var (grain, first, second) = (NewGrain(), State(new string('1', length)), State(new string('2', length)));
        await storage.WriteStateAsync(StateName, grain, first);

        await Assert.ThrowsAsync<InconsistentStateException>(() => storage.WriteStateAsync(StateName, grain, second));

        var read = await ReadAsync(storage, grain);
        Assert.Equal((first.State!.Text, first.ETag), (read.State!.Text, read.ETag));
    }

    [Theory]
    [InlineData(5, 5)]
    [InlineData(1 << 20, 0)]
    public async Task ReadIfSmall_OmitsALargeState_AndAllowsClearingIt(int length, int expected)
    {
        var storage = (DatabaseGrainStorage)await OpenAsync();
        var (grain, read) = (NewGrain(), State("unread"));
        await storage.WriteStateAsync(StateName, grain, State(new string('1', length)));

        await storage.ReadIfSmallAsync(StateName, grain, read);
        Assert.Equal((true, expected), (read.RecordExists, read.State!.Text.Length));
        await storage.ClearStateAsync(StateName, grain, read);
        Assert.False((await ReadAsync(storage, grain)).RecordExists);
    }

    [Fact]
    public async Task Write_WithAnETagOfAStateThatIsGone_Fails()
    {
        var storage = await OpenAsync();
        var grain = NewGrain();
        var orphan = State("orphan");
        orphan.ETag = "3";

        await Assert.ThrowsAsync<InconsistentStateException>(() => storage.WriteStateAsync(StateName, grain, orphan));

        Assert.False((await ReadAsync(storage, grain)).RecordExists);
    }

    [Fact]
    public async Task Write_OfManyAtOnce_OneWinsEachRound()
    {
        const int writers = 8;
        var storage = await OpenAsync();
        var grain = NewGrain();

        for (var round = 0; round < 5; round++)
        {
            var states = await Task.WhenAll(Enumerable.Range(0, writers).Select(_ => ReadAsync(storage, grain)));
            var outcomes = await Task.WhenAll(states.Select((state, writer) => Task.Run(async () =>
            {
                state.State!.Text = $"{round}/{writer}";
                try
                {
                    await storage.WriteStateAsync(StateName, grain, state);
                    return state.State!.Text;
                }
                catch (InconsistentStateException)
                {
                    return null;
                }
            })));

            var winner = Assert.Single(outcomes, outcome => outcome is not null);
            Assert.Equal(winner, (await ReadAsync(storage, grain)).State!.Text);
        }
    }

    [Fact]
    public async Task Clear_OfAState_LeavesNoRecordAndLetsTheGrainWriteAgain()
    {
        var storage = await OpenAsync();
        var grain = NewGrain();
        var state = State("first");
        await storage.WriteStateAsync(StateName, grain, state);
        var stale = await ReadAsync(storage, grain);

        await storage.ClearStateAsync(StateName, grain, state);

        Assert.False((await ReadAsync(storage, grain)).RecordExists);
        await Assert.ThrowsAsync<InconsistentStateException>(() => storage.WriteStateAsync(StateName, grain, stale));
        state.State!.Text = "again";
        await storage.WriteStateAsync(StateName, grain, state);
        Assert.Equal("again", (await ReadAsync(storage, grain)).State!.Text);
    }

    [Fact]
    public async Task Clear_WithAStaleETag_FailsAndKeepsTheState()
    {
        var storage = await OpenAsync();
        var grain = NewGrain();
        var state = State("first");
        await storage.WriteStateAsync(StateName, grain, state);
        var stale = await ReadAsync(storage, grain);
        await storage.WriteStateAsync(StateName, grain, state);

        await Assert.ThrowsAsync<InconsistentStateException>(() => storage.ClearStateAsync(StateName, grain, stale));

        Assert.True((await ReadAsync(storage, grain)).RecordExists);
    }

    [Theory]
    [InlineData("test", "07", "test", "7")]
    [InlineData("test", "CAFE", "test", "cafe")]
    [InlineData("test", "0000000000000000000000000000abcd", "test", "0000000000000000000000000000ABCD")]
    [InlineData("test", "7+", "test", "7")]
    [InlineData("cart", "alice", "customer", "alice")]
    [InlineData("cart", "7", "customer", "7")]
    public async Task Write_OfGrainsThatDifferInTypeOrSpelling_KeepsEachState(string type, string key, string otherType, string otherKey)
    {
        var storage = await OpenAsync();
        var stateName = $"{Guid.NewGuid()}";
        GrainId[] grains = [GrainId.Create(type, key), GrainId.Create(otherType, otherKey)];
        GrainState<TestState>[] states = [State("one"), State("other")];

        for (var i = 0; i < 2; i++)
            await storage.WriteStateAsync(stateName, grains[i], states[i]);
        states[0].State!.Text = "one, again";
        await storage.WriteStateAsync(stateName, grains[0], states[0]);

        Assert.Equal("one, again", (await ReadAsync(storage, grains[0], stateName)).State!.Text);
        Assert.Equal("other", (await ReadAsync(storage, grains[1], stateName)).State!.Text);
        await storage.ClearStateAsync(stateName, grains[0], states[0]);
        Assert.False((await ReadAsync(storage, grains[0], stateName)).RecordExists);
        Assert.True((await ReadAsync(storage, grains[1], stateName)).RecordExists);
    }

    [Fact]
    public async Task Clear_OfAState_LeavesNoRow()
    {
        var storage = await OpenAsync();
        var (grain, stateName) = (NewGrain(), $"{Guid.NewGuid()}");
        var state = State("first");
        await storage.WriteStateAsync(stateName, grain, state);
        Assert.Equal(1, await CountRowsAsync(stateName));

        await storage.ClearStateAsync(stateName, grain, state);

        Assert.Equal(0, await CountRowsAsync(stateName));
    }

    [Fact]
    public async Task Write_OfMegabytes_IsReadBackWhole()
    {
        var storage = await OpenAsync();
        var grain = NewGrain();
        var text = string.Concat(Enumerable.Range(0, 500_000).Select(number => number.ToString("x8", null)));

        await storage.WriteStateAsync(StateName, grain, State(text));

        Assert.Equal(text, (await ReadAsync(storage, grain)).State!.Text);
    }

    [Fact]
    public async Task Upgrade_ByManySilosAtOnceOverData_KeepsTheData()
    {
        var storage = await OpenAsync();
        var grain = NewGrain();
        await storage.WriteStateAsync(StateName, grain, State("kept"));

        await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => Task.Run(() => Silo.Database.UpgradeAsync(CancellationToken.None))));

        Assert.Equal("kept", (await ReadAsync(storage, grain)).State!.Text);
    }

    private static GrainState<TestState> State(string text) => new(new TestState { Text = text });

    private async Task<int> CountRowsAsync(string stateName)
    {
        await using var connection = await Silo.Database.Source.OpenConnectionAsync();
        await using var command = connection.CreateCommand();
        command.CommandText = "SELECT COUNT(*) FROM OrleansStorage WHERE GrainTypeString = @State";
        var parameter = command.CreateParameter();
        (parameter.ParameterName, parameter.Value) = ("State", stateName);
        command.Parameters.Add(parameter);
        return Convert.ToInt32(await command.ExecuteScalarAsync(), CultureInfo.InvariantCulture);
    }

    private static async Task<GrainState<TestState>> ReadAsync(IGrainStorage storage, GrainId grain, string stateName = StateName)
    {
        var state = State("");
        await storage.ReadStateAsync(stateName, grain, state);
        state.State ??= new TestState();
        return state;
    }

    private static GrainId NewGrain() => GrainId.Create("test", Guid.NewGuid().ToString());

    private static GrainId Grain(string key) => GrainId.Create(GrainType.Create("test"), key switch
    {
        "text" => IdSpan.Create("text/42"),
        "guid" => GrainIdKeyExtensions.CreateGuidKey(Guid.NewGuid()),
        "guid+text" => GrainIdKeyExtensions.CreateGuidKey(Guid.NewGuid(), "more"),
        "number" => GrainIdKeyExtensions.CreateIntegerKey(42),
        "number+text" => GrainIdKeyExtensions.CreateIntegerKey(42, "more"),
        "empty-looking" => IdSpan.Create(" "),
        "unicode" => IdSpan.Create("日本語 'quoted' \"key\""),
        _ => throw new ArgumentOutOfRangeException(nameof(key), key, null),
    });

    [GenerateSerializer]
    public sealed class TestState
    {
        [Id(0)]
        public string Text { get; set; } = "";
    }
}
