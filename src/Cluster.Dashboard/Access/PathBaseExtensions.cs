using Microsoft.AspNetCore.HttpOverrides;
using Microsoft.Extensions.Options;

namespace Cluster.Dashboard.Access;

/// <summary>Serves the dashboard below a path, such as <c>/cluster</c>.</summary>
internal static class PathBaseExtensions
{
    /// <summary>For a proxy that removes the path. It has no effect without <c>ASPNETCORE_FORWARDEDHEADERS_ENABLED</c>.</summary>
    public static void AddForwardedPrefix(this IServiceCollection services) =>
        services.PostConfigure<ForwardedHeadersOptions>(forwarded => forwarded.ForwardedHeaders |= ForwardedHeaders.XForwardedPrefix);

    /// <summary>For a proxy that keeps the path. Requests without it are served too, because probes and the CLI do not know it.</summary>
    public static void UseConfiguredPathBase(this WebApplication app)
    {
        app.UsePathBase(app.Services.GetRequiredService<IOptions<AccessOptions>>().Value.PathBase);
        app.Use((context, next) =>
        {
            if (context.Request.PathBase is { HasValue: true } pathBase)
                context.Response.OnStarting(() => PrefixLocation(context.Response, pathBase));

            return next(context);
        });
    }

    /// <summary>The API's endpoints give the address of accepted work from the root.</summary>
    private static Task PrefixLocation(HttpResponse response, PathString pathBase)
    {
        if (response is { StatusCode: StatusCodes.Status202Accepted, Headers.Location: [{ } location] })
            response.Headers.Location = $"{pathBase}{location}";

        return Task.CompletedTask;
    }
}
