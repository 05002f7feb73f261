using System.Diagnostics;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;

namespace Cluster.AppHostTests;

/// <summary>Checks what the integration adds to a user's AppHost and service. Nothing is started.</summary>
public sealed class IntegrationTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cluster-integration-").FullName;

    [Fact]
    public async Task StoresAndVariables_GivenAfterTheSilos_ReachThem()
    {
        var builder = Builder("--ConnectionStrings:cache=127.0.0.1:1", "--Cluster:Sagas:Assemblies:0=/team/Mine.dll");
        var cluster = builder.AddCluster("shop").WithSilos<Projects.Cluster_Node>(2).WithGrains<Projects.Trips>();
        cluster.WithRedis(builder.AddConnectionString("cache")).WithEnvironment("Cluster__Data__JobAssemblies", "/team/jobs");
        var api = builder.AddExecutable("api", "api", ".").WithReference(cluster);
        await using var application = builder.Build();
        application.Services.GetRequiredService<AspireHosting.LocalRun>().Control = new("http://127.0.0.1:1", "token", 0, _folder, default);

        var (silo, client) = (await VariablesAsync(cluster.Resource.Silos[1]), await VariablesAsync(api.Resource));

        Assert.Equal(("Redis", "127.0.0.1:1"), (silo["Orleans__Reminders__ProviderType"], silo["ConnectionStrings__cache"]));
        Assert.Equal($"Data Source={Path.Combine(_folder, "cluster.db")}", silo["ConnectionStrings__shop-sqlite"]);
        Assert.Equal(("/team/jobs", "/team/Mine.dll"), (silo["Cluster__Data__JobAssemblies"], silo["Cluster__Sagas__Assemblies__0"]));
        Assert.True(File.Exists(silo["Cluster__Sagas__Assemblies__1"]));
        Assert.Equal(("127.0.0.1:1", silo["Orleans__ClusterId"]), (client["ConnectionStrings__shop"], client["Orleans__ClusterId"]));

        Task<Dictionary<string, string?>> VariablesAsync(IResource resource) => AspireHosting.ClusterSettings.VariablesOfAsync(
            resource, builder.ExecutionContext, name => name.Contains("__"), TestContext.Current.CancellationToken);
    }

    [Fact]
    public void WhatCannotWork_IsRefusedWithTheRemedy()
    {
        var builder = Builder();
        var cluster = builder.AddCluster("shop");
        var published = Builder("--operation", "publish", "--publisher", "manifest").AddCluster("shop");

        Refused("has 'shop' already", () => builder.AddCluster("other"));
        Refused("--Cluster:DataFolder DIR", () => Builder().AddCluster("other"));
        Refused("Call WithSilos once", () => cluster.WithSilos<Projects.Cluster_Node>(1).WithSilos(1));
        Refused("WithRedis and WithPostgres", () => published.Resource.ConnectionStringExpression);

        static void Refused(string remedy, Func<object> call) =>
            Assert.Contains(remedy, Assert.Throws<DistributedApplicationException>(call).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Client_HasAHealthCheckTracesAndMetrics_UnlessDisabled(bool isDisabled)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection(new Dictionary<string, string?>
        {
            ["ConnectionStrings:shop"] = $"Data Source={Path.Combine(_folder, "cluster.db")}",
            ["Orleans:ClusterId"] = "shop",
            ["Orleans:Clustering:ProviderType"] = "Sqlite",
            ["Aspire:Cluster:DisableTracing"] = $"{isDisabled}",
        });
        Assert.Contains("WithReference", Assert.Throws<ClusterException>(() => builder.AddClusterClient("shpo")).Message);

        builder.AddClusterClient("shop", settings => settings.DisableMetrics = settings.DisableHealthChecks = isDisabled);

        using var host = builder.Build();
        var checks = host.Services.GetRequiredService<IOptions<HealthCheckServiceOptions>>().Value.Registrations;
        using var source = new ActivitySource("Cluster.Locks");
        Assert.Equal(!isDisabled, checks.Any(check => check.Name == "cluster"));
        Assert.Equal(!isDisabled, host.Services.GetService<TracerProvider>() is not null && source.HasListeners());
        Assert.Equal(!isDisabled, host.Services.GetService<MeterProvider>() is not null);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private IDistributedApplicationBuilder Builder(params string[] args) => DistributedApplication.CreateBuilder(
        new DistributedApplicationOptions { Args = [.. args, $"--Cluster:DataFolder={_folder}"], AssemblyName = "AppHost" });
}
