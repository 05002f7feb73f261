using System.Diagnostics;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;

namespace Cluster.AppHostTests;

public sealed class ShutdownTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cluster-shutdown-").FullName;

    [LongestFact]
    public async Task Shutdown_AfterAReplicaWasKilled_StopsTheOtherReplicaBeforeTheSilo()
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        limit.CancelAfter(TimeSpan.FromMinutes(8));

        // Aspire probes for a container engine at startup. The test needs none, and must not use the machine's.
        Environment.SetEnvironmentVariable("DOCKER_HOST", $"unix://{_folder}/none.sock");
        var ports = TestKit.FreePorts.ForAppHost().Select(one => $"--{one.Key}={one.Value}".Replace("__", ":", StringComparison.Ordinal));
        var builder = DistributedApplication.CreateBuilder(new DistributedApplicationOptions
        {
            Args = [$"--Cluster:DataFolder={_folder}", .. ports],
            AssemblyName = "AppHost",
            DisableDashboard = true,
        });
        var cluster = builder.AddCluster("cluster").WithSilos<Projects.Cluster_Node>(1, healthPath: "/health");
#pragma warning disable CS0618 // AddDotnetProject would build the project while other tests run it.
        builder.AddProject<Projects.Cluster_Dashboard>("api", project => project.ExcludeLaunchProfile = true)
            .WithHttpEndpoint().WithReplicas(2).WithReference(cluster).WaitFor(cluster);
#pragma warning restore CS0618
        await using var application = builder.Build();
        await application.StartAsync(limit.Token);
        await using var changes = application.ResourceNotifications.WatchAsync(limit.Token).GetAsyncEnumerator(limit.Token);
        var replicas = new Dictionary<string, int>();
        await FollowUntilAsync(() => replicas.Count == 2);
        using var victim = Process.GetProcessById(replicas.Values.First());
        victim.Kill(entireProcessTree: true);
        await FollowUntilAsync(() => replicas.Count == 1);

        var stopping = application.StopAsync(limit.Token);
        await FollowUntilAsync(() => changes.Current is { Resource.Name: "silo-1", Snapshot.State.Text: not "Running" });
        await stopping;

        Assert.Empty(replicas);

        // Keeps the process IDs of the replicas that have not exited.
        async Task FollowUntilAsync(Func<bool> isDone)
        {
            do
            {
                Assert.True(await changes.MoveNextAsync());
                var now = changes.Current;
                var process = now.Snapshot.Properties.FirstOrDefault(property => property.Name == "executable.pid")?.Value as int?;
                if (KnownResourceStates.TerminalStates.Contains(now.Snapshot.State?.Text))
                    replicas.Remove(now.ResourceId);
                else if (now.Resource.Name == "api" && process > 0)
                    replicas[now.ResourceId] = process.Value;
            }
            while (!isDone());
        }
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
