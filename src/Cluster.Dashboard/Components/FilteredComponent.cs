using Microsoft.AspNetCore.Components;

namespace Cluster.Dashboard.Components;

/// <summary>A page with a list that a <see cref="Parts.FilterBar"/> narrows down.</summary>
public abstract class FilteredComponent : LiveComponent
{
    [SupplyParameterFromQuery(Name = FilterNames.Search)]
    public string? SearchParameter { get; set; }

    [SupplyParameterFromQuery(Name = FilterNames.State)]
    public string? StateParameter { get; set; }

    [SupplyParameterFromQuery(Name = FilterNames.Kind)]
    public string? KindParameter { get; set; }

    [SupplyParameterFromQuery(Name = FilterNames.Since)]
    public string? SinceParameter { get; set; }

    /// <summary>The filter in the page's URL.</summary>
    protected ListFilter Filter => new(Given(SearchParameter), Given(StateParameter), Given(KindParameter), Given(SinceParameter));

    private static string? Given(string? parameter) => string.IsNullOrWhiteSpace(parameter) ? null : parameter;
}
