using Cluster.Dashboard.Access;
using Microsoft.AspNetCore.Http.Features;
using Scalar.AspNetCore;

namespace Cluster.Dashboard.Api;

internal static class ApiEndpoints
{
    /// <summary>Maps the HTTP API, its OpenAPI document and the page that shows it; all of it is served from this process.</summary>
    public static void MapApi(this IEndpointRouteBuilder app)
    {
        var api = app.MapGroup(Urls.Api).DisableAntiforgery();
        api.RequireRoles();
        api.MapResources();
        api.MapSilos();
        api.MapJobs();
        api.MapStreams();
        api.MapFiles();
        api.MapSql();
        api.MapModels();
        api.MapLocks();
        api.MapRegisters();
        api.MapSagas();
        api.MapSchedules();
        api.MapTransactions();
        api.MapHealth();

        app.MapOpenApi();
        app.MapScalarApiReference(Urls.ApiReference, scalar => scalar
            .WithTitle("Cluster API")
            .DisableDefaultFonts()
            .DisableTelemetry()
            .DisableAgent()
            .DisableMcp()
            .HideClientButton()
            .HideModels()
            .HideDeveloperTools());
    }

    /// <summary>
    /// Reads the name that follows <paramref name="path"/>. Routing decodes %25 but not %2F, so only the raw target distinguishes a slash
    /// from a literal "%2F".
    /// </summary>
    public static string NameAfter(this HttpContext context, string path, string routed)
    {
        var sent = context.Features.Get<IHttpRequestFeature>()?.RawTarget ?? "";
        var start = sent.IndexOf(path, StringComparison.OrdinalIgnoreCase);
        return start < 0 ? routed : Uri.UnescapeDataString(sent[(start + path.Length)..].Split('/', '?')[0]);
    }
}
