using System.Reflection;
using System.Text.Json;
using System.Text.RegularExpressions;
using Cluster.Files;
using Cluster.Learning;
using Cluster.Locks;
using Cluster.Registers;
using Cluster.Sagas;
using Cluster.Sql;
using Cluster.Streams;
using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Http.Metadata;

namespace Cluster.Dashboard.Api;

/// <summary>Converts API exceptions to problem details (RFC 9457) that name the problem and the remedy.</summary>
internal sealed partial class ProblemHandler(IProblemDetailsService problems) : IExceptionHandler
{
    public async ValueTask<bool> TryHandleAsync(HttpContext httpContext, Exception exception, CancellationToken cancellationToken)
    {
        // The middleware has already replaced the request's path with the error page's.
        var failed = httpContext.Features.Get<IExceptionHandlerPathFeature>()!;
        if (!failed.Path.StartsWith(Urls.Api + "/", StringComparison.OrdinalIgnoreCase))
            return false;

        var (status, detail) = Describe(failed.Endpoint, exception);
        httpContext.Response.StatusCode = status;
        var problem = new ProblemDetailsContext { HttpContext = httpContext, ProblemDetails = { Status = status, Detail = detail } };
        if (exception is SqlFailedException { Line: { } line, Column: { } column })
        {
            problem.ProblemDetails.Extensions["line"] = line;
            problem.ProblemDetails.Extensions["column"] = column;
        }

        return await problems.TryWriteAsync(problem);
    }

    private static (int Status, string Detail) Describe(Endpoint? endpoint, Exception exception) => exception switch
    {
        NotManagedHereException => (StatusCodes.Status404NotFound, exception.Message),
        ControlException control => ((int?)control.Status ?? StatusCodes.Status503ServiceUnavailable, control.Message),
        BadHttpRequestException { InnerException: JsonException json } => (StatusCodes.Status400BadRequest, DescribeJson(endpoint, json)),
        BadHttpRequestException bad => (bad.StatusCode, DescribeParameter(endpoint, bad.Message)),
        SqlFailedException { IsTransient: true } => (StatusCodes.Status503ServiceUnavailable, exception.Message),
        SqlFailedException or LearningFailedException => (StatusCodes.Status400BadRequest, exception.Message),
        // Remove the library's parameter name, which .NET appends.
        ArgumentException argument => (
            StatusCodes.Status400BadRequest,
            argument.Message.Replace($" (Parameter '{argument.ParamName}')", "", StringComparison.Ordinal)),
        JobNotFoundException or ModelNotFoundException or StreamNotFoundException => (StatusCodes.Status404NotFound, exception.Message),
        FileStoreException { Error: FileStoreError.NotFound } => (StatusCodes.Status404NotFound, exception.Message),
        FileStoreException { Error: FileStoreError.Changed } => (StatusCodes.Status409Conflict, exception.Message),
        FileStoreException { Error: FileStoreError.Unavailable } => (StatusCodes.Status503ServiceUnavailable, exception.Message),
        FileStoreException { Error: FileStoreError.Full } => (StatusCodes.Status507InsufficientStorage, exception.Message),
        FileStoreException => (StatusCodes.Status400BadRequest, exception.Message),
        StateChangedException => (StatusCodes.Status412PreconditionFailed, exception.Message),
        AccessDeniedException => (StatusCodes.Status403Forbidden, exception.Message),
        MessageTooLargeException => (StatusCodes.Status413PayloadTooLarge, exception.Message),
        SagaNotFoundException => (StatusCodes.Status404NotFound, exception.Message),
        SagaInterventionException => (StatusCodes.Status409Conflict, exception.Message),
        JobFailedException or LockRefusedException => (StatusCodes.Status409Conflict, exception.Message),
        ClusterUnreachableException => (StatusCodes.Status503ServiceUnavailable, exception.Message),
        RegisterQuotaException => (StatusCodes.Status507InsufficientStorage, exception.Message),
        QuorumUnreachableException { MayHaveTakenEffect: false } or StaleReplicasException =>
            (StatusCodes.Status503ServiceUnavailable, exception.Message),
        DrillRefusedException or RegisterTypeException => (StatusCodes.Status409Conflict, exception.Message),
        QuorumUnreachableException or OutcomeUnknownException => (StatusCodes.Status504GatewayTimeout, exception.Message),
        _ when exception.GetType() == typeof(ClusterException) => (StatusCodes.Status503ServiceUnavailable, exception.Message),
        _ => (StatusCodes.Status500InternalServerError, "The request failed. See the dashboard's log for details."),
    };

    /// <summary>Rewrites the framework's binding error, which names only the parameter and its type, to list the valid values.</summary>
    private static string DescribeParameter(Endpoint? endpoint, string message)
    {
        var unread = Unread().Match(message);
        var name = unread.Groups["name"].Value;
        var type = endpoint?.Metadata.GetMetadata<MethodInfo>()?.GetParameters().FirstOrDefault(parameter => parameter.Name == name)
            ?.ParameterType;
        var wanted = (type is null ? null : Nullable.GetUnderlyingType(type) ?? type) switch
        {
            { IsEnum: true } values => $"one of {string.Join(", ", Enum.GetNames(values))}",
            { } plain when plain == typeof(bool) => "true or false",
            { } plain when plain == typeof(int) => "an integer",
            { } plain when plain == typeof(DateTimeOffset) => "a time, such as 2026-01-31T08:00:00Z",
            _ => null,
        };
        return wanted is null ? message : $"{name} is '{unread.Groups["value"].Value}'; it must be {wanted}.";
    }

    [GeneratedRegex("""^Failed to bind parameter "[^"]* (?<name>\w+)" from "(?<value>.*)"\.$""", RegexOptions.Singleline)]
    private static partial Regex Unread();

    [GeneratedRegex("missing required properties[^']*('.*')")]
    private static partial Regex Missing();

    private static string FieldsOf(Type body) =>
        string.Join(", ", body.GetProperties().Select(field => JsonNamingPolicy.CamelCase.ConvertName(field.Name)));

    private static string DescribeJson(Endpoint? endpoint, JsonException json)
    {
        var body = endpoint?.Metadata.GetMetadata<IAcceptsMetadata>()?.RequestType;
        if (Missing().Match(json.Message) is { Success: true } missing && body is not null)
            return $"The body lacks {missing.Groups[1].Value}. This call takes the fields {FieldsOf(body)}.";

        // The path of a name with special characters is $['my name'].
        var name = json.Path?.TrimStart('$', '.', '[', '\'').TrimEnd(']', '\'') ?? "";
        if (json.Message.Contains("could not be mapped to any .NET member", StringComparison.Ordinal) && body is not null)
            return $"The body has the unknown field '{name}'. This call takes the fields {FieldsOf(body)}.";

        var property = body?.GetProperties().FirstOrDefault(p => p.Name.Equals(name, StringComparison.OrdinalIgnoreCase))?.PropertyType;
        return property is { IsEnum: true }
            ? $"The value of '{name}' is not one of {string.Join(", ", Enum.GetNames(property))}."
            : $"The body is invalid: {json.Message}";
    }
}
