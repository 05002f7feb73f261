using Microsoft.AspNetCore.Http;

namespace Cluster.ServiceDefaults;

/// <summary>The Orleans and Cluster sources whose telemetry is collected.</summary>
internal static class TelemetrySources
{
    /// <summary>Meter names. A trailing * is a wildcard.</summary>
    public static readonly string[] Meters = ["Microsoft.Orleans", "Cluster.*"];

    /// <summary>Not collected, because Orleans scans a million buckets for each reading, which is a sixth of an idle silo's load.</summary>
    public const string DirectoryCacheSize = "orleans-directory-cache-size";

    /// <summary>Activity source names. A trailing * is a wildcard.</summary>
    public static readonly string[] Activities =
    [
        "Microsoft.Orleans.Application",
        "Microsoft.Orleans.Runtime",
        "Microsoft.Orleans.Lifecycle",
        "Microsoft.Orleans.Storage",
        "Cluster.*",
    ];

    /// <summary>Probes and Blazor keep-alives arrive about every second, and would drown out useful traces.</summary>
    public static bool IsWorthTracing(HttpContext request) =>
        request.Request.Path.Value is not ("/health" or "/alive" or "/settled" or MetricsEndpoint.Path)
        && !request.Request.Path.StartsWithSegments("/_blazor", StringComparison.Ordinal);

    /// <summary>Whether a request targets the AppHost's control API, which a process watches for its whole lifetime.</summary>
    public static bool IsControl(HttpRequestMessage request, string? control) =>
        control is not null && request.RequestUri?.AbsoluteUri.StartsWith(control, StringComparison.OrdinalIgnoreCase) == true;
}
