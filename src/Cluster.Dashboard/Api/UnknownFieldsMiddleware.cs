using System.Collections.Concurrent;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http.Features;

namespace Cluster.Dashboard.Api;

/// <summary>
/// Checks the query parameters and top-level body fields of every API call. It refuses an unknown name that is probably a mistake for a
/// real one. It only reports the others, because existing callers send extra fields.
/// </summary>
internal sealed class UnknownFieldsMiddleware(RequestDelegate next)
{
    private const string Header = "Ignored-Fields";
    private const int MaxReported = 20;
    private const int MaxNameLength = 40;

    private readonly ConcurrentDictionary<RouteEndpoint, RouteFields> _routes = new();

    public async Task InvokeAsync(HttpContext context)
    {
        if (context.Request.Path.StartsWithSegments(Urls.Api) && context.GetEndpoint() is RouteEndpoint endpoint)
            await CheckAsync(context, _routes.GetOrAdd(endpoint, route => new RouteFields(route)));

        await next(context);
    }

    private static async Task CheckAsync(HttpContext context, RouteFields route)
    {
        List<SentField> sent =
        [
            .. context.Request.Query.Select(pair => new SentField(Shorten(pair.Key), IsInBody: false, $"{pair.Value}")),
            .. route.ChecksBody ? await ReadBodyAsync(context) : [],
        ];
        var byKnown = sent.ToLookup(route.Has);
        foreach (var field in byKnown[false])
        {
            if (route.Correct(field, byKnown[true]) is { } remedy)
            {
                var problem = field.IsInBody ? "The body has the unknown field" : "The query has the unknown parameter";
                throw new ArgumentException($"{problem} '{field.Name}'. {remedy}");
            }
        }

        if (byKnown.Contains(false))
        {
            // An error response clears the headers that were set earlier.
            context.Response.OnStarting(() =>
            {
                var names = byKnown[false].Take(MaxReported).Select(field => Uri.EscapeDataString(field.Name));
                context.Response.Headers[Header] = string.Join(", ", names);
                return Task.CompletedTask;
            });
        }
    }

    private static async Task<List<SentField>> ReadBodyAsync(HttpContext context)
    {
        if (context.Features.Get<IHttpRequestBodyDetectionFeature>() is { CanHaveBody: false })
            return [];

        // The server limits the body's size, and a container may have no folder for a buffer file.
        context.Request.EnableBuffering(bufferThreshold: int.MaxValue);
        try
        {
            var fields = await JsonSerializer.DeserializeAsync<Dictionary<string, JsonElement>>(
                context.Request.Body, cancellationToken: context.RequestAborted) ?? [];
            return [.. fields.Select(pair => new SentField(Shorten(pair.Key), IsInBody: true, TextOf(pair.Value)))];
        }
        catch (JsonException)
        {
            // A route that takes a body reports this when it reads it.
            return [];
        }
        finally
        {
            context.Request.Body.Position = 0;
        }
    }

    /// <summary>Unlike <see cref="JsonElement.ToString"/>, does not throw on a body in another charset, which the routes accept.</summary>
    private static string TextOf(JsonElement value) =>
        value.ValueKind == JsonValueKind.Null ? "" : Encoding.UTF8.GetString(JsonMarshal.GetRawUtf8Value(value).Trim((byte)'"'));

    private static string Shorten(string name) => name[..Math.Min(name.Length, MaxNameLength)];
}
