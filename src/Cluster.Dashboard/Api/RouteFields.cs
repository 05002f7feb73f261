using System.Net.Mime;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Http.Metadata;

namespace Cluster.Dashboard.Api;

/// <summary>A query parameter or a body field of a request. A JSON null has an empty value.</summary>
internal sealed record SentField(string Name, bool IsInBody, string Value);

/// <summary>The query parameters and body fields that a route takes, and what a caller probably meant by another name.</summary>
internal sealed partial class RouteFields
{
    /// <summary>Other systems' names for a field, in the form that <see cref="Stem"/> returns.</summary>
    private static readonly Dictionary<string, string[]> Synonyms = new(StringComparer.Ordinal)
    {
        ["timeToLiveSeconds"] = ["ttl", "ex", "expire", "expires", "expiresin", "expiresat", "expiry", "expiration", "lifetime", "seconds"],
        ["seconds"] = ["ttl", "timetolive", "duration", "lease", "leaseduration", "expires", "expiresin", "expiry", "timeout"],
        ["waitSeconds"] = ["timeout"],
        ["state"] = ["input", "data", "payload", "args", "arguments", "parameters", "params", "initialstate", "status"],
        ["payload"] = ["input", "data", "value", "body", "args", "arguments"],
        ["id"] = ["sagaid", "instanceid", "workflowid", "idempotencykey"],
        ["kind"] = ["type"],
        ["step"] = ["stepname"],
        ["by"] = ["user", "who", "actor"],
        ["parameters"] = ["params", "args", "arguments", "bindings"],
        ["settings"] = ["parameters", "params", "options", "config"],
        ["output"] = ["out", "outputpath", "outputfile", "destination"],
        ["encoding"] = ["charset"],
        ["foldCase"] = ["ignorecase", "lowercase", "caseinsensitive", "casesensitive"],
        ["maxRows"] = ["limit", "top"],
        ["top"] = ["limit", "topn", "topk"],
        ["limit"] = ["max", "top", "count", "take", "pagesize", "perpage"],
        ["tail"] = ["limit", "lines"],
        ["level"] = ["consistency", "consistencylevel"],
        ["search"] = ["q", "query", "text", "filter"],
        ["from"] = ["since", "after", "start"],
        ["to"] = ["until", "before", "end", "time"],
        ["after"] = ["since", "from"],
        ["class"] = ["classes"],
        ["semaphore"] = ["issemaphore"],
    };

    private readonly string? _route;
    private readonly List<(string Name, bool IsInBody)> _fields;

    public RouteFields(RouteEndpoint endpoint)
    {
        _route = endpoint.Metadata.GetMetadata<IEndpointNameMetadata>()?.EndpointName;
        var accepts = endpoint.Metadata.GetMetadata<IAcceptsMetadata>();
        var body = accepts is { ContentTypes: [MediaTypeNames.Application.Json], RequestType: { IsClass: true } type } ? type : null;
        ChecksBody = accepts is null || body?.IsDefined(typeof(JsonUnmappedMemberHandlingAttribute)) == false;
        _fields =
        [
            .. (body?.GetProperties() ?? []).Select(property => (JsonNamingPolicy.CamelCase.ConvertName(property.Name), true)),
            .. endpoint.Metadata.GetOrderedMetadata<IParameterBindingMetadata>()
                .Where(parameter => IsFromText(parameter) && endpoint.RoutePattern.GetParameter(parameter.Name) is null)
                .Select(parameter => (parameter.Name, false)),
        ];
    }

    /// <summary>False if the body is a file or the user's own JSON, or if its type refuses every unknown field by itself.</summary>
    public bool ChecksBody { get; }

    public bool Has(SentField sent) => _fields.Exists(field => Is(field, sent));

    /// <summary>Returns the remedy if an unknown field is probably a mistake, or null if the call can ignore it.</summary>
    /// <param name="unknown">The field.</param>
    /// <param name="known">The real fields that the request has. The caller has not mistaken those.</param>
    public string? Correct(SentField unknown, IEnumerable<SentField> known) => (_route, Stem(unknown.Name)) switch
    {
        _ when unknown is { IsInBody: true, Value: "" } => null,

        // A caller may write back the response of a read, which has the read's level.
        ("WriteRegister", "level") when unknown.IsInBody => null,
        ("WriteRegister" or "DeleteRegister", "ifmatch" or "ifnonematch" or "ifversion" or "expectedversion" or "cas") =>
            "For a compare-and-set, send the header If-Match or If-None-Match.",
        ("AcquireLock", "semaphore" or "shared" or "permits") when !unknown.Value.Equals("false", StringComparison.OrdinalIgnoreCase) =>
            "This call acquires only exclusive locks. Use /acquire-shared or /acquire-permits.",
        (_, var stem) => _fields.Where(field => Resembles(stem, field.Name) && !known.Any(sent => Is(field, sent)))
            .Select(field => $"Did you mean '{field.Name}' in the {(field.IsInBody ? "body" : "query")}?").FirstOrDefault(),
    };

    private static bool IsFromText(IParameterBindingMetadata parameter) => parameter.HasTryParse
        || parameter.ParameterInfo.ParameterType == typeof(string) || parameter.ParameterInfo.ParameterType == typeof(string[]);

    private static bool Is((string Name, bool IsInBody) field, SentField sent) =>
        field.IsInBody == sent.IsInBody && field.Name.Equals(sent.Name, StringComparison.OrdinalIgnoreCase);

    /// <summary>Very short names, such as the <c>t</c> that defeats a cache, are one letter away from too many others.</summary>
    private static bool Resembles(string stem, string name) => stem == Stem(name)
        || Synonyms.GetValueOrDefault(name, []).Contains(stem, StringComparer.Ordinal)
        || (stem.Length > 2 && Spelling.Near(stem, [Stem(name), name]).Count > 0);

    /// <summary>A name in lower case, without separators and without a unit of time.</summary>
    private static string Stem(string name) => SeparatorOrUnit().Replace(name, "").ToLowerInvariant();

    [GeneratedRegex(@"[-_.\[\] ]|(?<=.)(Ms|(?<=[-_])ms|(?i:millis|milliseconds|secs?|seconds|minutes|hours))$")]
    private static partial Regex SeparatorOrUnit();
}
