using Aspire.Hosting;
using Aspire.Hosting.Testing;
using Cluster.LocalHosting.Control;

namespace Cluster.AppHostTests;

/// <summary>The whole application, started once for all tests with its own data folder.</summary>
public sealed class RunningApplication : IAsyncLifetime
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(8);
    private readonly string _folder = Directory.CreateTempSubdirectory("cluster-apphost-").FullName;

    public DistributedApplication Application { get; private set; } = null!;

    public ControlClient Control { get; private set; } = null!;

    public string Folder => Path.Combine(_folder, "data");

    public async ValueTask InitializeAsync()
    {
        // Aspire probes for a container engine at startup. The tests need none, and must not use the machine's.
        Environment.SetEnvironmentVariable("DOCKER_HOST", $"unix://{_folder}/none.sock");
        var ports = TestKit.FreePorts.ForAppHost().Select(one => $"--{one.Key}={one.Value}".Replace("__", ":", StringComparison.Ordinal));
        var data = Folder;
        var builder = await DistributedApplicationTestingBuilder.CreateAsync<Projects.AppHost>(
            [$"--data={data}", "--plain=true", "--silos=3", "--Cluster:Registers:QuotaBytes=200000123", .. ports]);
        Application = await builder.BuildAsync();
        await Application.StartAsync();
        Control = new ControlClient(ControlClient.FindIn(data)!);

        // Wait for the tour, so that no test kills or scales silos while it runs.
        await UntilAsync(all => all.Single(r => r.Name == "tour").State is ResourceState.Exited or ResourceState.FailedToStart);
    }

    /// <summary>Waits until the resources meet the condition, and returns them.</summary>
    public async Task<IReadOnlyList<ResourceStatus>> UntilAsync(Func<IReadOnlyList<ResourceStatus>, bool> condition)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(MaxWait);
        IReadOnlyList<ResourceStatus> last = [];
        try
        {
            await foreach (var resources in Control.WatchAsync(limit.Token))
            {
                last = resources;
                if (condition(resources))
                    return resources;
            }
        }
        catch (OperationCanceledException) when (!TestContext.Current.CancellationToken.IsCancellationRequested)
        {
        }

        throw new TimeoutException($"The resources stayed so: {string.Join("; ", last)}");
    }

    public async ValueTask DisposeAsync()
    {
        Control?.Dispose();
        if (Application is not null)
        {
            await Application.StopAsync();
            await Application.DisposeAsync();
        }

        Directory.Delete(_folder, recursive: true);
    }
}
