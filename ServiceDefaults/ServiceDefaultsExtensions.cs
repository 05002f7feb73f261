using Cluster.ServiceDefaults;
using Cluster.Shared;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Diagnostics.HealthChecks;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Http.Resilience;
using Microsoft.Extensions.Logging;
using OpenTelemetry;
using OpenTelemetry.Metrics;
using OpenTelemetry.Trace;

namespace Microsoft.Extensions.Hosting;

/// <summary>Extension methods that add the services and endpoints common to all processes of a cluster.</summary>
public static class ServiceDefaultsExtensions
{
    /// <summary>
    /// Adds telemetry, a liveness check, service discovery, and resilience for HTTP clients. Telemetry is exported over OTLP when
    /// <c>OTEL_EXPORTER_OTLP_ENDPOINT</c> is set.
    /// </summary>
    public static TBuilder AddServiceDefaults<TBuilder>(this TBuilder builder)
        where TBuilder : IHostApplicationBuilder
    {
        // An AppHost reads the output of its programs as UTF-8.
        Utf8Console.Use();
        builder.AddTelemetry();
        builder.Services.AddLiveness();
        if (builder.Configuration[InputLifetime.Variable] is "1")
            builder.Services.AddHostedService<InputLifetime>();

        builder.Services.AddSingleton<MetricsEndpoint>();
        builder.Services.AddServiceDiscovery();
        builder.Services.ConfigureHttpClientDefaults(client =>
        {
            // A POST without a response may have taken effect, so retry only safe methods.
            client.AddStandardResilienceHandler(resilience => resilience.Retry.DisableForUnsafeHttpMethods());
            client.AddServiceDiscovery();
        });
        return builder;
    }

    /// <summary>Maps the health endpoints <c>/health</c>, <c>/alive</c> and <c>/settled</c>.</summary>
    /// <remarks>
    /// <para>
    /// <c>/health</c> reports readiness and runs every check. <c>/alive</c> reports liveness and runs the checks tagged <c>live</c>. Both
    /// return JSON, with status 200 when healthy or degraded and 503 otherwise.
    /// </para>
    /// <para>
    /// <c>/settled</c> runs the checks of <c>/health</c> but returns 200 only when all are healthy: the silo reaches a majority and its
    /// replicas are up to date. It is safe to stop a silo when all silos are settled.
    /// </para>
    /// </remarks>
    public static TRoutes MapDefaultEndpoints<TRoutes>(this TRoutes routes)
        where TRoutes : IEndpointRouteBuilder
    {
        routes.MapHealthChecks("/health", new HealthCheckOptions { ResponseWriter = HealthAnswer.WriteAsync });
        routes.MapHealthChecks("/settled", new HealthCheckOptions
        {
            // Waiting does not clear an advisory warning, so it must not block a rollout.
            Predicate = check => !check.Tags.Contains("advisory"),
            ResultStatusCodes =
            {
                [HealthStatus.Healthy] = StatusCodes.Status200OK,
                [HealthStatus.Degraded] = StatusCodes.Status503ServiceUnavailable,
                [HealthStatus.Unhealthy] = StatusCodes.Status503ServiceUnavailable,
            },
            ResponseWriter = HealthAnswer.WriteAsync,
        });
        routes.MapHealthChecks("/alive", new HealthCheckOptions
        {
            Predicate = check => check.Tags.Contains(Liveness.Tag),
            ResponseWriter = HealthAnswer.WriteAsync,
        });
        return routes;
    }

    /// <summary>
    /// Maps <c>/metrics</c>, which exposes the metrics of Cluster, Orleans and .NET and the health check results to Prometheus.
    /// </summary>
    public static IEndpointConventionBuilder MapMetrics(this IEndpointRouteBuilder routes) =>
        routes.MapGet(MetricsEndpoint.Path, context => context.RequestServices.GetRequiredService<MetricsEndpoint>().AnswerAsync(context));

    private static void AddTelemetry(this IHostApplicationBuilder builder)
    {
        // A degraded component logs its problem once. This category would log it for every probe.
        builder.Logging.AddFilter("Microsoft.Extensions.Diagnostics.HealthChecks", LogLevel.Error);
        builder.Logging.AddOpenTelemetry(logging =>
        {
            logging.IncludeFormattedMessage = true;
            logging.IncludeScopes = true;
        });
        var control = builder.Configuration["CLUSTER_CONTROL_URL"];
        var telemetry = builder.Services.AddOpenTelemetry()
            .WithMetrics(metrics => metrics
                .AddAspNetCoreInstrumentation()
                .AddHttpClientInstrumentation()
                .AddRuntimeInstrumentation()
                .AddMeter(TelemetrySources.Meters)
                .AddView(TelemetrySources.DirectoryCacheSize, MetricStreamConfiguration.Drop))
            .WithTracing(tracing => tracing
                .AddAspNetCoreInstrumentation(options =>
                {
                    options.Filter = TelemetrySources.IsWorthTracing;
                    options.EnrichWithHttpResponse = InternalCalls.HideAssets;

                    // These would trace every click and every render.
                    options.EnableAspNetCoreSignalRSupport = options.EnableRazorComponentsSupport = false;
                })
                .AddHttpClientInstrumentation(
                    options => options.FilterHttpRequestMessage = request => !TelemetrySources.IsControl(request, control))
                .AddSource(TelemetrySources.Activities)
                .AddProcessor<InternalCalls>());

        // The exporter reads the standard variables. Without an endpoint, it would retry localhost forever.
        if (!string.IsNullOrEmpty(builder.Configuration["OTEL_EXPORTER_OTLP_ENDPOINT"]))
            telemetry.UseOtlpExporter();
    }

    private static void AddLiveness(this IServiceCollection services)
    {
        services.TryAddSingleton(TimeProvider.System);
        services.AddSingleton<Liveness>();
        services.AddHostedService(provider => provider.GetRequiredService<Liveness>());
        services.AddHealthChecks().AddCheck<Liveness>("process", tags: [Liveness.Tag]);
    }
}
