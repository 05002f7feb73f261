using Microsoft.AspNetCore.Components;
using Microsoft.AspNetCore.WebUtilities;

namespace Cluster.Dashboard.Components;

/// <summary>The names under which a page's address carries its filters.</summary>
internal static class FilterNames
{
    public const string Search = "search";
    public const string State = "state";
    public const string Kind = "kind";
    public const string Since = "since";

    /// <summary>
    /// The page's address with one filter changed. The same filters always give the same address, in whatever order they were chosen.
    /// </summary>
    public static string WithFilter(this NavigationManager navigation, string name, string? value, string? from = null)
    {
        var present = QueryHelpers.ParseQuery(new Uri(from ?? navigation.Uri).Query);
        var filters = new[] { Search, State, Kind, Since }.ToDictionary(
            filter => filter, filter => filter == name ? value : (object?)present.GetValueOrDefault(filter).FirstOrDefault());
        return navigation.GetUriWithQueryParameters(navigation.WithoutFilters(), filters);
    }

    /// <summary>The page's address without its filters.</summary>
    public static string WithoutFilters(this NavigationManager navigation) =>
        navigation.GetUriWithQueryParameters(
            new Dictionary<string, object?> { [Search] = null, [State] = null, [Kind] = null, [Since] = null });
}
