using Cluster.Dashboard.Access;
using MudBlazor;

namespace Cluster.Dashboard.Components.Layout;

/// <summary>An entry in the dashboard's navigation.</summary>
/// <param name="Href">The URL, relative to the dashboard's base address.</param>
/// <param name="Icon">Its icon.</param>
/// <param name="Name">Its name.</param>
/// <param name="IsInBar">Whether it appears in the mobile bar, which fits four entries. The others are in the bar's menu.</param>
/// <param name="Role">The role that the page requires, or null.</param>
internal sealed record PageLink(string Href, string Icon, string Name, bool IsInBar = false, string? Role = null)
{
    public static readonly IReadOnlyList<PageLink> All =
    [
        new("", Icons.Material.Outlined.SpaceDashboard, "Overview", IsInBar: true),
        new("resources", Icons.Material.Outlined.Dns, "Resources"),
        new("silos", Icons.Material.Outlined.Workspaces, "Silos"),
        new("files", Icons.Material.Outlined.Folder, "Files"),
        new("jobs", Icons.Material.Outlined.Bolt, "Jobs", IsInBar: true),
        new("streams", Icons.Material.Outlined.Waves, "Streams"),
        new("sql", Icons.Material.Outlined.TableView, "SQL", Role: ApiRoles.OfPage(typeof(Pages.Sql))),
        new("learning", Icons.Material.Outlined.ModelTraining, "Learning"),
        new("transactions", Icons.Material.Outlined.SwapHoriz, "Transactions"),
        new("sagas", Icons.Material.Outlined.AltRoute, "Sagas", IsInBar: true),
        new("schedules", Icons.Material.Outlined.Schedule, "Schedules"),
        new("locks", Icons.Material.Outlined.Lock, "Locks", IsInBar: true),
        new("registers", Icons.Material.Outlined.Layers, "Registers"),
    ];
}
