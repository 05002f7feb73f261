using Cluster.Registers;
using Cluster.Silo.Registers.Configuration;
using Cluster.Tests.Hosting;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Cluster.Tests.Registers;

/// <summary>Tests silos that still have their registers on disk after the stored replica map is lost.</summary>
public sealed class LostMapTests : IAsyncDisposable
{
    private const int Count = 100;
    private static readonly string[] Members = ["silo-1", "silo-2", "silo-3"];

    private readonly TemporaryFolder _folder = new();
    private readonly List<EmbeddedCluster> _clusters = [new EmbeddedCluster()];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private EmbeddedCluster Cluster => _clusters[^1];

    public async ValueTask DisposeAsync()
    {
        foreach (var cluster in _clusters)
            await cluster.DisposeAsync();
        _folder.Dispose();
    }

    [LongestTheory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task Registers_WhoseMapIsLost_AreNeverAbsent_ThoughAnEmptySiloStartsFirst(bool sharesFolder, bool keepsMembership)
    {
        await FillAsync(sharesFolder);
        LoseMap(keepsMembership);

        // silo-0 also sorts first by name, so it manages the map.
        var first = await StartAsync("silo-0", sharesFolder);
        var early = await ClientAsync("00:00:10");
        var atOnce = Assert.ThrowsAsync<QuorumUnreachableException>(
            async () => await early.Registers.Get<int>("kept/1").ReadAsync(cancellationToken: Token));
        await Eventually.TrueAsync(() => ProblemOf(first) is not null, "the silo knows why it cannot serve");
        var refused = await Task.WhenAll(
            Assert.ThrowsAsync<QuorumUnreachableException>(
                async () => await early.Registers.Get<int>("kept/1").ReadAsync(cancellationToken: Token)),
            Assert.ThrowsAsync<QuorumUnreachableException>(() => early.Registers.DescribeAsync("kept/1", cancellationToken: Token)),
            Assert.ThrowsAsync<QuorumUnreachableException>(() => early.Registers.ListAsync(cancellationToken: Token)),
            atOnce);
        Assert.All(Members, name => Assert.Contains(name, refused[0].Message, StringComparison.Ordinal));

        await Task.WhenAll(Members.Select(name => StartAsync(name, sharesFolder)));
        await AssertKeptAsync();
    }

    /// <summary>The first silo cannot know that others existed. It creates a new map, and discards it when they join.</summary>
    [LongestFact]
    public async Task Registers_OverWhichAnEmptySiloHasFoundedAMap_ComeBack()
    {
        await FillAsync(sharesFolder: false);
        LoseMap(keepsMembership: false);
        var first = await StartAsync("silo-0", sharesFolder: false);
        await Eventually.TrueAsync(() => IsServing(first), "the empty silo serves a map of its own");

        var others = await Task.WhenAll(Members.Select(name => StartAsync(name, sharesFolder: false)));
        await Eventually.TrueAsync(() => others.All(IsServing), "the silos with registers serve");
        await AssertKeptAsync();
    }

    [LongestFact]
    public async Task Registers_OfTwoMaps_AreBothRefused_UntilOnesAreGivenUp()
    {
        await FillAsync(sharesFolder: false);
        LoseMap(keepsMembership: false);
        var first = await StartAsync("silo-0", sharesFolder: false);
        var client = await ClientAsync("00:00:10");
        await Eventually.TrueAsync(() => IsServing(first), "the empty silo serves a map of its own");
        await (await ClientAsync("00:01:00")).Registers.Get<int>("kept/1").WriteAsync(-1, cancellationToken: Token);

        var others = await Task.WhenAll(Members.Select(name => StartAsync(name, sharesFolder: false)));
        IHost[] all = [first, .. others];
        await Eventually.TrueAsync(
            async () => (await Task.WhenAll(all.Select(HealthAsync))).All(health => health.Status == HealthStatus.Unhealthy),
            "all silos report that they cannot serve");
        var refused = await Task.WhenAll(
            Assert.ThrowsAsync<QuorumUnreachableException>(
                async () => await client.Registers.Get<int>("kept/2").ReadAsync(cancellationToken: Token)),
            Assert.ThrowsAsync<QuorumUnreachableException>(
                async () => await client.Registers.Get<int>("kept/2").ReadAsync(ConsistencyLevel.Eventual, Token)));
        Assert.Contains("Decide whose registers to discard", refused[0].Message, StringComparison.Ordinal);

        await Cluster.StopAsync(first);
        Directory.Delete(_folder.File("disk-of-silo-0"), recursive: true);
        await StartAsync("silo-0", sharesFolder: false);
        await AssertKeptAsync();
        await Eventually.TrueAsync(
            async () => (await Task.WhenAll(others.Select(HealthAsync))).All(health => health.Status == HealthStatus.Healthy),
            "the silos are healthy again");
    }

    private static bool IsServing(IHost silo) =>
        silo.Services.GetRequiredService<RegisterConfigurations>() is { Serving.IsCompleted: true, Latest: { } map }
            && map.Shards.All(shard => shard.IsActive);

    private static RegisterProblem? ProblemOf(IHost silo) => silo.Services.GetRequiredService<RegisterConfigurations>().Problem;

    private static async Task<HealthReportEntry> HealthAsync(IHost silo) =>
        (await silo.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(check => check.Name == "registers", Token))
            .Entries["registers"];

    private async Task FillAsync(bool sharesFolder)
    {
        var silos = await Task.WhenAll(Members.Select(name => StartAsync(name, sharesFolder)));
        await Eventually.TrueAsync(
            () => silos.All(silo => silo.Services.GetRequiredService<RegisterConfigurations>().Latest is { } map
                && map.Shards.All(shard => shard is { IsActive: true, Members.Count: 3 })),
            "all three silos hold all registers");
        var client = await ClientAsync("00:01:00");
        await client.Registers.WriteManyAsync(
            Enumerable.Range(0, Count).ToDictionary(number => $"kept/{number}"), cancellationToken: Token);
        await client.Registers.Counter("kept").AddAsync(7, Token);
        await Task.WhenAll(silos.Select(Cluster.StopAsync));
    }

    /// <summary>Another cluster's database has neither the map nor the silos' rows in membership.</summary>
    private void LoseMap(bool keepsMembership)
    {
        if (!keepsMembership)
        {
            _clusters.Add(new EmbeddedCluster());
            return;
        }

        using var database = new SqliteConnection($"Data Source={Cluster.Database}");
        database.Open();
        using var command = database.CreateCommand();
        command.CommandText = "DELETE FROM OrleansStorage";
        Assert.NotEqual(0, command.ExecuteNonQuery());
    }

    private async Task AssertKeptAsync()
    {
        var client = await ClientAsync("00:01:00");
        var read = await client.Registers.ReadManyAsync<int>(
            [.. Enumerable.Range(0, Count).Select(number => $"kept/{number}")], cancellationToken: Token);
        Assert.All(
            Enumerable.Range(0, Count),
            number => Assert.Equal((true, number), (read[$"kept/{number}"].Exists, read[$"kept/{number}"].Value)));
        await Eventually.TrueAsync(async () => await client.Registers.Counter("kept").ReadAsync(Token) == 7, "the counter is kept");
    }

    private Task<IHost> StartAsync(string name, bool sharesFolder) => Cluster.StartSiloAsync(
        name,
        settings: new Dictionary<string, string?>
        {
            ["Cluster:Registers:Folder"] = _folder.File(sharesFolder ? "registers" : $"disk-of-{name}"),
        });

    private Task<ClusterClient> ClientAsync(string timeout) =>
        Cluster.StartClientAsync(settings: new Dictionary<string, string?> { ["Cluster:Registers:Timeout"] = timeout });
}
