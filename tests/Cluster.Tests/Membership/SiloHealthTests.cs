using Cluster.Tests.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Orleans.Runtime;

namespace Cluster.Tests.Membership;

public sealed class SiloHealthTests : IAsyncLifetime
{
    private readonly EmbeddedCluster _cluster = new();

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [LongestFact]
    public async Task Silo_ThatIsActive_IsHealthy()
    {
        var silo = await _cluster.StartSiloAsync("silo-1");

        await Eventually.TrueAsync(
            async () => (await CheckAsync(silo)).Status == HealthStatus.Healthy, "the silo is healthy, its registers included");
        var report = await CheckAsync(silo);

        Assert.Contains("silo-1", report.Entries["silo"].Description, StringComparison.Ordinal);
        Assert.Contains("SQLite", report.Entries["storage"].Description, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Silo_ThatHasNotStarted_IsNotReady()
    {
        using var silo = _cluster.BuildSilo("silo-1");

        var report = await CheckAsync(silo);

        Assert.Equal(HealthStatus.Unhealthy, report.Entries["silo"].Status);
    }

    [LongFact]
    public async Task Silo_WhoseMembershipStoreFails_ServesOnAndSaysSoUntilItIsBack()
    {
        UnreliableMembershipTable? table = null;
        var silo = await _cluster.StartSiloAsync(
            "silo-1",
            builder =>
            {
                var original = builder.Services.Last(service => service.ServiceType == typeof(IMembershipTable));
                builder.Services.AddSingleton<IMembershipTable>(provider => table = new UnreliableMembershipTable(
                    (IMembershipTable)ActivatorUtilities.CreateInstance(provider, original.ImplementationType!)));
            },
            new() { ["Cluster:Silo:MembershipStoreCheckPeriod"] = "00:00:00.5" });
        var client = await _cluster.StartClientAsync();

        table!.IsBroken = true;
        await Eventually.TrueAsync(async () => (await CheckAsync(silo)).Entries["membership-store"].Status == HealthStatus.Degraded,
            "the silo says that its store does not answer");
        var report = await CheckAsync(silo);
        Assert.Contains("The store is broken.", report.Entries["membership-store"].Description, StringComparison.Ordinal);
        Assert.Equal(HealthStatus.Healthy, report.Entries["silo"].Status);
        await Eventually.GivesAsync(
            () => client.Silos.ListAsync(cancellationToken: TestContext.Current.CancellationToken),
            silos => silos is [{ Name: "silo-1", StorageProblem: "The membership store does not answer: The store is broken." }]);

        table.IsBroken = false;
        await Eventually.TrueAsync(
            async () => (await CheckAsync(silo)).Status == HealthStatus.Healthy, "the silo says that its store answers again");
    }

    [LongFact]
    public async Task Silo_WhoseRowTheStoreHasLost_IsUnhealthyAndEnds()
    {
        var ended = new EndedSilo();
        var silo = await _cluster.StartSiloAsync(
            "silo-1",
            builder => builder.Services.AddSingleton<IFatalErrorHandler>(ended),
            new() { ["Cluster:Silo:MembershipStoreCheckPeriod"] = "00:00:00.5" });
        var table = silo.Services.GetRequiredService<IMembershipTable>();

        await table.DeleteMembershipTableEntriesAsync(_cluster.ClientSettings["Orleans:ClusterId"]!, TestContext.Current.CancellationToken);

        // Reinitialize the table, as a joining silo would. Otherwise this silo could not record that it is stopping.
        await table.InitializeMembershipTableAsync(true, TestContext.Current.CancellationToken);

        Assert.StartsWith(
            "The membership store has no row for this silo",
            await ended.Reason.Task.WaitAsync(TimeSpan.FromMinutes(3), TestContext.Current.CancellationToken),
            StringComparison.Ordinal);
        var report = await CheckAsync(silo);
        Assert.Equal(HealthStatus.Unhealthy, report.Entries["membership-store"].Status);
        Assert.Contains("has no row for this silo", report.Entries["membership-store"].Description, StringComparison.Ordinal);
    }

    [LongestFact]
    public async Task Silo_WithNoGrainStorage_RefusesToStartAndSaysWhatToSet()
    {
        var ports = FreePorts.Take(2);
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.UseOrleans(silo => silo.UseLocalhostClustering(ports[0], ports[1]).AddCluster());
        using var host = builder.Build();

        var failure = await Assert.ThrowsAsync<OrleansConfigurationException>(() => host.StartAsync(TestContext.Current.CancellationToken));

        Assert.Contains("Orleans:GrainStorage:Default:ProviderType", failure.Message, StringComparison.Ordinal);
    }

    [LongTheory]
    [InlineData("ProbeTimeout", "00:00:00.1", "00:00:00.2")]
    [InlineData("MissedProbes", "0", "1 and 10")]
    [InlineData("CallTimeout", "02:00:00", "01:00:00")]
    public async Task Silo_WithAnOptionOutOfRange_RefusesToStartWithTheKeyAndTheRange(string name, string value, string bound)
    {
        var failure = await Assert.ThrowsAnyAsync<Exception>(
            () => _cluster.StartSiloAsync("silo-1", settings: new() { [$"Cluster:Silo:{name}"] = value }));

        Assert.Contains($"Cluster:Silo:{name} must be between", failure.Message, StringComparison.Ordinal);
        Assert.Contains(bound, failure.Message, StringComparison.Ordinal);
    }

    private static Task<HealthReport> CheckAsync(IHost silo) => silo.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();

    private sealed class EndedSilo : IFatalErrorHandler
    {
        public TaskCompletionSource<string> Reason { get; } = new();

        public bool IsUnexpected(Exception exception) => true;

        public void OnFatalException(object? sender, string? context, Exception? exception) => Reason.TrySetResult(context ?? "");
    }
}
