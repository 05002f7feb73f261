using System.Diagnostics;
using Cluster.LocalHosting.Control;
using Microsoft.Data.Sqlite;
using Microsoft.Playwright;
using Orleans.Runtime;

namespace Cluster.Browser;

[Collection(ClusterCollection.Name)]
public sealed class ResourcesPageTests(RunningCluster cluster, Chromium chromium)
{
    [LongestFact]
    public async Task WithoutAspire_ThePageShowsLogs_StopsAndStartsSilos_AndReportsAnOutage()
    {
        await cluster.HealthyAsync();
        await using var dashboard = await cluster.AnotherDashboardAsync([]);
        await using var tab = await chromium.OpenAsync(dashboard.Url);
        await tab.GoAsync("/resources");

        // A banner that goes away during the click would move the button.
        await Expect(tab.Page.Locator(".banner")).ToHaveCountAsync(0);
        await Row(tab, "silo-1").GetByRole(AriaRole.Button, new() { Name = "Log" }).ClickAsync();
        var log = tab.Page.GetByRole(AriaRole.Dialog, new() { Name = "Log of silo-1" });
        await Expect(log.Locator(".log-line").First).ToBeVisibleAsync();
        await tab.ShootAsync("log", fullPage: false);

        await log.GetByPlaceholder("Filter").FillAsync("no line of a log says this");
        await Expect(log.Locator(".log-line")).ToHaveCountAsync(0);
        await tab.Page.Keyboard.PressAsync("Escape");
        await Expect(log).ToHaveCountAsync(0);

        await ActAsync(tab, "silo-3", "Stop");
        var question = tab.Page.GetByRole(AriaRole.Dialog);
        await Expect(question).ToContainTextAsync("The silo drains first");
        await Expect(tab.Page.GetByRole(AriaRole.Menuitem)).ToHaveCountAsync(0);
        await question.GetByRole(AriaRole.Button, new() { Name = "Stop" }).ClickAsync();
        string[] others = ["silo-1", "silo-2"];
        await Task.WhenAll(others.Select(silo => cluster.Control.StopAsync(silo, TestContext.Current.CancellationToken)));
        await Expect(Row(tab, "silo-3")).ToContainTextAsync("Exited");
        await Expect(tab.Page.Locator(".banner")).ToContainTextAsync("The cluster cannot be reached");
        await tab.NavigateAsync("/jobs", "Jobs");
        await tab.NavigateAsync("/resources", "Resources");
        await tab.ShootBothWidthsAsync("no-silo");

        await ActAsync(tab, "silo-3", "Start");
        await Task.WhenAll(others.Select(silo => cluster.Control.StartAsync(silo, TestContext.Current.CancellationToken)));
        await cluster.HealthyAsync();
        await Expect(Row(tab, "silo-3")).ToContainTextAsync("Running");
        await Expect(tab.Page.Locator(".banner")).ToHaveCountAsync(0);
    }

    [LongestFact]
    public async Task UnderAspire_ThePageLinksToItsLogs_AndScalesUpAndDown()
    {
        await cluster.HealthyAsync();
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/resources");

        await Expect(tab.Page.GetByRole(AriaRole.Link, new() { Name = "Aspire's dashboard" })).ToBeVisibleAsync();
        await Expect(tab.Page.GetByRole(AriaRole.Button, new() { Name = "Log" })).ToHaveCountAsync(0);

        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Add a silo" }).ClickAsync();
        await Expect(Row(tab, "silo-4")).ToContainTextAsync("Running", new() { Timeout = Polling.Milliseconds });
        await cluster.HealthyAsync(silos: 4);
        await tab.ShootAsync("resources-scaled");

        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Remove a silo" }).ClickAsync();
        await Expect(Row(tab, "silo-4")).ToHaveCountAsync(0, new() { Timeout = Polling.Milliseconds });
        // A drained silo is not reported as a problem.
        await cluster.HealthyAsync(silos: 3);
    }

    [LongestFact]
    public async Task Silo_Killed_ShowsInABannerThatHealsByItself()
    {
        await cluster.HealthyAsync();
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/");
        await Expect(tab.Page.Locator(".banner")).ToHaveCountAsync(0);

        var silo = await cluster.ResourceAsync("silo-2");
        using (var process = Process.GetProcessById(silo.ProcessId!.Value))
            process.Kill();

        await Expect(tab.Page.Locator(".banner")).ToContainTextAsync("silo-2", new() { Timeout = Polling.Milliseconds });
        await tab.ShootAsync("silo-killed");
        await cluster.HealthyAsync();
        await Expect(tab.Page.Locator(".banner")).ToHaveCountAsync(0, new() { Timeout = Polling.Milliseconds });
        Assert.True((await cluster.ResourceAsync("silo-2")).Restarts > silo.Restarts);
    }

    [LongestFact]
    public async Task Silo_ThatKeepsDying_IsReportedWhileItWaitsForItsRestart()
    {
        await cluster.HealthyAsync();
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/");

        // The restart delay doubles with each crash. Membership evicts the silo long before the last delay ends.
        ResourceStatus silo;
        do
        {
            silo = await Polling.UntilAsync(() => cluster.ResourceAsync("silo-2"), now => now.ProcessId is not null, "silo-2 to start");
            Assert.InRange(silo.ProcessId!.Value, 1, int.MaxValue);
            using var process = Process.GetProcessById(silo.ProcessId.Value);
            process.Kill();
            silo = await Polling.UntilAsync(() => cluster.ResourceAsync("silo-2"), now => now.ProcessId != process.Id, "silo-2 to end");
        }
        while (silo.Reason?.EndsWith("after 30 s", StringComparison.Ordinal) != true);

        await Expect(tab.Page.Locator(".banner")).ToContainTextAsync("silo-2 died and is waiting for its restart");
        await cluster.Control.RestartAsync("silo-2", TestContext.Current.CancellationToken);
        await cluster.HealthyAsync();
    }

    // A restarted silo may join before its predecessor has been evicted.
    [LongestFact]
    public async Task Pages_WithTwoMembersOfOneName_KeepUpdating()
    {
        await cluster.HealthyAsync();
        await using var overview = await chromium.OpenAsync(cluster.Url);
        await using var silos = await chromium.OpenAsync(cluster.Url);
        await overview.GoAsync("/");
        await silos.GoAsync("/silos");
        var address = $"127.0.0.1:{FreePorts.Take(1)[0]}@1";

        // Not Joining: the silos would probe it, and might evict it before the dashboard has seen it.
        foreach (var (status, members) in new[] { (SiloStatus.Created, 4), (SiloStatus.Dead, 3) })
        {
            await using var table = new SqliteConnection($"Data Source={Path.Combine(cluster.Folder, "data", "cluster.db")};Pooling=False");
            await table.OpenAsync(TestContext.Current.CancellationToken);
            await using var write = table.CreateCommand();
            write.CommandText = """
                BEGIN IMMEDIATE;
                INSERT OR REPLACE INTO ClusterMember
                SELECT ClusterId, $address, 0, $status, 0, 'localhost', 'silo-2', NULL, 0, 0, '[]', $now, $now FROM ClusterVersion;
                UPDATE ClusterVersion SET Version = Version + 1;
                COMMIT;
                """;
            write.Parameters.AddRange([new("$address", address), new("$status", (int)status), new("$now", DateTime.UtcNow.Ticks)]);
            await write.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);

            await Expect(overview.Page.Locator(".members li")).ToHaveCountAsync(members);
            await Expect(silos.Page.Locator(".card.silo")).ToHaveCountAsync(members);
        }
    }

    [Fact]
    public async Task LogOfTheAppHost_WhichDevelopersRead_HasAspiresLinkWithoutItsToken()
    {
        var log = await cluster.Http.GetStringAsync("api/resources/apphost/logs?tail=1000", TestContext.Current.CancellationToken);

        Assert.Contains("/login?t=(hidden)", log, StringComparison.Ordinal);
        Assert.DoesNotMatch(@"/login\?t=\w", log);
    }

    private static ILocator Row(Tab tab, string resource) => tab.Page.Locator($"[data-resource={resource}]");

    private static async Task ActAsync(Tab tab, string resource, string action)
    {
        await Row(tab, resource).GetByRole(AriaRole.Button, new() { Name = $"Actions on {resource}" }).ClickAsync();
        await tab.Page.GetByRole(AriaRole.Menuitem, new() { Name = action, Exact = true }).ClickAsync();
    }
}
