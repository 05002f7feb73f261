using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.WebUtilities;

namespace Cluster.Dashboard.Components;

/// <summary>The query parameter names of a page's filters.</summary>
internal static class FilterNames
{
    public const string Search = "search";
    public const string State = "state";
    public const string Kind = "kind";
    public const string Since = "since";

    /// <summary>Returns the page's URL with one filter changed. The URL does not depend on the order in which filters were set.</summary>
    public static string WithFilter(this NavigationManager navigation, string name, string? value, string? from = null)
    {
        var present = QueryHelpers.ParseQuery(new Uri(from ?? navigation.Uri).Query);
        var filters = new[] { Search, State, Kind, Since }.ToDictionary(
            filter => filter, filter => filter == name ? value : (object?)present.GetValueOrDefault(filter).FirstOrDefault());
        return navigation.GetUriWithQueryParameters(navigation.WithoutFilters(), filters);
    }

    /// <summary>Returns the page's URL without its filters.</summary>
    public static string WithoutFilters(this NavigationManager navigation) =>
        navigation.GetUriWithQueryParameters(
            new Dictionary<string, object?> { [Search] = null, [State] = null, [Kind] = null, [Since] = null });
}
