using Microsoft.AspNetCore.Authorization;

namespace Cluster.Dashboard.Access;

/// <summary>The roles that API calls and pages require. Viewers can make any read that does not return user data.</summary>
internal static class ApiRoles
{
    private static readonly HashSet<string> OfOperators =
    [
        "StartResource", "StopResource", "RestartResource", "ScaleGroup", "BreakLock", "ResolveTransaction", "RetrySaga", "SkipSagaStep",
        "CancelSaga", "StartRegisterDrill", "TerminateSaga", "RetrySagas", "CancelSagas", "TerminateSagas",
    ];

    private static readonly HashSet<string> OfBoth =
        ["CancelJob", "StopStream", "SkipEvent", "RewindStream", "SignalSaga", "TriggerSchedule", "DeleteSchedule"];

    /// <summary>Reads whose whole response can consist of the contents of files and tables.</summary>
    private static readonly HashSet<string> Details = ["ReadLogs", "GetResult", "DescribeModel", "ListSchedules", "GetSchedule"];

    /// <summary>Requires a role for every mutating call, including calls added later. Unlisted calls require the developer role.</summary>
    public static void RequireRoles(this IEndpointConventionBuilder api) => api.Finally(endpoint =>
    {
        var methods = endpoint.Metadata.OfType<HttpMethodMetadata>().LastOrDefault()?.HttpMethods ?? [];
        var name = endpoint.Metadata.OfType<IEndpointNameMetadata>().LastOrDefault()?.EndpointName ?? "";

        // A download gives the same data as a query.
        if (name == "DownloadFile" || Details.Contains(name)
            || methods.Any(method => !HttpMethods.IsGet(method) && !HttpMethods.IsHead(method)))
        {
            endpoint.Metadata.Add(new AuthorizeAttribute
            {
                Roles = OfBoth.Contains(name) || Details.Contains(name) ? AccessRoles.OperatorOrDeveloper
                    : OfOperators.Contains(name) ? AccessRoles.Operator
                    : AccessRoles.Developer,
            });
        }
    });

    /// <summary>Returns the role that a page requires, or null.</summary>
    public static string? OfPage(Type page) =>
        page == typeof(Components.Pages.Sql) || page == typeof(Components.Pages.NewJob) || page == typeof(Components.Pages.NewSaga)
            ? AccessRoles.Developer
            : null;
}
