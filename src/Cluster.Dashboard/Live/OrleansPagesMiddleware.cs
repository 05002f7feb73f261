using Cluster.Dashboard.Access;
using Cluster.Dashboard.Components;
using Cluster.Security;
using Orleans.Metadata;
using Orleans.Runtime;

namespace Cluster.Dashboard.Live;

/// <summary>Serves the listed routes of Orleans' own dashboard, if the cluster can answer them.</summary>
internal sealed class OrleansPagesMiddleware(RequestDelegate next, ClusterConnection cluster, IClusterManifestProvider manifests)
{
    /// <summary>The dashboard's own log.</summary>
    private const string Trace = "Trace";

    private const string Unlisted = "Cluster serves only the statistics of Orleans' dashboard. "
        + "It does not show a grain's state, because Orleans reads it by calling the grain's methods, which can change it.";

    private const string NotAdded = "The silos do not run Orleans' dashboard. To use it, add the package Microsoft.Orleans.Dashboard to "
        + "your silo's project, and call silo.AddCluster().AddDashboard(). All other pages work without it.";

    /// <summary>Routes that call no user code. A route that a later version of Orleans adds stays closed until it is listed.</summary>
    private static readonly HashSet<string> Routes =
    [
        "", "index.html", "favicon.ico", "index.min.js", "index.css", "fonts/{**path}", "img/{**path}", "version", "DashboardCounters",
        "ClusterStats", "Reminders", "Reminders/{page:int}", "HistoricalStats/{*path}", "SiloProperties/{*address}",
        "SiloMetadata/{*address}", "SiloStats/{*address}", "SiloCounters/{*address}", "GrainStats/{*grainName}", "TopGrainMethods",
        "LifecycleStages", "GrainTypes", Trace,
    ];

    public Task InvokeAsync(HttpContext context)
    {
        if (context.GetEndpoint() is not RouteEndpoint { RoutePattern.RawText: { } pattern }
            || !pattern.StartsWith(Urls.Orleans, StringComparison.Ordinal))
        {
            return next(context);
        }

        var route = pattern[Urls.Orleans.Length..].Trim('/');
        return Refuse(context, route)?.ExecuteAsync(context) ?? (route is "" or "index.html" ? ServePageAsync(context) : next(context));
    }

    /// <summary>Appends a script that applies the user's theme and adds a link back. Orleans has no option for either.</summary>
    private async Task ServePageAsync(HttpContext context)
    {
        var (request, response) = (context.Request, context.Response);
        request.Headers.AcceptEncoding = request.Headers.IfNoneMatch = default;
        response.OnStarting(() =>
        {
            (response.ContentLength, response.Headers.CacheControl) = (null, "no-store");
            return Task.CompletedTask;
        });
        await next(context);
        if (response.StatusCode == StatusCodes.Status200OK)
        {
            var script = $"""
                <script>
                document.getElementById('menu').insertAdjacentHTML('beforebegin', '<a class="d-block p-3" href="..">← Back to Cluster</a>');
                localStorage.theme = '{(ThemeState.From(request.Cookies).IsDark ? "dark" : "light")}';
                </script>
                """;
            await response.WriteAsync(script, context.RequestAborted);
        }
    }

    private IResult? Refuse(HttpContext context, string route) => route switch
    {
        // Orleans' page shows this string in place of the state. It would report any error status as a lost connection.
        "GrainState" when context.Request.Headers.Referer.Count > 0 => Results.Json(Unlisted),
        _ when !Routes.Contains(route) => Results.Problem(Unlisted, statusCode: StatusCodes.Status403Forbidden),
        Trace when !new UserView(context.User).SeesDetails => Results.Problem(Redaction.Notice, statusCode: StatusCodes.Status403Forbidden),
        _ when !cluster.IsOpen => Results.Problem(ClusterConnection.NotYet, statusCode: StatusCodes.Status503ServiceUnavailable),
        _ when !SilosHaveDashboard() => Results.Text(NotAdded, statusCode: StatusCodes.Status501NotImplemented),
        _ => null,
    };

    private bool SilosHaveDashboard() => manifests.Current.AllGrainManifests.SelectMany(silo => silo.Grains.Values).Any(grain =>
        grain.Properties.TryGetValue(WellKnownGrainTypeProperties.FullTypeName, out var name)
        && name.StartsWith("Orleans.Dashboard.", StringComparison.Ordinal));
}
