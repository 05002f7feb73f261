using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Cluster.Tests.ServiceDefaults;

public sealed class TelemetryTests
{
    /// <summary>Keeps the sources alive, because listeners miss the end of an activity whose source is disposed.</summary>
    private static readonly ConcurrentDictionary<string, ActivitySource> Sources = new();

    [Fact]
    public async Task Telemetry_WithAnEndpointSet_SendsLogsMetricsAndTracesThere()
    {
        var received = await CollectAsync(app =>
        {
            using var source = new ActivitySource("Cluster.Tests.Telemetry");
            using var meter = new Meter("Cluster.Tests.Telemetry");
            app.Logger.LogInformation("a line of the test");
            using (source.StartActivity("a span of the test"))
                meter.CreateCounter<int>("a.counter.of.the.test").Add(1);
        });

        Assert.Contains(
            received,
            sent => sent.StartsWith("/v1/logs", StringComparison.Ordinal) && sent.Contains("a line of the test", StringComparison.Ordinal));
        Assert.Contains(received, sent =>
            sent.StartsWith("/v1/traces", StringComparison.Ordinal) && sent.Contains("a span of the test", StringComparison.Ordinal));
        Assert.Contains(received, sent =>
            sent.StartsWith("/v1/metrics", StringComparison.Ordinal) && sent.Contains("a.counter.of.the.test", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Traces_HaveWhatUsersDo_AndNotWhatSilosCallAmongThemselves()
    {
        var received = await CollectAsync(_ =>
        {
            using (Start("Microsoft.Orleans.Application", "IAccountGrain/WithdrawAsync", "rpc.method", "Bank.IAccountGrain/WithdrawAsync"))
            using (Start("Microsoft.Orleans.Storage", "write storage of an account"))
            {
            }

            using (Start("Microsoft.Orleans.Application", "IReplicaHost/ConvergeAsync", "rpc.method",
                "Cluster.Silo.Registers.Messages.IReplicaHost/ConvergeAsync"))
            using (Start("Microsoft.Orleans.Storage", "write storage of a job"))
            using (Start("Cluster.Sagas", "saga.run flight"))
            using (Start("Cluster.Registers", "register write", "cluster.register.name", "trips/flight"))
            using (Start("Cluster.Registers", "register promise", "cluster.register.name", "cluster/sagas/7"))
            using (Start("Microsoft.Orleans.Runtime", "IMembershipService/Ping"))
            {
            }
        });

        var traces = string.Concat(received.Where(sent => sent.StartsWith("/v1/traces", StringComparison.Ordinal)));
        Assert.All(
            ["IAccountGrain/WithdrawAsync", "write storage of an account", "saga.run flight", "register write"],
            name => Assert.Contains(Own(name), traces, StringComparison.Ordinal));
        Assert.All(
            ["IReplicaHost/ConvergeAsync", "write storage of a job", "register promise", "IMembershipService/Ping"],
            name => Assert.DoesNotContain(Own(name), traces, StringComparison.Ordinal));
    }

    /// <summary>Listeners are global, so the collector also gets the spans of tests that run at the same time.</summary>
    private static string Own(string name) => $"{name} in {nameof(TelemetryTests)}";

    private static Activity Start(string source, string name, string? tag = null, string? value = null)
    {
        var activity = Sources.GetOrAdd(source, static name => new ActivitySource(name)).StartActivity(Own(name));
        Assert.NotNull(activity);
        return tag is null ? activity : activity.SetTag(tag, value);
    }

    /// <summary>Runs an application with the service defaults, and returns the path and body of each request to its collector.</summary>
    private static async Task<IReadOnlyCollection<string>> CollectAsync(Action<WebApplication> run)
    {
        var received = new ConcurrentBag<string>();
        await using var collector = Build([]);
        collector.Run(async request =>
        {
            using var body = new MemoryStream();
            await request.Request.Body.CopyToAsync(body);
            received.Add($"{request.Request.Path} {System.Text.Encoding.Latin1.GetString(body.ToArray())}");
        });
        await collector.StartAsync(TestContext.Current.CancellationToken);

        await using var app = Build(
            new()
            {
                ["OTEL_EXPORTER_OTLP_ENDPOINT"] = collector.Urls.Single(),
                ["OTEL_EXPORTER_OTLP_PROTOCOL"] = "http/protobuf",
            },
            builder => builder.AddServiceDefaults());
        await app.StartAsync(TestContext.Current.CancellationToken);
        run(app);
        await app.StopAsync(TestContext.Current.CancellationToken);
        await app.DisposeAsync();
        return received;
    }

    private static WebApplication Build(Dictionary<string, string?> settings, Action<WebApplicationBuilder>? configure = null)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Configuration.AddInMemoryCollection(settings);
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        configure?.Invoke(builder);
        return builder.Build();
    }
}
