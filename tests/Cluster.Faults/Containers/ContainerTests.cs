using Cluster.Sql;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Faults.Containers;

/// <summary>
/// Runs the Dockerfile's images as compose.yaml does. Without access to an image registry, build the base images with deploy/base-images
/// and set the variables that it prints.
/// </summary>
public sealed class ContainerTests
{
    private const string Password = "only-for-this-test";
    private static readonly HttpClient Http = new() { Timeout = TimeSpan.FromSeconds(5) };

    [Fact]
    public async Task SilosInContainers_KilledUpdatedAndScaled_LoseNoAcknowledgedWrite()
    {
        FullSize.SkipUnlessWanted("Building the images and running eight containers takes minutes.");
        var whyNot = await Podman.WhyNotAsync();
        Assert.SkipWhen(whyNot is not null, whyNot ?? "");
        await using var podman = await Podman.StartAsync();
        var first = await Podman.BuildAsync(Repository.Root, "--target=silo", "--label=release=1");
        var second = await Podman.BuildAsync(Repository.Root, "--target=silo", "--label=release=2");
        var command = await Podman.BuildAsync(Repository.Root, "--target=command");
        Assert.NotEqual(first, second);

        using var tls = new TemporaryFolder();
        var issuer = podman.Volume("issuer");
        await Podman.RunToEndAsync(command, ["--volume", $"{issuer}:/data"], "certificates", "/data", "--name", "silo", "--name", "client");
        foreach (var file in new[] { "issuer.pem", "client.pem" })
        {
            await File.WriteAllTextAsync(
                tls.File(file),
                await Podman.RunToEndAsync(command, ["--volume", $"{issuer}:/data", "--entrypoint", "cat"], $"/data/{file}"),
                TestContext.Current.CancellationToken);
        }

        await podman.StartAsync(
            "redis", Image("REDIS_IMAGE") ?? "redis:7", [], [], "redis-server", "--requirepass", Password, "--appendonly", "yes",
            "--protected-mode", "no");
        await podman.StartAsync(
            "postgres",
            Image("POSTGRES_IMAGE") ?? "postgres:17",
            [new("POSTGRES_USER", "cluster"), new("POSTGRES_DB", "cluster"), new("POSTGRES_PASSWORD", Password)],
            []);
        Dictionary<string, string?> client = new()
        {
            ["Orleans:ClusterId"] = "containers",
            ["Orleans:ServiceId"] = "containers",
            ["Orleans:Clustering:ProviderType"] = "Redis",
            ["Orleans:Clustering:ServiceKey"] = "redis",
            ["ConnectionStrings:redis"] = $"{await podman.AddressAsync("redis")}:6379,password={Password}",
            ["Cluster:Tls:CertificateFile"] = tls.File("client.pem"),
            ["Cluster:Tls:TrustedIssuers"] = tls.File("issuer.pem"),
        };
        Dictionary<string, string?> silo = new(client)
        {
            ["Orleans:Reminders:ProviderType"] = "Redis",
            ["Orleans:Reminders:ServiceKey"] = "redis",
            ["Orleans:GrainStorage:Default:ProviderType"] = "PostgresDatabase",
            ["Orleans:GrainStorage:Default:ServiceKey"] = "grains",
            ["ConnectionStrings:grains"] =
                $"Host={await podman.AddressAsync("postgres")};Username=cluster;Password={Password};Database=cluster",
            ["Cluster:Tls:CertificateFile"] = "/tls/silo/silo.pem",
            ["Cluster:Tls:TrustedIssuers"] = "/tls/silo/issuer.pem",
        };

        await using var health = new ContainerHealth(client);
        await StartSilosAsync(first, 1, 2, 3);
        using var host = await ConnectAsync(client);
        var cluster = host.Services.GetRequiredService<ClusterClient>();
        await using var load = new ContainerLoad(cluster);
        await WorkAsync("three silos");

        // DuckDB's memory limit does not count these values. The worker must exit before the kernel kills it along with the silo.
        load.Step = "greedy query";
        var greedy = SqlQuery.FromText("SELECT max(length(repeat('x', 900000000 + range) || 'y')) FROM range(4)");
        var stopped = await Assert.ThrowsAsync<SqlFailedException>(
            () => cluster.Sql.QueryAsync(greedy, TestContext.Current.CancellationToken));
        Assert.Contains("the silo's container was running out of memory", stopped.Message, StringComparison.Ordinal);
        Assert.Equal([42], await cluster.Sql.QueryAsync<int>($"SELECT 42", TestContext.Current.CancellationToken));
        Assert.DoesNotContain("gssapi", await podman.LogAsync("silo-1"), StringComparison.Ordinal);

        await StartSilosAsync(first, 4, 5);
        await WorkAsync("five silos");

        load.Step = "kill";
        await podman.KillAsync("silo-2");
        await WorkAsync("a killed silo");
        load.Step = "restart";
        await podman.RestartAsync("silo-2");
        await SettleAsync(1, 2, 3, 4, 5);

        foreach (var (leaving, others) in new[] { (5, new[] { 1, 2, 3, 4 }), (4, [1, 2, 3]) })
        {
            load.Step = $"stop {leaving}";
            Assert.Equal("0", await podman.StopAsync($"silo-{leaving}"));
            await SettleAsync(others);
        }

        foreach (var number in new[] { 1, 2, 3 })
        {
            load.Step = $"replace {number}";
            Assert.Equal("0", await podman.StopAsync($"silo-{number}"));
            await StartSilosAsync(second, number);
            await SettleAsync(1, 2, 3);
        }

        await WorkAsync("three silos of the new image");
        await load.StopAsync();

        // Nothing restarts a container, so this fails if a silo has exited on its own.
        await SettleAsync(1, 2, 3);
        Assert.Equal(
            ["silo-1", "silo-2", "silo-3"],
            (await cluster.Silos.ListAsync(cancellationToken: TestContext.Current.CancellationToken)).Select(member => member.Name));
        TestContext.Current.TestOutputHelper?.WriteLine(
            $"{load.Locks} locks, {load.Added} additions, {load.Unknown} of unknown outcome; longest: {string.Join(", ", load.Longest)}");
        Assert.Empty(load.Errors);
        Assert.InRange(await load.TotalAsync(), load.Added, load.Added + load.Unknown);
        await host.StopAsync(TestContext.Current.CancellationToken);

        async Task StartSilosAsync(string image, params int[] numbers)
        {
            foreach (var number in numbers)
            {
                var name = $"silo-{number}";
                await podman.StartAsync(
                    name,
                    image,
                    silo,
                    [
                        "--read-only", "--memory", "1g", "--volume", $"{podman.Volume(name)}:/data", "--volume", $"{issuer}:/tls/silo:ro",
                        "--volume", "/tmp",
                    ]);
            }

            await SettleAsync(numbers);
        }

        // A rolling update waits for the same condition before it replaces the next silo.
        async Task SettleAsync(params int[] numbers)
        {
            foreach (var name in numbers.Select(number => $"silo-{number}"))
            {
                var url = $"http://{await podman.AddressAsync(name)}:8080/settled";
                health.Watch(name, new Uri(url));
                var said = "";
                await Eventually.TrueAsync(
                    async () =>
                    {
                        try
                        {
                            using var answer = await Http.GetAsync(url);
                            said = await answer.Content.ReadAsStringAsync();
                            return answer.IsSuccessStatusCode;
                        }
                        catch (Exception e) when (e is HttpRequestException or TaskCanceledException)
                        {
                            return false;
                        }
                    },
                    () => $"{name} has settled; it answered {said}");
                Assert.True(await podman.IsHealthyAsync(name), $"The health check of {name} fails.");
            }
        }

        async Task WorkAsync(string with)
        {
            var (locks, added) = (load.Locks, load.Added);
            await Eventually.TrueAsync(() => load.Locks >= locks + 200 && load.Added >= added + 200, $"the client works on with {with}");
        }
    }

    private static string? Image(string name) => Environment.GetEnvironmentVariable(name);

    private static async Task<IHost> ConnectAsync(Dictionary<string, string?> settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Configuration.AddInMemoryCollection(settings);
        builder.Logging.SetMinimumLevel(LogLevel.None);
        builder.Services.AddCluster(builder.Configuration);
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }
}
