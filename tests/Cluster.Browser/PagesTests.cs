using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Playwright;

namespace Cluster.Browser;

[Collection(ClusterCollection.Name)]
public sealed class PagesTests(RunningCluster cluster, Chromium chromium)
{
    private static readonly (string Path, string Title)[] Pages =
    [
        ("/", "Overview"),
        ("/resources", "Resources"),
        ("/silos", "Silos"),
        ("/files", "Files"),
        ("/jobs", "Jobs"),
        ("/jobs/new", "New job"),
        ("/streams", "Streams"),
        ("/sql", "SQL"),
        ("/learning", "Learning"),
        ("/locks", "Locks"),
        ("/registers", "Registers"),
        ("/transactions", "Transactions"),
        ("/sagas", "Sagas"),
        ("/schedules", "Schedules"),
    ];

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task EveryPage_FitsTheScreen_AndHasNoDeadLink()
    {
        await cluster.HealthyAsync();
        using (var job = await cluster.Http.PostAsJsonAsync(
            "api/jobs/wordcount", new { paths = new[] { Repository.Text("austen-emma.txt") } }, Cancel))
        using (var register = await cluster.Http.PutAsJsonAsync("api/registers/linked", new { value = "x" }, Cancel))
            Assert.True(job.IsSuccessStatusCode && register.IsSuccessStatusCode);

        await using var tab = await chromium.OpenAsync(cluster.Url, prefers: ColorScheme.Dark);
        List<string> links = [];
        await tab.GoAsync("/no-such-page");
        await Expect(tab.Page.Locator("h1")).ToHaveTextAsync("Not found");
        await CheckAsync("not-found");
        await tab.GoAsync("/");
        foreach (var (path, title) in Pages)
        {
            await tab.NavigateAsync(path, title);
            await CheckAsync(title.Replace(' ', '-').ToLowerInvariant());
        }

        await tab.GoAsync(links.First(link => Regex.IsMatch(link, "/jobs/(?!new)")));
        await CheckAsync("job");

        // Follow one link of each kind (job, register and so on), and only links to this machine.
        await Assert.AllAsync(
            links.Where(link => new Uri(link).IsLoopback)
                .DistinctBy(link => Regex.Replace(link, "(?<=/(jobs|sagas)/)(?!new).+|=[^&]*", "*")),
            async link => await Expect(await tab.Page.APIRequest.GetAsync(link)).ToBeOKAsync());

        async Task CheckAsync(string name)
        {
            await Expect(tab.Page.GetByText(new Regex("^(Loading|Connecting|Asking|Looking).*…"))).ToHaveCountAsync(0);
            await tab.ShootBothWidthsAsync($"page-{name}");
            links.AddRange(await tab.Page.Locator("a[href]:not([download])").EvaluateAllAsync<string[]>("all => all.map(a => a.href)"));
        }
    }

    [LongFact]
    public async Task EveryPage_CheckedByAxeCore_HasNoFinding()
    {
        var axe = (Environment.GetEnvironmentVariable("NODE_PATH") ?? "").Split(Path.PathSeparator)
            .Select(folder => Path.Combine(folder, "axe-core", "axe.min.js")).FirstOrDefault(File.Exists);
        Assert.SkipWhen(axe is null, "No folder of NODE_PATH has the npm package axe-core.");
        await cluster.HealthyAsync();
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/no-such-page");
        await tab.Page.EvaluateAsync(await File.ReadAllTextAsync(axe!, Cancel));

        List<string> findings = [];
        foreach (var (path, title) in Pages)
        {
            await tab.NavigateAsync(path, title);
            await Expect(tab.Page.GetByText(new Regex("^(Loading|Connecting|Asking|Looking).*…"))).ToHaveCountAsync(0);
            await Expect(tab.Page.Locator(".sql-editor:not(:has(.cm-editor))")).ToHaveCountAsync(0);
            findings.AddRange((await Polling.UntilAsync(CheckAsync, found => found is not null, $"{path} to have current figures"))!);
        }

        Assert.True(findings.Count == 0, string.Join('\n', findings));

        // After a slow reading, a page fades its figures on purpose. The result is null if it was faded at any time of the check.
        Task<string[]?> CheckAsync() => tab.Page.EvaluateAsync<string[]?>("""
            async () => {
                const isFaded = () => document.querySelector('.offline, .banner.bad, .notice.outdated, .stale') !== null;
                let wasFaded = isFaded();
                const changes = new MutationObserver(() => wasFaded ||= isFaded());
                changes.observe(document, { subtree: true, childList: true, attributeFilter: ['class'] });
                const { violations } = await axe.run();
                changes.disconnect();
                return wasFaded ? null : violations.flatMap(
                    rule => rule.nodes.map(node => `${location.pathname}: ${node.html}: ${node.failureSummary}`));
            }
            """);
    }

    [Fact]
    public async Task Page_WithInvalidParameters_IsDisplayed()
    {
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/silos");
        foreach (var (path, title) in new[]
        {
            ("/jobs?show=many&state=lost&since=x", "Jobs"),
            ("/locks?state=lost&since=1h", "Locks"),
            ("/locks?name=a&semaphore=perhaps", "a"),
            ("/registers?kind=odd&state=", "Registers"),
            ("/registers?name=a&type=odd", "a"),
        })
        {
            await tab.NavigateAsync(path, title);
            await Expect(tab.Page.Locator(".empty, .card .muted").First).ToBeVisibleAsync();
            await Expect(tab.Page.GetByText("This page could not be displayed")).ToHaveCountAsync(0);
        }
    }

    [Fact]
    public async Task Navigation_OnAPhone_NamesEveryPage()
    {
        await using var tab = await chromium.OpenAsync(cluster.Url, width: 390, height: 844);
        await tab.GoAsync("/");
        var bar = tab.Page.GetByRole(AriaRole.Navigation, new() { Name = "Pages" });
        foreach (var name in new[] { "Overview", "Jobs", "Sagas", "Locks", "More" })
            await Expect(bar.GetByText(name, new() { Exact = true })).ToBeVisibleAsync();

        await bar.GetByRole(AriaRole.Button, new() { Name = "More" }).ClickAsync();
        await Expect(tab.Page.GetByRole(AriaRole.Menuitem))
            .ToHaveTextAsync(["Resources", "Silos", "Files", "Streams", "SQL", "Learning", "Transactions", "Schedules", "Registers"]);
        await tab.ShootAsync("navigation-390", fullPage: false);
        await tab.Page.GetByRole(AriaRole.Menuitem, new() { Name = "Silos" }).ClickAsync();
        await Expect(tab.Page.Locator("h1")).ToHaveTextAsync("Silos");
    }

    [Fact]
    public async Task OverviewAndSilos_WithThreeSilos_ShowEachWithItsCharts()
    {
        await cluster.HealthyAsync();
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/");

        await Expect(tab.Page.Locator(".members li")).ToHaveCountAsync(3);
        await Expect(tab.Page.Locator(".page-header")).ToContainTextAsync("3 silos are active");
        await Expect(tab.Page.Locator(".card:not(.members) .summary-list li", new() { HasText = "silo-2" })).ToContainTextAsync("Running");

        await tab.NavigateAsync("/silos", "Silos");
        foreach (var silo in new[] { "silo-1", "silo-2", "silo-3" })
        {
            var card = tab.Page.Locator($"[data-silo={silo}]");
            await Expect(card).ToContainTextAsync("Active");
            await Expect(card.Locator(".spark").Filter(new() { Has = tab.Page.Locator("path.line") })).ToHaveCountAsync(3);
            await Expect(card.GetByRole(AriaRole.Img, new() { NameRegex = new Regex("Memory: now [0-9.]+ MB") })).ToBeVisibleAsync();
        }
    }

    [Fact]
    public async Task Theme_ChosenAgainstTheSystem_IsRememberedAndFollowsTheSystemOtherwise()
    {
        await using var tab = await chromium.OpenAsync(cluster.Url, prefers: ColorScheme.Dark);
        await tab.GoAsync("/");
        Assert.True(await IsDarkAsync(tab));

        await tab.Page.GetByRole(AriaRole.Radio, new() { Name = "Light" }).ClickAsync();
        await tab.Page.WaitForFunctionAsync("() => getComputedStyle(document.documentElement).colorScheme === 'light'");
        Assert.False(await IsDarkAsync(tab));
        await tab.GoAsync("/silos");
        Assert.False(await IsDarkAsync(tab));

        await tab.Page.GetByRole(AriaRole.Radio, new() { Name = "System" }).ClickAsync();
        await tab.Page.WaitForFunctionAsync("() => getComputedStyle(document.documentElement).colorScheme === 'dark'");
        await tab.Page.EmulateMediaAsync(new() { ColorScheme = ColorScheme.Light });
        await tab.Page.WaitForFunctionAsync("() => getComputedStyle(document.documentElement).colorScheme === 'light'");
    }

    [Fact]
    public async Task Keyboard_FromTheTop_ReachesTheContentAndThePages()
    {
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/");

        await tab.Page.EvaluateAsync("() => { document.body.tabIndex = -1; document.body.focus(); }");
        await tab.Page.Keyboard.PressAsync("Tab");
        await Expect(tab.Page.GetByText("Skip to content")).ToBeFocusedAsync();
        var resources = tab.Page.GetByRole(AriaRole.Link, new() { Name = "Resources" }).First;
        for (var presses = 0; presses < 10 && !await resources.EvaluateAsync<bool>("link => link === document.activeElement"); presses++)
            await tab.Page.Keyboard.PressAsync("Tab");

        await Expect(resources).ToBeFocusedAsync();
        await Expect(resources).ToHaveCSSAsync("outline-style", "solid");
        await tab.Page.Keyboard.PressAsync("Enter");
        var heading = tab.Page.GetByRole(AriaRole.Heading, new() { Name = "Resources", Level = 1 });
        await Expect(heading).ToBeFocusedAsync();

        var button = tab.Page.Locator("main .mud-button-root:enabled").First;
        await button.FocusAsync();
        await Expect(button).ToHaveCSSAsync("outline-style", "solid");
        await tab.Page.GetByText("Skip to content").PressAsync("Enter");
        await Expect(heading).ToBeFocusedAsync();
        await Expect(tab.Page).ToHaveURLAsync($"{cluster.Url}/resources");
    }

    [Theory]
    [InlineData("/scalar", "Use and operate the cluster", "dashboard")]
    [InlineData("/orleans", "Req/sec", "← Back to Cluster")]
    public async Task ForeignPage_WithoutTheInternet_WorksAndLinksBack(string path, string shows, string link)
    {
        await cluster.HealthyAsync();
        await using var tab = await chromium.OpenAsync(cluster.Url);

        // Orleans' page throws if its statistics arrive before its first counters, as they can on a busy machine. It recovers by itself.
        var shown = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await tab.Page.RouteAsync("**/orleans/ClusterStats", async route =>
        {
            await shown.Task;
            await route.ContinueAsync();
        });
        await tab.Page.GotoAsync(path);

        await Expect(tab.Page.GetByText(shows).First).ToBeVisibleAsync(new() { Timeout = Polling.Milliseconds });
        shown.SetResult();
        await tab.ShootAsync(path.Trim('/'), fullPage: false);
        await Expect(tab.Page.Locator("body.dark-mode")).ToHaveCountAsync(0);
        var back = tab.Page.GetByRole(AriaRole.Link, new() { Name = link, Exact = true });
        Assert.Equal($"{cluster.Url}/", await back.EvaluateAsync<string>("link => link.href"));
    }

    [Fact]
    public async Task OrleansCounters_OfASilo_StartWhenTheyAreAskedFor()
    {
        await cluster.HealthyAsync();
        var overview = await cluster.Http.GetFromJsonAsync<JsonElement>("/orleans/DashboardCounters", Cancel);
        var silo = overview.GetProperty("hosts").EnumerateArray().First(host => host.GetProperty("status").GetString() == "Active");

        await Eventually.GivesAsync(
            () => cluster.Http.GetStringAsync($"/orleans/SiloCounters/{silo.GetProperty("siloAddress")}", Cancel),
            counters => counters.Contains("orleans-", StringComparison.Ordinal));
    }

    private static async Task<bool> IsDarkAsync(Tab tab)
    {
        var ground = await tab.Page.EvaluateAsync<string>("getComputedStyle(document.body).backgroundColor");
        var channels = Regex.Matches(ground, "[0-9]+").Take(3)
            .Select(channel => int.Parse(channel.Value, System.Globalization.CultureInfo.InvariantCulture));
        return channels.Sum() < 3 * 128;
    }
}
