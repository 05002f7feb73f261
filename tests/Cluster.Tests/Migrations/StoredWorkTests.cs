using System.Formats.Tar;
using System.IO.Compression;
using System.Text.Json;
using Cluster.Data;
using Cluster.Data.Pipelines;
using Cluster.Silo.Streams.Hosting;
using Cluster.Streams;
using Cluster.Tests.Hosting;
using Cluster.Tests.Sql;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Cluster.Tests.Migrations;

/// <summary>Opens the data folder that a killed silo of 0.5.0 left. Its streams have read <see cref="StoredWork.Before"/>.</summary>
public sealed class StoredWorkTests : IAsyncLifetime
{
    private readonly EmbeddedCluster _cluster = new();
    private IHost _silo = null!;
    private ClusterClient _client = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private string Folder => Path.GetDirectoryName(_cluster.Database)!;

    private string Store => Path.Combine(Folder, "files");

    public async ValueTask InitializeAsync()
    {
        await using (var file = File.OpenRead(Path.Combine(Repository.Root, "tests", "data", "migrations", "work-0.5.0.tar.gz")))
        await using (var archive = new GZipStream(file, CompressionMode.Decompress))
            await TarFile.ExtractToDirectoryAsync(archive, Folder, overwriteFiles: false, Token);

        // An extracted file is another version of it, unless it happens to get the same inode.
        File.SetLastWriteTimeUtc(Path.Combine(Store, "in.txt"), DateTime.UnixEpoch);
        _silo = await _cluster.StartSiloAsync(
            "silo-1", settings: new() { ["Cluster:Sql:Worker"] = QueryFiles.Worker, ["Cluster:Stores:main:Url"] = Store });
        _client = await _cluster.StartClientAsync(client => client.CallTimeout = TimeSpan.FromSeconds(30));
    }

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [LongFact]
    public async Task Streams_WithTheirStoredBuild_AreRecognized_AndContinue()
    {
        foreach (var name in new[] { "sales", "shops" })
        {
            var stored = (await _client.Grains.GetGrain<IStreamGrain>(name).LocateAsync(Token))!.Plan;
            var code = await _silo.Services.GetRequiredService<StreamServices>().CodeOfAsync(stored);

            var started = ClusterStreams.PlanOf(name, [.. code.Views.Cast<Node>()], out _);

            Assert.True(stored.IsSameBuild(started with { Assembly = stored.Assembly }));
        }

        await ContinuesAsync();
    }

    [LongestFact]
    public async Task Streams_StartedByANewBuild_KeepAllTheirPieces_AndContinue()
    {
        (string Name, StreamOutputs Outputs)[] builds =
        [
            ("sales", StoredWork.Sales<StoredWork.Renumbered>(_client.Streams, "old")),
            ("shops", StoredWork.Shops<StoredWork.Renumbered>(_client.Streams, "old")),
        ];
        foreach (var (name, outputs) in builds)
        {
            var upgrade = await outputs.PlanUpgradeAsync(name, Token);

            Assert.Empty(upgrade.Added.Concat(upgrade.Dropped));
            await outputs.StartAsync(name, Token);
        }

        await ContinuesAsync();
    }

    [LongestTheory]
    [InlineData("sorted", ".csv", "Value\n'=c\n'=b\nb a\n")]
    [InlineData("counted", ".json", "\"[=b, 1]\"\n\"[=c, 1]\"\n\"[a, 1]\"\n\"[b, 1]\"\n")]
    public async Task Pipelines_FinishedOrInterrupted_AreListed_AndRunAgain(string name, string ending, string expected)
    {
        var jobs = await _client.Data.ListAsync(cancellationToken: Token);
        var finished = jobs.Single(job => job.Output == $"store://main/{name}{ending}");
        var interrupted = _client.Data.Get(jobs.Single(job => job.Output == $"store://main/{name}-later{ending}").Id);

        var failure = await Assert.ThrowsAsync<JobFailedException>(() => interrupted.WaitAsync(null, Token));
        var again = await _client.Data.StartAsync(await interrupted.GetOptionsAsync(Token), Token);
        var result = await again.WaitAsync(null, Token);

        Assert.Contains("in.txt changed", failure.Message, StringComparison.Ordinal);
        Assert.Equal(("Pipeline", JobState.Succeeded, result.Sha256), (finished.Kind, finished.State, finished.Result!.Sha256));
        Assert.Equal(result.Sha256, (await _client.Data.Get(finished.Id).WaitAsync(null, Token)).Sha256);
        Assert.Equal(expected, (await File.ReadAllTextAsync(Path.Combine(Store, $"{name}-later{ending}"), Token)).ReplaceLineEndings("\n"));
    }

    /// <summary>The expected rows are those that 0.5.0 gives.</summary>
    private async Task ContinuesAsync()
    {
        foreach (var name in new[] { "sales", "shops", "recent" })
            await _client.Streams.Get(name).PushAsync(StoredWork.After, null, Token);

        await ShowsAsync("old_sums", "Large 9; Small 14; Tiny 1");
        await ShowsAsync("old_top", "[a, 3]");
        await ShowsAsync("old_first", "1 2; 2 ; 3 5; 4 1; 5 9");
        await ShowsAsync("old_hours", "Large 0; Small 14; Tiny 1");
        await ShowsAsync("old_pairs", "1 4; 2 1");
        await ShowsAsync("old_sessions", "a 3; b 2");
        await ShowsAsync("old_numbered", "Large 2; Small 1; Small 1; Small 2; Tiny 3");
        await ShowsAsync("old_shops", "Large 2; Small 2; Tiny 1");
        await ShowsAsync("recent", "a 3; b 2; z 1");
    }

    private Task<string> ShowsAsync(string view, string expected) => Eventually.GivesAsync(
        async () => string.Join("; ", (await _client.Streams.ReadViewAsync<JsonElement>(view, Token))
            .Select(row => string.Join(' ', row.EnumerateObject().Select(column => column.Value))).Order(StringComparer.Ordinal)),
        rows => rows == expected);
}
