using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using Microsoft.Playwright;

namespace Cluster.Browser;

public sealed class LoneDashboardTests(LoneDashboard dashboard, Chromium chromium) : IClassFixture<LoneDashboard>
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Program_WithAndWithoutTheToken_IsLetInAndRefused()
    {
        Assert.Equal(HttpStatusCode.Unauthorized, (await dashboard.Http.GetAsync("/api/health", Cancel)).StatusCode);
        Assert.Equal(HttpStatusCode.Unauthorized, (await dashboard.Http.GetAsync("/orleans/version", Cancel)).StatusCode);
        Assert.Equal(HttpStatusCode.Unauthorized, (await dashboard.Http.GetAsync("/openapi/v1.json", Cancel)).StatusCode);
        Assert.Equal(HttpStatusCode.Unauthorized, (await dashboard.Http.PostAsync("/_blazor/negotiate", null, Cancel)).StatusCode);
        Assert.Equal(HttpStatusCode.Unauthorized, (await dashboard.GetAsync("/api/health", LoneDashboard.Token + "x")).StatusCode);

        var health = await (await dashboard.GetAsync("/api/health", LoneDashboard.Token)).Content.ReadFromJsonAsync<JsonElement>(Cancel);
        Assert.Equal("Unhealthy", health.GetProperty("status").GetString());
    }

    [Fact]
    public async Task Api_BeforeThereIsACluster_IsUnavailableAndSaysWhy()
    {
        foreach (var path in new[] { "/api/silos", "/api/jobs", "/orleans/ClusterStats" })
        {
            var answer = await dashboard.GetAsync(path, LoneDashboard.Token);
            Assert.Equal(HttpStatusCode.ServiceUnavailable, answer.StatusCode);
            Assert.Contains("No silo has answered yet", await answer.Content.ReadAsStringAsync(Cancel), StringComparison.Ordinal);
        }

        var resources = await dashboard.GetAsync("/api/resources", LoneDashboard.Token);
        Assert.Equal(HttpStatusCode.NotFound, resources.StatusCode);
        Assert.Contains("Aspire", await resources.Content.ReadAsStringAsync(Cancel), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Health_WithNoClusterToBeFound_BecomesDegraded_SinceTheDashboardServes()
    {
        var answer = await Polling.UntilAsync(
            () => dashboard.Http.GetAsync("/health", Cancel), answer => answer.StatusCode == HttpStatusCode.OK,
                "the dashboard to give up waiting");

        var health = await answer.Content.ReadFromJsonAsync<JsonElement>(Cancel);
        Assert.Equal("Degraded", health.GetProperty("status").GetString());
        Assert.Contains(
            "No silo has answered yet",
            health.GetProperty("entries").GetProperty("cluster").GetProperty("description").GetString(),
            StringComparison.Ordinal);
    }

    [LongestFact]
    public async Task Page_WhoseDashboardIsGoneForAnHour_LooksStale_AndContinuesWhenItIsBack()
    {
        await using var tab = await chromium.OpenAsync(dashboard.Url);
        await tab.Page.Context.SetExtraHTTPHeadersAsync(
            new Dictionary<string, string> { ["Authorization"] = $"Bearer {LoneDashboard.Token}" });
        await tab.Page.Clock.InstallAsync();
        await tab.GoAsync("/");
        var (banner, health) = (tab.Page.GetByText("The dashboard is not responding."), tab.Page.Locator(".page-header .badge"));
        var tile = tab.Page.Locator(".capability > header").First;
        await Expect(tab.Page.Locator(".members > :not(h2)").First).ToHaveCSSAsync("filter", "grayscale(1)");
        await Expect(tile).ToHaveCSSAsync("filter", "none");

        await dashboard.StopAsync();
        try
        {
            await Expect(banner).ToBeVisibleAsync();
            await Expect(health).ToBeHiddenAsync();
            await Expect(tile).ToHaveCSSAsync("filter", "grayscale(1)");
            for (var minute = 0; minute < 60; minute++)
                await tab.Page.Clock.FastForwardAsync("01:00");

            await tab.ShootAsync("dashboard-gone", fullPage: false);
        }
        finally
        {
            await dashboard.StartAsync(LoneDashboard.Token);
        }

        await Expect(health).ToBeVisibleAsync();
        await Expect(banner).ToBeHiddenAsync();
    }

    [LongFact]
    public async Task Browser_SignsInOnce_AndSeesWhatIsMissing()
    {
        await using var tab = await chromium.OpenAsync(dashboard.Url);
        await tab.Page.GotoAsync("/resources");
        await Expect(tab.Page.GetByLabel("Token")).ToBeVisibleAsync();
        await tab.ShootBothWidthsAsync("sign-in");

        await tab.Page.GetByLabel("Token").FillAsync("wrong");
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Sign in" }).ClickAsync();
        await Expect(tab.Page.GetByText("Invalid token")).ToBeVisibleAsync();
        await tab.Page.GetByLabel("Token").FillAsync(LoneDashboard.Token);
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Sign in" }).ClickAsync();

        await Expect(tab.Page.GetByRole(AriaRole.Heading, new() { Name = "Resources are managed elsewhere" })).ToBeVisibleAsync();
        await Expect(tab.Page.Locator(".banner")).ToContainTextAsync("No silo has answered yet");
        await tab.ShootAsync("resources-elsewhere");
        await tab.NavigateAsync("/", "Overview");
        await Expect(tab.Page.Locator(".page-header")).ToContainTextAsync("Unreachable");
        await Expect(tab.Page.Locator(".capability .badge")).ToHaveTextAsync(Enumerable.Repeat("Unavailable", 8));
        await tab.ShootAsync("overview-no-cluster");
    }

    [LongFact]
    public async Task Link_ClickedWhileThePageConnects_StaysOnItsTarget()
    {
        await using var tab = await chromium.OpenAsync(dashboard.Url);
        await tab.Page.SetExtraHTTPHeadersAsync([new("Authorization", $"Bearer {LoneDashboard.Token}")]);

        // Hold back the message that tells the server which page to render.
        await tab.Page.AddInitScriptAsync("""
            const send = WebSocket.prototype.send;
            WebSocket.prototype.send = function (data) {
                if (location.pathname === "/resources" && data.byteLength && new TextDecoder().decode(data).includes("StartCircuit"))
                    window.release = () => send.call(this, data);
                else
                    send.call(this, data);
            };
            """);
        await tab.Page.GotoAsync("/resources");
        await tab.Page.EvaluateAsync("async () => { while (!window.release) await new Promise(done => setTimeout(done, 20)); }");

        await tab.Page.GetByRole(AriaRole.Link, new() { Name = "Overview" }).First.ClickAsync();
        await Expect(tab.Page.Locator("h1")).ToHaveTextAsync("Overview");
        await tab.Page.EvaluateAsync("window.release?.()");

        Assert.Equal("Overview", await tab.Page.Locator("main[aria-busy=false] h1").InnerTextAsync());
    }
}
