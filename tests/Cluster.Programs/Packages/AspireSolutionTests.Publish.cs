using System.Net;
using System.Text.RegularExpressions;

namespace Cluster.Programs.Packages;

public sealed partial class AspireSolutionTests
{
    private const string Accounts = """

        public interface IAccount : IGrainWithStringKey
        {
            Task<long> AddAsync(long amount);
        }

        [Orleans.Concurrency.Reentrant]
        public sealed class Account(
            [Cluster.Transactions.TransactionalState("balance")] Cluster.Transactions.ITransactionalState<long> balance) : Grain, IAccount
        {
            public async Task<long> AddAsync(long amount) => await balance.UpdateAsync(now => now + amount);
        }
        """;

    private const string DeployedApi = """
        using Cluster;
        using Cluster.Data;

        var builder = WebApplication.CreateBuilder(args);
        builder.AddClusterClient("cluster");
        var app = builder.Build();
        app.UseDeveloperExceptionPage();
        app.MapHealthChecks("/health");
        var (cluster, grains) = (app.Services.GetRequiredService<ClusterClient>(), app.Services.GetRequiredService<IGrainFactory>());
        app.MapGet("/fill", async () =>
        {
            await cluster.Registers.Get<string>("greeting").WriteAsync("hello");
            await cluster.Sql.ExecuteAsync($"CREATE TABLE sales AS FROM range(1000) t(n)");
            await cluster.Sql.ExecuteAsync($"COPY sales TO 'store://main/sales.csv'");
        });
        app.MapGet("/pay", () => cluster.Transactions.RunAsync(_ => grains.GetGrain<Shop.IAccount>("ada").AddAsync(10)));
        app.MapGet("/lock", async () => (await cluster.Locks.Lock("orders").AcquireAsync(TimeSpan.FromSeconds(5))).FencingToken);
        app.MapGet("/check", async () => string.Join(
            ' ',
            (await cluster.Registers.Get<string>("greeting").ReadAsync()).Value,
            (await cluster.Sql.QueryAsync<long>($"SELECT sum(n)::BIGINT FROM sales")).Single(),
            await cluster.Data.ReadText("store://main/sales.csv").Where(line => line.EndsWith('7')).CountAsync(),
            await grains.GetGrain<Shop.ICounter>("visits").NextAsync()));
        app.MapGet("/escape", () => cluster.Sql.QueryAsync<string>($"SELECT content FROM read_text('/etc/os-release')"));
        app.Run();
        """;

    private const string OwnSiloAndServers = """
        var cluster = builder.AddCluster("cluster").WithSilos<Projects.Silo>(3).WithDashboard()
            .WithRedis(builder.AddRedis("cache")).WithPostgres(builder.AddPostgres("pg").AddDatabase("db"));
        builder.AddProject<Projects.Api>("api").WithReference(cluster).WaitFor(cluster);
        """;

    [LongestFact]
    public Task LinesOfTheGuide_PublishedToContainers_KeepEverythingThroughReplacementAndScaling() => DeployAsync(hasOwnSilo: false);

    [LongestFact]
    public Task OwnSiloAndServers_PublishedToContainers_KeepEverythingThroughReplacement() => DeployAsync(hasOwnSilo: true);

    private async Task DeployAsync(bool hasOwnSilo)
    {
        FullSize.SkipUnlessWanted("Building the images and running ten containers takes minutes.");
        var whyNot = await Podman.WhyNotAsync();
        Assert.SkipWhen(whyNot is not null, whyNot ?? "");
        var guide = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "docs", "operations", "publishing.md"), Cancelled);
        await File.WriteAllTextAsync(_folder.File("Grains/Program.cs"), Grains + Accounts, Cancelled);
        await File.WriteAllTextAsync(_folder.File("Api/Program.cs"), DeployedApi, Cancelled);
        if (hasOwnSilo)
        {
            await _packages.PackAsync([.. PackedLibraries.Silo, "Cluster.Query", "Cluster.Stores.S3"]);
            await _packages.WriteAsync(
                "Silo", Silo.Replace("AddCluster()", "AddCluster().AddS3Stores()"),
                ["Cluster.Silo", "Cluster.Silo.Sql", "Cluster.Stores.S3"], references: ["Grains"]);
        }

        await using var podman = await Podman.StartAsync();
        var deployment = new ManifestDeployment(podman, _folder.File("out"));
        var checks = 0;

        await PublishAsync(3);
        await StartAllAsync();
        Assert.Equal((HttpStatusCode.OK, ""), await GetAsync("api", "fill"));
        await CheckAsync(3);
        Assert.Contains("Cluster:Files:Folders", (await GetAsync("api", "escape")).Text, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.Unauthorized, (await GetAsync("dashboard", "api/silos")).Status);
        Assert.Contains("silo-3", (await GetAsync("dashboard", "api/silos", DashboardToken())).Text);
        Assert.DoesNotContain("Mount a named volume", (await GetAsync("silo-1", "health")).Text);

        await KillAsync(deployment.Programs);
        await StartAllAsync();
        await CheckAsync(3);
        if (hasOwnSilo)
            return;

        await PublishAsync(5);
        await deployment.StartAsync(["silo-4", "silo-5"]);
        await CheckAsync(5);
        foreach (var last in (int[])[5, 4])
        {
            Assert.Equal("0", await podman.StopAsync($"silo-{last}"));
            await CheckAsync(last - 1);
        }

        // A deployment that ignores the volumes.
        string[] silos = ["silo-1", "silo-2", "silo-3"];
        await KillAsync([.. silos, "api"]);
        await deployment.StartAsync(silos, withVolumes: false);
        foreach (var silo in silos)
            await AwaitAsync(silo, "health", answer => answer.Text.Contains("Mount a named volume", StringComparison.Ordinal));
        Assert.Contains("Mount a named volume", await podman.LogAsync("silo-1"));
        await deployment.StartAsync(["api"]);
        await AwaitAsync("api", "health", answer => answer.Status == HttpStatusCode.OK);
        Assert.Contains("no quorum", (await GetAsync("api", "pay")).Text.Split('\n')[0]);
        Assert.Contains("no quorum", (await GetAsync("api", "lock")).Text.Split('\n')[0]);

        string DashboardToken() => deployment.Resolve("{cluster-token.value}");

        async Task PublishAsync(int count)
        {
            var lines = CSharp().Match(guide).Groups[1].Value.Replace("MyGrains", "Grains").Replace("WithSilos(3)", $"WithSilos({count})");
            await WriteAppHostAsync(hasOwnSilo ? OwnSiloAndServers : lines, "Api", hasOwnSilo ? "Silo" : "Grains");
            var command = guide.Split('\n').First(line => line.StartsWith("dotnet run ", StringComparison.Ordinal));
            await PackedLibraries.DotnetAsync(_folder.Path, [new("ASPIRE_VERSION_CHECK_DISABLED", "true")], command.Split(' ')[1..]);
            deployment.Load();
        }

        async Task StartAllAsync()
        {
            await deployment.StartAsync(deployment.Programs.Except(["api"]));
            await SettleAsync(3);
            await deployment.StartAsync(["api"]);
            await AwaitAsync("api", "health", answer => answer.Status == HttpStatusCode.OK);
        }

        async Task KillAsync(IEnumerable<string> names)
        {
            await Task.WhenAll(names.Select(podman.KillAsync));
            foreach (var name in names)
                await podman.StopAsync(name);
        }

        async Task SettleAsync(int count)
        {
            // The user's silo serves no HTTP.
            if (hasOwnSilo)
                await AwaitAsync("dashboard", "api/silos", answer => Regex.Count(answer.Text, "\"Active\"") == count, DashboardToken());
            for (var number = hasOwnSilo ? 0 : count; number > 0; number--)
                await AwaitAsync($"silo-{number}", "settled", answer => answer.Status == HttpStatusCode.OK);
        }

        async Task CheckAsync(int count)
        {
            await SettleAsync(count);
            Assert.Equal($"hello 499500 100 {++checks}", (await GetAsync("api", "check")).Text);
            Assert.Equal($"{checks * 10}", (await GetAsync("api", "pay")).Text);
        }

        async Task AwaitAsync(string name, string path, Func<(HttpStatusCode? Status, string Text), bool> isRight, string? token = null)
        {
            for (var second = 0; await GetAsync(name, path, token) is var answer && !isRight(answer); second++)
            {
                if (second == 180)
                    Assert.Fail($"{name}/{path} answers {answer}.\n{await podman.LogAsync(name)}");
                await Task.Delay(TimeSpan.FromSeconds(1), Cancelled);
            }
        }

        async Task<(HttpStatusCode? Status, string Text)> GetAsync(string name, string path, string? token = null)
        {
            var address = await podman.AddressAsync(name);
            if (address.Length == 0)
                Assert.Fail($"{name} has exited.\n{await podman.LogAsync(name)}");
            using var request = new HttpRequestMessage(HttpMethod.Get, $"http://{address}:8080/{path}");
            request.Headers.Authorization = token is null ? null : new("Bearer", token);
            try
            {
                using var answer = await _http.SendAsync(request, Cancelled);
                var text = await answer.Content.ReadAsStringAsync(Cancelled);
                TestContext.Current.TestOutputHelper!.WriteLine($"{name}/{path}: {answer.StatusCode} {text.Split('\n')[0]}");
                return (answer.StatusCode, text);
            }
            catch (HttpRequestException e)
            {
                return (null, e.Message);
            }
        }
    }
}
