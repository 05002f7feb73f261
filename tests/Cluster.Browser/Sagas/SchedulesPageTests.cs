using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;

namespace Cluster.Browser;

[Collection(ClusterCollection.Name)]
public sealed class SchedulesPageTests(RunningCluster cluster, Chromium chromium)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [LongFact]
    public async Task Schedule_IsPausedAndTriggered_AndShowsWhyItsRunFailed()
    {
        await cluster.HealthyAsync();
        using var host = await cluster.ConnectAsync();
        var schedules = host.Services.GetRequiredService<ClusterClient>().Schedules;
        var script = "-- Old orders first.\nDELETE FROM no_orders WHERE note = '<b>old</b>';\nVACUUM no_orders;";
        await schedules.SetAsync(new("leap-day", "0 2 29 2 *") { TimeZone = "Europe/Berlin", Sql = script }, Cancel);
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/schedules");
        var card = tab.Page.Locator("[data-schedule='leap-day']");
        await Expect(card).ToContainTextAsync("-02-29 01:00:00 UTC");

        await card.GetByRole(AriaRole.Button, new() { Name = "Pause" }).ClickAsync();
        await Expect(card.GetByRole(AriaRole.Button, new() { Name = "Resume" })).ToBeVisibleAsync();

        // The slow double click gives the page time to show the first run, so the second click would name a current state.
        await card.GetByRole(AriaRole.Button, new() { Name = "Run now" }).DblClickAsync(new() { Delay = 400 });

        await Expect(card.Locator("tbody")).ToContainTextAsync("Failed");
        await Expect(card.Locator("tbody")).ToContainTextAsync("no_orders");
        Assert.Equal(script, await card.Locator(".script").InnerTextAsync());
        Assert.Single((await schedules.ListAsync(Cancel)).Single(one => one.Definition.Name == "leap-day").Runs);
        await tab.ShootBothWidthsAsync("schedules");
        await schedules.DeleteAsync("leap-day", Cancel);
    }
}
