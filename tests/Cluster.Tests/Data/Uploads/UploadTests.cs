using System.Net;
using System.Reflection;
using Cluster.Data;
using Cluster.Data.Uploads;
using Cluster.Silo.Data.Hosting;
using Cluster.Silo.Data.Uploads;
using Cluster.Streams;
using Cluster.Tests.Backup;
using Cluster.Tests.Hosting;
using Cluster.Tests.Security;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Orleans.Configuration;

namespace Cluster.Tests.Data.Uploads;

public sealed class UploadTests : IDisposable
{
    private const string Folder = "Cluster:Data:JobAssemblies";
    private const string Allow = "Cluster:Data:AllowUploads";
    private readonly TemporaryFolder _folder = new();

    public UploadTests()
    {
        File.WriteAllText(Items, "tea\n");
        File.WriteAllText(Orders, "");
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private static string OwnJob =>
        typeof(UploadTests).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(data => data.Key == "OwnJob").Value!;

    private string Items => _folder.File("items.txt");

    private string Orders => _folder.File("orders.log");

    private string Priced => _folder.File("priced.txt");

    public void Dispose() => _folder.Dispose();

    [LongestFact]
    public async Task Program_ThatIsRebuilt_RunsItsEdit_AndItsStreamKeepsItsBuildUntilItIsStartedAgain()
    {
        await using var cluster = await RestartingCluster.StartAsync(2);
        using var shop = new ShopProgram();
        shop.Build("old", 1);
        Assert.Equal("old tea 1", await shop.RunAsync(cluster.Embedded, Items, Orders, Priced));
        await OrderAsync("jam", "old jam 1");

        shop.Build("old", 2);
        Assert.Equal("old tea 2", await shop.RunAsync(cluster.Embedded, Items));
        await SweepInTwoDaysAsync(cluster.Silos["silo-1"]);
        await cluster.StartAsync(await cluster.StopAsync());
        await OrderAsync("egg", "old jam 1", "old egg 1");

        // Only the library differs from the stream's build, and its upload was deleted.
        Assert.Equal("old tea 2", await shop.RunAsync(cluster.Embedded, Items, Orders, Priced));
        await OrderAsync("ham", "old jam 1", "old egg 1", "old ham 2");

        shop.Build("new", 2);
        Assert.Equal("new tea 2", await shop.RunAsync(cluster.Embedded, Items, Orders, Priced));
        await OrderAsync("oil", "old jam 1", "old egg 1", "old ham 2", "new oil 2");
    }

    [LongestFact]
    public async Task Stream_RestoredIntoAnEmptyCluster_HasItsBuild()
    {
        var backup = _folder.File("backup");
        await using (var first = await RestartingCluster.StartAsync(1))
        {
            using var shop = new ShopProgram();
            shop.Build("old", 1);
            await shop.RunAsync(first.Embedded, Items, Orders, Priced);
            await first.Client.Backups.CreateAsync(backup, cancellationToken: Token);
        }

        await using var second = await RestartingCluster.StartAsync(1);
        await second.RestoreAsync(backup, replace: false);

        await OrderAsync("jam", "old jam 1");
    }

    [Fact]
    public async Task Mapper_ThatWasUploaded_Runs_AndAgainFromItsOptions_UntilItIsSwept()
    {
        await using var cluster = new EmbeddedCluster();
        var silo = await cluster.StartSiloAsync("one");
        var data = (await cluster.StartClientAsync()).Data;
        var build = await data.UploadAsync(OwnJob, Token);
        Assert.Equal(build, await data.UploadAsync(OwnJob, Token));

        var job = await data.StartAsync(LongestLines(build), Token);
        Assert.Equal([new("t", 3)], (await job.WaitAsync(Token)).Top);
        var again = await data.StartAsync(await job.GetOptionsAsync(Token), Token);
        Assert.Equal([new("t", 3)], (await again.WaitAsync(Token)).Top);

        var jobs = silo.Services.GetServices<IBuildUsers>().OfType<JobBuilds>().Single();
        await Eventually.TrueAsync(async () => await jobs.ListAssembliesAsync(Token) is [], "the index has the jobs' ends");
        await SweepInTwoDaysAsync(silo);
        var late = await data.StartAsync(LongestLines(build), Token);
        Assert.Contains("is not stored", (await Assert.ThrowsAsync<JobFailedException>(() => late.WaitAsync(Token))).Message);
        Assert.Contains("cannot be read", (await Assert.ThrowsAnyAsync<ClusterException>(() => data.UploadAsync(Items, Token))).Message);

        // The upload has only the program's projects, and packages that the silos lack or have in another version.
        var tests = await data.UploadAsync(typeof(UploadTests).Assembly.Location, Token);
        List<string> files = [];
        await silo.Services.GetRequiredService<BuildStore>().ReadAsync(tests, file =>
        {
            files.Add(file.Name);
            return true;
        });
        Assert.Contains("Trips", files);
        Assert.DoesNotContain(files, file => file is "Cluster" or "Cluster.Silo" or "CsCheck" or "Microsoft.CodeAnalysis");
        PackageAssembly[] packages = [new("Dapper", new(2, 0)), new("CsCheck", new(0, 1)), new("System.Text.Json", new(99, 0))];
        Assert.Equal(["Dapper", "CsCheck"], silo.Services.GetRequiredService<SiloUploads>().Answer(packages).Lacking);
    }

    [Theory]
    [InlineData(null, "127.0.0.1", null, null, null)]
    [InlineData(null, "192.0.2.1", null, null, "it listens beyond loopback")]
    [InlineData(null, "127.0.0.1", "0.0.0.0:1", null, "it listens beyond loopback")]
    [InlineData(null, "127.0.0.1", null, "[::]:1", "it listens beyond loopback")]
    [InlineData(true, "192.0.2.1", null, null, null)]
    [InlineData(false, "127.0.0.1", null, null, "AllowUploads is false")]
    public void Uploads_AreAllowedOnLoopbackOrBySetting(bool? allowed, string address, string? silo, string? gateway, string? cause)
    {
        var refusal = SiloUploads.RefusalOf("one", allowed, new EndpointOptions
        {
            AdvertisedIPAddress = IPAddress.Parse(address),
            SiloListeningEndpoint = silo is null ? null : IPEndPoint.Parse(silo),
            GatewayListeningEndpoint = gateway is null ? null : IPEndPoint.Parse(gateway),
        });

        Assert.Equal(cause is null, refusal is null);
        Assert.Contains(cause ?? "", refusal ?? "");
    }

    [LongestFact]
    public async Task Cluster_WithOneSiloThatTakesNoUploads_SaysSo_AndThatSiloRunsNone()
    {
        await using var cluster = new EmbeddedCluster();
        var one = await cluster.StartSiloAsync("one");
        var client = await cluster.StartClientAsync();
        var build = await client.Data.UploadAsync(OwnJob, Token);
        var two = await cluster.StartSiloAsync("two", settings: new() { [Allow] = "false" });
        await KnowEachOtherAsync(one, two);

        var refusal = $"The silo two runs no uploaded code, because {Allow} is false. To let clients run code";
        Assert.Contains(refusal, (await Assert.ThrowsAsync<JobFailedException>(() => ShoutAsync(client))).Message);
        Assert.Contains(refusal, (await Assert.ThrowsAsync<ArgumentException>(() => StartStreamAsync(client))).Message);
        var uploads = two.Services.GetRequiredService<SiloUploads>();
        Assert.Contains(refusal, (await Assert.ThrowsAsync<JobCodeException>(() => uploads.FetchAsync(build))).Message);
    }

    [LongFact]
    public async Task Upload_UnderAccessRules_IsForDevelopers()
    {
        using var certificates = new TestCertificates();
        await using var cluster = new EmbeddedCluster();
        await cluster.StartSiloAsync("one", settings: new(certificates.Issue("silo"))
        {
            ["Cluster:Access:ada"] = "developer",
            ["Cluster:Access:billing"] = "operator, jobs, streams",
        });
        var ada = await cluster.StartClientAsync(settings: certificates.Issue("ada"));
        var billing = await cluster.StartClientAsync(settings: certificates.Issue("billing"));

        Assert.Equal(["TEA"], await ShoutAsync(ada));

        const string Refusal = "The program 'billing' may not upload code. This requires the role developer,";
        Assert.Contains(Refusal, (await Assert.ThrowsAsync<JobFailedException>(() => ShoutAsync(billing))).Message);
        var grain = billing.Grains.GetGrain<IUploadGrain>(0);
        await Assert.ThrowsAsync<AccessDeniedException>(() => grain.BeginAsync([], 1024, Token));
        await Assert.ThrowsAsync<AccessDeniedException>(() => grain.WriteAsync("", 0, [], Token));
        await Assert.ThrowsAsync<AccessDeniedException>(() => grain.VerifyAsync("", Token));
    }

    private static Task KnowEachOtherAsync(params IHost[] silos) => Eventually.TrueAsync(
        () => silos.All(silo => silo.Services.GetRequiredService<IClusterManifestProvider>().Current.Silos.Count == silos.Length),
        "the silos know each other's grains");

    private static async Task SweepInTwoDaysAsync(IHost silo)
    {
        var time = new FakeTimeProvider(TimeProvider.System.GetUtcNow() + (BuildStore.Grace * 2));
        using var sweeper = new BuildSweeper(
            new BuildStore(silo.Services, time), silo.Services.GetServices<IBuildUsers>(), time, NullLogger<BuildSweeper>.Instance);
        await sweeper.SweepAsync(Token);
    }

    private MapReduceOptions LongestLines(string assembly) =>
        new() { Paths = [Items], Mapper = "OwnJob.LongestLineMapper", Reducer = "OwnJob.GreatestReducer", Assembly = assembly };

    private Task<IReadOnlyList<string>> ShoutAsync(ClusterClient client) =>
        client.Data.ReadText(Items).Select(item => item.ToUpperInvariant()).ToListAsync(Token);

    private Task<StreamJob> StartStreamAsync(ClusterClient client) =>
        client.Streams.From(new TextFiles(Items)).Select(item => item.ToUpperInvariant()).To(new TextFileOutput(Priced))
            .StartAsync("s", Token);

    private async Task OrderAsync(string item, params string[] priced)
    {
        await File.AppendAllTextAsync(Orders, $"{item}\n", Token);
        await Eventually.TrueAsync(() => File.Exists(Priced) && File.ReadLines(Priced).Count() >= priced.Length, $"{item} is priced");
        Assert.Equal(priced, File.ReadLines(Priced));
    }
}
