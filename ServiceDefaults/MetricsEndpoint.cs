using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using OpenTelemetry;
using OpenTelemetry.Metrics;

namespace Cluster.ServiceDefaults;

/// <summary>The Prometheus endpoint. Collection starts at the first scrape, so it costs nothing if unused.</summary>
internal sealed class MetricsEndpoint(IServiceProvider services, HealthCheckService checks) : IDisposable
{
    public const string Path = "/metrics";

    /// <summary>Histogram buckets in seconds. OpenTelemetry's default boundaries assume milliseconds.</summary>
    private static readonly double[] Seconds = [0.001, 0.005, 0.025, 0.1, 0.5, 2.5, 10, 60, 600];

    /// <summary>
    /// Orleans' other instruments add per-message overhead, or have units and labels that Prometheus' conventions forbid.
    /// </summary>
    private static readonly Dictionary<string, string> OfOrleans = new(StringComparer.Ordinal)
    {
        ["orleans-catalog-activations"] = "Grains that are active on this silo, by type.",
        ["orleans-catalog-activation-created"] = "Grains that were activated.",
        ["orleans-catalog-activation-destroyed"] = "Grains that were deactivated.",
        ["orleans-messaging-pings-reply-missed"] = "Probes that another silo did not answer in time.",
        ["orleans-scheduler-long-running-turns"] = "Turns of grains that kept a thread for too long.",
    };

    private readonly Lock _gate = new();
    private readonly Meter _meter = new("Cluster.Health");
    private MeterProvider? _provider;
    private RequestDelegate? _exporter;
    private Measurement<int>[] _health = [];

    public async Task AnswerAsync(HttpContext context)
    {
        var report = await checks.CheckHealthAsync(context.RequestAborted);
        Volatile.Write(ref _health, [.. report.Entries.Select(check => Measure(check.Key, check.Value.Status))]);

        await Exporter()(context);
    }

    public void Dispose()
    {
        _provider?.Dispose();
        _meter.Dispose();
    }

    private static Measurement<int> Measure(string check, HealthStatus status) => new((int)status, [new("check", check)]);

    private static MetricStreamConfiguration? View(Instrument instrument) => instrument switch
    {
        { Meter.Name: "Microsoft.Orleans" } => OfOrleans.TryGetValue(instrument.Name, out var description)
            ? new MetricStreamConfiguration { Description = description }
            : MetricStreamConfiguration.Drop,

        // Prometheus reserves the suffix _count for histograms.
        { Name: "dotnet.assembly.count" or "dotnet.process.cpu.count" or "dotnet.timer.count" } => MetricStreamConfiguration.Drop,
        { Name: "dotnet.thread_pool.thread.count" } => new MetricStreamConfiguration { Name = "dotnet.thread_pool.threads" },
        Histogram<double> { Unit: "s", Advice: null } => new ExplicitBucketHistogramConfiguration { Boundaries = Seconds },
        _ => null,
    };

    private RequestDelegate Exporter()
    {
        lock (_gate)
        {
            if (_exporter is null)
            {
                _meter.CreateObservableGauge(
                    "cluster.health.status",
                    () => Volatile.Read(ref _health),
                    description: "The checks of /health: 2 is healthy, 1 degraded, 0 unhealthy.");
                _provider = Sdk.CreateMeterProviderBuilder()
                    .AddMeter([.. TelemetrySources.Meters, "System.Runtime", "Microsoft.AspNetCore.Hosting"])
                    .AddView(View)
                    .AddPrometheusExporter(exporter => exporter.ScopeInfoEnabled = exporter.TargetInfoEnabled = false)
                    .Build();
                _exporter = new ApplicationBuilder(services)
                    .UseOpenTelemetryPrometheusScrapingEndpoint(_provider, _ => true, null, null, null)
                    .Build();
            }

            return _exporter;
        }
    }
}
