using System.Reflection;
using Microsoft.AspNetCore.Http.Metadata;
using Microsoft.AspNetCore.Mvc;

namespace Cluster.Dashboard.Api;

/// <summary>The header <c>If-Match</c>, as a route's parameter. It names the state that the caller saw.</summary>
/// <param name="ETag">The tags without their quotes, separated by commas, or null if the request has none.</param>
internal sealed record IfMatch(string? ETag) : IEndpointParameterMetadataProvider
{
    public static ValueTask<IfMatch?> BindAsync(HttpContext context) => new(new IfMatch(
        context.Request.Headers.IfMatch is { Count: > 0 } tags ? string.Concat(tags.ToString().Split('"', ' ')) : null));

    public static void PopulateMetadata(ParameterInfo parameter, EndpointBuilder builder) => builder.Metadata.Add(
        new ProducesResponseTypeMetadata(StatusCodes.Status412PreconditionFailed, typeof(ProblemDetails), ["application/problem+json"]));

    /// <summary>Whether a request has the header, and its route would make a change without checking it.</summary>
    public static bool IsIgnored(HttpRequest request, Endpoint route) =>
        request.Headers.IfMatch.Count > 0 && !HttpMethods.IsGet(request.Method) && !CanRefuse(route);

    private static bool CanRefuse(Endpoint route) => route.Metadata.GetOrderedMetadata<IProducesResponseTypeMetadata>()
        .Any(response => response.StatusCode == StatusCodes.Status412PreconditionFailed);
}
