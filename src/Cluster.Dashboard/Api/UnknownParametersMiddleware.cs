using System.Text.Json;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.Metadata;

namespace Cluster.Dashboard.Api;

/// <summary>
/// Refuses the unknown names that the JSON serializer does not see: query parameters, and fields sent to a route that takes no body.
/// </summary>
internal sealed class UnknownParametersMiddleware(RequestDelegate next)
{
    public async Task InvokeAsync(HttpContext context)
    {
        if (context.Request.Path.StartsWithSegments(Urls.Api) && context.GetEndpoint() is RouteEndpoint route)
        {
            var known = route.Metadata.GetOrderedMetadata<IParameterBindingMetadata>()
                .Where(parameter => IsFromText(parameter) && route.RoutePattern.GetParameter(parameter.Name) is null)
                .Select(parameter => parameter.Name).ToList();
            var takes = known.Count == 0 ? "no query parameters" : $"the query parameters {string.Join(", ", known)}";
            if (context.Request.Query.Keys.Except(known, StringComparer.OrdinalIgnoreCase).FirstOrDefault() is { } parameter)
                throw new ArgumentException($"The query has the unknown parameter '{parameter}'. This call takes {takes}.");

            if (IfMatch.IsIgnored(context.Request, route))
                throw new ArgumentException("This call takes no If-Match, so nothing was done. Leave the header out.");

            if (route.Metadata.GetMetadata<IAcceptsMetadata>() is null && await FirstFieldAsync(context) is { } field)
                throw new ArgumentException($"The body has the unknown field '{field}'. This call takes no body, and {takes}.");
        }

        await next(context);
    }

    private static bool IsFromText(IParameterBindingMetadata parameter) => parameter.HasTryParse
        || parameter.ParameterInfo.ParameterType == typeof(string) || parameter.ParameterInfo.ParameterType == typeof(string[]);

    private static async Task<string?> FirstFieldAsync(HttpContext context)
    {
        if (context.Features.Get<IHttpRequestBodyDetectionFeature>() is { CanHaveBody: false })
            return null;

        try
        {
            var fields = await JsonSerializer.DeserializeAsync<Dictionary<string, JsonElement>>(
                context.Request.Body, cancellationToken: context.RequestAborted);
            return fields?.Keys.FirstOrDefault();
        }
        catch (JsonException)
        {
            // The body is empty, or not a JSON object.
            return null;
        }
    }
}
