using System.Text.Json.Nodes;
using Cluster.Data;
using Cluster.Silo.Data.Jobs;
using Cluster.Silo.Storage;
using Cluster.Storage;
using Cluster.Tests.Storage;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Hosting;
using Orleans.Runtime;
using Orleans.Storage;
using Orleans.TestingHost;

namespace Cluster.Tests.Data;

/// <summary>Tests the rows that jobs leave in grain storage.</summary>
public sealed class JobRowTests : IAsyncLifetime
{
    private const int Remembered = 10;

    private readonly TemporaryFolder _folder = new();
    private SqliteGrainDatabase _database = null!;
    private InProcessTestCluster _cluster = null!;
    private ClusterData _data = null!;

    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _database = new SqliteGrainDatabase("Default", $"Data Source={_folder.File("grains.db")}");
        var builder = new InProcessTestClusterBuilder(1);
        builder.ConfigureSilo((_, silo) =>
        {
            silo.AddGrainDatabase(_database);
            silo.AddClusterData(options => options.RememberedJobs = Remembered);
        });
        _cluster = builder.Build();
        await _cluster.DeployAsync(Ended);
        _data = new ClusterClient(_cluster.Client).Data;
    }

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _folder.Dispose();
    }

    [LongFact]
    public async Task Jobs_ThatAreForgotten_LeaveNoRows()
    {
        for (var i = 0; i < Remembered + 3; i++)
            await CountAsync($"job-{i}", "some words");

        await Eventually.TrueAsync(
            () => Task.FromResult(
                Owners("job").SequenceEqual(Enumerable.Range(3, Remembered).Select(i => $"job/job-{i}").Order(StringComparer.Ordinal))),
            "the rows are those of the remembered jobs");
        Assert.Empty(Owners("job-progress").Except(Owners("job")));
    }

    [LongFact]
    public async Task Job_WhoseIdFormat1TookForAnothers_IsAJobOfItsOwn()
    {
        await CountAsync("42", "one");
        await ToFormat1Async("42");

        await CountAsync("042", "one two");

        Assert.Equal(1, (await _data.Get("42").WaitAsync(cancellationToken: Ended)).Total);
        Assert.Equal(2, (await _data.Get("042").WaitAsync(cancellationToken: Ended)).Total);
    }

    [LongestFact]
    public async Task JobsOfFormat1_ThatAreForgotten_LeaveNoRows()
    {
        await CountAsync("42", "one");
        await CountAsync("nightly", "one");
        await ToFormat1Async("42");
        await ToFormat1Async("nightly");

        for (var i = 0; i < Remembered; i++)
            await CountAsync($"job-{i}", "some words");

        await Eventually.TrueAsync(() => Task.FromResult(Owners("job").Count == Remembered), "the rows are those of the remembered jobs");
        Assert.DoesNotContain("", Owners("job"));
        Assert.Empty(Owners("job-progress").Except(Owners("job")));
    }

    private async Task CountAsync(string jobId, string text)
    {
        var file = _folder.File($"{jobId}.txt");
        await File.WriteAllTextAsync(file, text, Ended);
        await (await _data.StartAsync(jobId, new WordCountOptions { Paths = [file] }, Ended)).WaitAsync(cancellationToken: Ended);
    }

    /// <summary>Rewrites the job's record in the first release's format, and makes the silo reload it.</summary>
    private async Task ToFormat1Async(string jobId)
    {
        var services = _cluster.Silos[0].ServiceProvider;
        var today = services.GetRequiredKeyedService<IGrainStorage>("Default");
        var grain = GrainId.Create("job", jobId);
        var state = new GrainState<StoredDocument>(new StoredDocument());
        await today.ReadStateAsync("job", grain, state);
        var record = JsonNode.Parse(state.State!.Json!)!.AsObject();
        Assert.True(record.Remove("Id"));
        await today.ClearStateAsync("job", grain, state);
        var earlier = await Format1Storage.StartAsync(services, _database);
        await earlier.WriteStateAsync("job", grain, new GrainState<StoredDocument>(new StoredDocument { Json = record.ToJsonString() }));
        await _cluster.Client.GetGrain<IManagementGrain>(0).ForceActivationCollection(TimeSpan.Zero);
    }

    /// <summary>Returns the owner of each row of a state, or an empty string for a row without one.</summary>
    private List<string> Owners(string stateName)
    {
        using var connection = (Microsoft.Data.Sqlite.SqliteConnection)_database.Source.OpenConnection();
        return connection.Query(
            row => row.GetString(0), "SELECT COALESCE(Owner, '') FROM OrleansStorage WHERE GrainTypeString = $1 ORDER BY Owner", stateName);
    }
}
