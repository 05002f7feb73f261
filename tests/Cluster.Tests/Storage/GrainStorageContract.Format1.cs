using Cluster.Silo.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Runtime;
using Orleans.Serialization.Serializers;
using Orleans.Storage;

namespace Cluster.Tests.Storage;

/// <summary>Tests rows written by silos of the first release.</summary>
public abstract partial class GrainStorageContract
{
    public static TheoryData<string, string> Format1Grains => new()
    {
        { "state", "text/42" },
        { "state", "日本語 'quoted'" },
        { "state", "7" },
        { "state", "cafe" },
        { "state", "-1" },
        { "state", "2a+more" },
        { "state", "2a+" },
        { "state", "019b2f00d0e07000800000000000abcd" },
        { "state", "019b2f00d0e07000800000000000abcd+more" },
        { "Some.Grain`1[[Some.Argument, Some.Assembly, Version=1.0.0.0, Culture=neutral]], Other.Assembly, Version=1.0.0.0", "text" },
        { "Some.Grain`2[[A, B, Version=1.0.0.0],[C`1[[D, E, Version=1.0.0.0]], F, Version=1.0.0.0]]", "text" },
    };

    [Theory]
    [MemberData(nameof(Format1Grains))]
    public async Task Grain_WrittenInFormat1_KeepsItsState(string stateName, string key)
    {
        var (today, earlier) = (await OpenAsync(), await StartFormat1Async());
        var grain = GrainId.Create($"{Guid.NewGuid():N}", key);
        await earlier.WriteStateAsync(stateName, grain, State("1"));

        for (var write = 2; write < 4; write++)
        {
            var state = await ReadAsync(today, grain, stateName);
            Assert.Equal($"{write - 1}", state.State!.Text);
            state.State.Text = $"{write}";
            await today.WriteStateAsync(stateName, grain, state);
        }

        // Clean up, because other tests use the same format 1 address, and therefore the same row.
        await today.ClearStateAsync(stateName, grain, await ReadAsync(today, grain, stateName));
    }

    [Theory]
    [InlineData("test", "07", "test", "7")]
    [InlineData("cart", "alice", "customer", "alice")]
    public async Task Grains_ThatSharedARowOfFormat1_EachStartFromItAndPartWithTheirFirstWrite(
        string type, string key, string otherType, string otherKey)
    {
        var (today, earlier) = (await OpenAsync(), await StartFormat1Async());
        var (one, other, stateName) = (GrainId.Create(type, key), GrainId.Create(otherType, otherKey), $"{Guid.NewGuid()}");
        await earlier.WriteStateAsync(stateName, one, State("shared"));
        var (ofOne, ofOther) = (await ReadAsync(today, one, stateName), await ReadAsync(today, other, stateName));

        ofOne.State!.Text += ", one's";
        await today.WriteStateAsync(stateName, one, ofOne);
        Assert.Equal("shared", (await ReadAsync(today, other, stateName)).State!.Text);
        ofOther.State!.Text += ", the other's";
        await today.WriteStateAsync(stateName, other, ofOther);

        Assert.Equal("shared, one's", (await ReadAsync(today, one, stateName)).State!.Text);
        Assert.Equal("shared, the other's", (await ReadAsync(today, other, stateName)).State!.Text);
        foreach (var grain in new[] { one, other })
        {
            await today.ClearStateAsync(stateName, grain, await ReadAsync(today, grain, stateName));
            Assert.False((await ReadAsync(today, grain, stateName)).RecordExists);
        }
    }

    [Fact]
    public async Task Clear_AsTheFirstWriteOverFormat1_DoesNotBringTheStateBack()
    {
        var (today, earlier) = (await OpenAsync(), await StartFormat1Async());
        var grain = NewGrain();
        await earlier.WriteStateAsync(StateName, grain, State("old"));
        var state = await ReadAsync(today, grain);

        await today.ClearStateAsync(StateName, grain, state);

        Assert.False((await ReadAsync(today, grain)).RecordExists);
        state.State!.Text = "new";
        await today.WriteStateAsync(StateName, grain, state);
        Assert.Equal("new", (await ReadAsync(today, grain)).State!.Text);
    }

    [Fact]
    public async Task Write_OfManyAtOnceOverFormat1_OneWins()
    {
        var (today, earlier) = (await OpenAsync(), await StartFormat1Async());
        for (var round = 0; round < 5; round++)
        {
            var grain = NewGrain();
            await earlier.WriteStateAsync(StateName, grain, State("old"));
            var outcomes = await Task.WhenAll(Enumerable.Range(0, 8).Select(writer => Task.Run(async () =>
            {
                var state = await ReadAsync(today, grain);
                if (state.State!.Text != "old")
                    return null;
                state.State.Text = $"{writer}";
                try
                {
                    await today.WriteStateAsync(StateName, grain, state);
                    return state.State.Text;
                }
                catch (InconsistentStateException)
                {
                    return null;
                }
            })));

            var winner = Assert.Single(outcomes, outcome => outcome is not null);
            Assert.Equal(winner, (await ReadAsync(today, grain)).State!.Text);
        }
    }

    [Fact]
    public async Task Upgrade_OfADatabaseOfFormat1_KeepsItsStates()
    {
        await OpenAsync();
        var (database, grain) = (NewDatabase(), NewGrain());
        await database.UpgradeAsync(CancellationToken.None);
        await ExecuteAsync(database, "DROP TABLE OrleansStorage; DROP TABLE ClusterStorage");
        var earlier = await Format1Storage.StartAsync(Silo.Services, database);
        await earlier.WriteStateAsync(StateName, grain, State("old"));
        var forgotten = State("a job");
        await earlier.WriteStateAsync("job", grain, forgotten);
        await earlier.ClearStateAsync("job", grain, forgotten);

        for (var start = 0; start < 2; start++)
            await database.UpgradeAsync(CancellationToken.None);

        var services = Silo.Services;
        var today = new DatabaseGrainStorage(
            database,
            services.GetRequiredService<IOptionsMonitor<AdoNetGrainStorageOptions>>().Get("Default"),
            services.GetRequiredService<IOptions<ClusterOptions>>().Value,
            services.GetRequiredService<IActivatorProvider>());
        var state = await ReadAsync(today, grain);
        Assert.Equal("old", state.State!.Text);
        state.State.Text = "new";
        await today.WriteStateAsync(StateName, grain, state);
        Assert.Equal("new", (await ReadAsync(today, grain)).State!.Text);
        Assert.Null((await ReadAsync(today, grain, "job")).ETag);
    }

    [Fact]
    public async Task Upgrade_OfADatabaseThatALaterVersionWrote_IsRefused()
    {
        await OpenAsync();
        var database = NewDatabase();
        await database.UpgradeAsync(CancellationToken.None);
        await ExecuteAsync(database, "UPDATE ClusterStorage SET Format = 99");

        var refused = await Assert.ThrowsAsync<ClusterException>(() => database.UpgradeAsync(CancellationToken.None));

        Assert.Contains("storage format 99", refused.Message, StringComparison.Ordinal);
        Assert.Contains("Start the silo with that later version", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Upgrade_AfterTheFormatWasRaised_LeavesItRaised()
    {
        await OpenAsync();
        var database = NewDatabase();
        await database.UpgradeAsync(CancellationToken.None);

        await database.RecordFormatAsync(CancellationToken.None);
        await database.UpgradeAsync(CancellationToken.None);

        await using var connection = await database.Source.OpenConnectionAsync(TestContext.Current.CancellationToken);
        await using var format = connection.CreateCommand();
        format.CommandText = "SELECT COUNT(*) FROM ClusterStorage WHERE Format = 4";
        Assert.Equal(1L, await format.ExecuteScalarAsync(TestContext.Current.CancellationToken));
    }

    private static async Task ExecuteAsync(GrainDatabase database, string sql)
    {
        await using var connection = await database.Source.OpenConnectionAsync();
        await using var command = connection.CreateCommand();
#pragma warning disable CA2100 // Statements of these tests.
        command.CommandText = sql;
#pragma warning restore CA2100
        await command.ExecuteNonQueryAsync();
    }

    private async Task<IGrainStorage> StartFormat1Async() => await Format1Storage.StartAsync(Silo.Services, Silo.Database);
}
