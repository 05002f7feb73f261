using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Playwright;

namespace Cluster.Browser;

[Collection(ClusterCollection.Name)]
public sealed class PagesTests(RunningCluster cluster, Chromium chromium)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public static TheoryData<string, string> Pages => new()
    {
        { "/", "Overview" },
        { "/resources", "Resources" },
        { "/silos", "Silos" },
        { "/files", "Files" },
        { "/jobs", "Jobs" },
        { "/jobs/new", "New job" },
        { "/streams", "Streams" },
        { "/sql", "SQL" },
        { "/learning", "Learning" },
        { "/locks", "Locks" },
        { "/registers", "Registers" },
        { "/transactions", "Transactions" },
        { "/sagas", "Sagas" },
        { "/no-such-page", "Not found" },
    };

    [Theory, MemberData(nameof(Pages))]
    public Task Page_OnDeskAndPhoneByDayAndNight_FitsAndLoadsNothingFromOutside(string path, string title) => chromium.ShootAllAsync(
        cluster.Url,
        path,
        title.Replace(' ', '-').ToLowerInvariant(),
        tab => Expect(tab.Page.GetByRole(AriaRole.Heading, new() { Name = title, Level = 1 })).ToBeVisibleAsync(),
        isLive: false);

    [Fact]
    public async Task EveryLink_OfEveryPage_LeadsSomewhere()
    {
        await cluster.HealthyAsync();
        using (var job = await cluster.Http.PostAsJsonAsync(
            "api/jobs/wordcount", new { paths = new[] { Repository.Text("austen-emma.txt") } }, Cancel))
        using (var register = await cluster.Http.PutAsJsonAsync("api/registers/linked", new { value = "x" }, Cancel))
        {
            Assert.True(job.IsSuccessStatusCode && register.IsSuccessStatusCode);
        }

        await using var tab = await chromium.OpenAsync(cluster.Url);
        var left = new Queue<string>(Pages.Select(page => page.Data.Item1));
        var seen = new HashSet<string>(left, StringComparer.Ordinal);
        var dead = new List<string>();
        while (left.TryDequeue(out var at))
        {
            await tab.GoAsync(at);
            await Expect(tab.Page.GetByText(new Regex("^(Asking|Looking) "))).ToHaveCountAsync(0);
            foreach (var link in await tab.Page.Locator("a[href]:not([download])")
                .EvaluateAllAsync<string[]>("links => links.map(link => link.href.split('#')[0])"))
            {
                // One job, register and so on stands for all of its kind. Only what this machine serves is asked for.
                var kind = Regex.Replace(link.Split('?')[0], "(?<=/(jobs|sagas)/)(?!new)[^/]+$", "*")
                    + Regex.Replace(
                        link.Contains('?', StringComparison.Ordinal) ? link[link.IndexOf('?', StringComparison.Ordinal)..] : "", "=[^&]*",
                        "=*");
                if (!seen.Add(kind) || !new Uri(link).IsLoopback)
                {
                    continue;
                }

                using var answer = await cluster.Http.GetAsync(link, Cancel);
                if (!answer.IsSuccessStatusCode)
                {
                    dead.Add($"{at} links to {link}: {(int)answer.StatusCode}");
                }
                else if (new Uri(link) is { AbsolutePath: not ("/orleans" or "/scalar") } url
                    && url.Authority == cluster.Http.BaseAddress!.Authority)
                {
                    left.Enqueue(url.PathAndQuery);
                }
            }
        }

        Assert.Empty(dead);
        Assert.Contains(seen, link => link.Contains("/jobs/*", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("/jobs?show=many&state=lost&since=x", "Jobs")]
    [InlineData("/locks?state=lost&since=1h", "Locks")]
    [InlineData("/locks?name=a&semaphore=perhaps", "a")]
    [InlineData("/registers?kind=odd&state=", "Registers")]
    [InlineData("/registers?name=a&type=odd", "a")]
    public async Task Page_AskedForWhatThereIsNot_IsDrawn(string path, string title)
    {
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync(path);

        await Expect(tab.Page.GetByRole(AriaRole.Heading, new() { Name = title, Level = 1, Exact = true })).ToBeVisibleAsync();
        await Expect(tab.Page.Locator(".empty, .card .muted").First).ToBeVisibleAsync();
        await Expect(tab.Page.GetByText("This page could not be drawn")).ToHaveCountAsync(0);
    }

    [Fact]
    public async Task Navigation_OnAPhone_NamesEveryPage()
    {
        await using var tab = await chromium.OpenAsync(cluster.Url, width: 390, height: 844);
        await tab.GoAsync("/");
        var bar = tab.Page.GetByRole(AriaRole.Navigation, new() { Name = "Pages" });
        foreach (var name in new[] { "Overview", "Jobs", "Sagas", "Locks", "More" })
        {
            await Expect(bar.GetByText(name, new() { Exact = true })).ToBeVisibleAsync();
        }

        foreach (var name in new[] { "Resources", "Silos", "Files", "SQL", "Learning", "Transactions", "Registers" })
        {
            await bar.GetByRole(AriaRole.Button, new() { Name = "More" }).ClickAsync();
            await tab.ShootAsync("navigation-390", fullPage: false);
            await tab.Page.GetByRole(AriaRole.Menuitem, new() { Name = name }).ClickAsync();
            await Expect(tab.Page.GetByRole(AriaRole.Heading, new() { Name = name, Level = 1 })).ToBeVisibleAsync();
        }
    }

    [Fact]
    public async Task Overview_WithThreeSilos_ShowsThemAndTheResources()
    {
        await cluster.HealthyAsync();
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/");

        await Expect(tab.Page.Locator(".constellation .node")).ToHaveCountAsync(3);
        await Expect(tab.Page.Locator(".page-header")).ToContainTextAsync("3 silos are active");
        await Expect(tab.Page.Locator(".glance-list li", new() { HasText = "silo-2" })).ToContainTextAsync("Running");
    }

    [Fact]
    public async Task Silos_AfterSomeSamples_ShowChartsOfEachSilo()
    {
        await cluster.HealthyAsync();
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/silos");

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

        await tab.Page.GetByRole(AriaRole.Radio, new() { Name = "As the system" }).ClickAsync();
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
        await Expect(tab.Page.GetByText("Skip to the content")).ToBeFocusedAsync();
        var resources = tab.Page.GetByRole(AriaRole.Link, new() { Name = "Resources" }).First;
        for (var presses = 0; presses < 10 && !await resources.EvaluateAsync<bool>("link => link === document.activeElement"); presses++)
        {
            await tab.Page.Keyboard.PressAsync("Tab");
        }

        await Expect(resources).ToBeFocusedAsync();
        await tab.Page.Keyboard.PressAsync("Enter");
        await Expect(tab.Page.GetByRole(AriaRole.Heading, new() { Name = "Resources", Level = 1 })).ToBeVisibleAsync();
    }

    [Theory]
    [InlineData("/scalar", "Everything that the dashboard does")]
    [InlineData("/orleans", "Req/sec")]
    public async Task ForeignPage_WithoutTheInternet_Works(string path, string shows)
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

        await Expect(tab.Page.GetByText(shows).First).ToBeVisibleAsync(new() { Timeout = Patience.Milliseconds });
        shown.SetResult();
        await tab.ShootAsync(path.Trim('/'), fullPage: false);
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
