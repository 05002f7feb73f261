using System.Net;
using System.Text.Json.Nodes;
using Microsoft.Playwright;

namespace Cluster.Browser;

public sealed class SignInTests(LoneDashboard dashboard, Chromium chromium) : IClassFixture<LoneDashboard>
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("/")]
    [InlineData("/resources")]
    public async Task LinkToAspire_IsShownToOperatorsOnly(string page)
    {
        Assert.Contains(LoneDashboard.Aspire, await PageAsync(page, LoneDashboard.Token), StringComparison.Ordinal);
        Assert.DoesNotContain("t=secret", await PageAsync(page, LoneDashboard.ViewersToken), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/")]
    [InlineData("/registers")]
    [InlineData("/jobs/new")]
    public async Task Page_SaysWhoIsSignedIn(string page)
    {
        Assert.Contains(">Shared token</strong>", await PageAsync(page, LoneDashboard.Token), StringComparison.Ordinal);
        Assert.Contains(">vera</strong>", await PageAsync(page, LoneDashboard.ViewersToken), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("acquire")]
    [InlineData("renew")]
    [InlineData("release")]
    public async Task CallOfALock_IsRefusedToAViewer(string call)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, $"/api/locks/x/{call}");
        request.Headers.Authorization = new("Bearer", LoneDashboard.ViewersToken);

        Assert.Equal(HttpStatusCode.Forbidden, (await dashboard.Http.SendAsync(request, Cancel)).StatusCode);
    }

    [Fact]
    public async Task OpenApi_SaysThatCallsTakeABearerToken()
    {
        var document = JsonNode.Parse(await PageAsync("/openapi/v1.json", LoneDashboard.Token))!;

        Assert.Equal("""[{"bearer":[]}]""", document["security"]!.ToJsonString());
        Assert.Equal("bearer", (string?)document["components"]!["securitySchemes"]!["bearer"]!["scheme"]);
    }

    [Fact]
    public async Task Metrics_TakeAViewersToken_AndAreNotMeasuredBeforeTheFirstScrape()
    {
        Assert.Equal(HttpStatusCode.Unauthorized, (await dashboard.Http.GetAsync("/metrics", Cancel)).StatusCode);

        var first = await PageAsync("/metrics", LoneDashboard.ViewersToken);

        Assert.Contains("cluster_health_status", first, StringComparison.Ordinal);
        Assert.DoesNotContain("http_route=\"/alive\"", first, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Cookie_EndsWithItsTokenOrASignOut_AndOutlivesARestart()
    {
        await using var own = new LoneDashboard();
        await own.InitializeAsync();
        using var shared = await SignInAsync(own, LoneDashboard.Token);
        using var viewer = await SignInAsync(own, LoneDashboard.ViewersToken);
        Assert.Equal((HttpStatusCode.OK, HttpStatusCode.OK), (await StatusAsync(shared), await StatusAsync(viewer)));

        await own.StartAsync("another-token-of-some-length");
        Assert.Equal((HttpStatusCode.Unauthorized, HttpStatusCode.OK), (await StatusAsync(shared), await StatusAsync(viewer)));

        using var elsewhere = await SignInAsync(own, LoneDashboard.ViewersToken);
        (await viewer.PostAsync("/sign-out", null, Cancel)).EnsureSuccessStatusCode();
        Assert.Equal((HttpStatusCode.Unauthorized, HttpStatusCode.OK), (await StatusAsync(viewer), await StatusAsync(elsewhere)));

        await own.StartAsync(LoneDashboard.Token);
        Assert.Equal((HttpStatusCode.Unauthorized, HttpStatusCode.OK), (await StatusAsync(viewer), await StatusAsync(elsewhere)));

        static async Task<HttpStatusCode> StatusAsync(HttpClient browser) => (await browser.GetAsync("/api/health", Cancel)).StatusCode;
    }

    [LongestFact]
    public async Task Cookie_WorksAtAnotherDashboard_OnlyWithTheSameSessionKey()
    {
        const string Key = "Cluster__Dashboard__SessionKey";
        await using var first = new LoneDashboard { Variables = { [Key] = new('a', 32) } };
        await using var second = new LoneDashboard { Variables = { [Key] = new('a', 32) } };
        await Task.WhenAll(first.InitializeAsync().AsTask(), second.InitializeAsync().AsTask());

        // A cookie goes to every port of its host.
        using var browser = await SignInAsync(first, LoneDashboard.Token);
        Assert.Equal(HttpStatusCode.OK, (await browser.GetAsync($"{second.Url}/api/health", Cancel)).StatusCode);

        // Without their cluster, these dashboards can neither record a sign-out nor rule one out.
        Assert.Equal(HttpStatusCode.Forbidden, (await browser.PostAsync("/api/locks/x/acquire", null, Cancel)).StatusCode);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await browser.PostAsync("/sign-out", null, Cancel)).StatusCode);

        second.Variables[Key] = new('b', 32);
        await second.InitializeAsync();
        Assert.Equal(HttpStatusCode.Unauthorized, (await browser.GetAsync($"{second.Url}/api/health", Cancel)).StatusCode);

        second.Variables[Key] = "short";
        var refused = await Assert.ThrowsAnyAsync<Exception>(() => second.InitializeAsync().AsTask());
        Assert.Contains("SessionKey must have at least 32 characters", refused.Message, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Dashboard_OnRedisWithoutTokens_RequiresTheAccountsSecret()
    {
        await using var own = new LoneDashboard();
        own.Variables["Cluster__Secret"] = "";
        own.Variables["Orleans__Clustering__ProviderType"] = "Redis";
        own.Variables["ConnectionStrings__members"] = $"127.0.0.1:{FreePorts.Take(1)[0]},abortConnect=false";
        await own.StartAsync(token: null);

        Assert.Equal(HttpStatusCode.Unauthorized, (await own.GetAsync("/api/health", "a-guess")).StatusCode);
        var file = Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cluster-secret");
        Assert.Equal(HttpStatusCode.OK, (await own.GetAsync("/api/health", await File.ReadAllTextAsync(file, Cancel))).StatusCode);
    }

    [LongestFact]
    public async Task SignOut_OnAPhone_SignsOutEveryTab()
    {
        await using var tab = await chromium.OpenAsync(dashboard.Url, width: 390);
        await tab.Page.GotoAsync("/resources");
        await tab.Page.GetByLabel("Token").FillAsync(LoneDashboard.ViewersToken);
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Sign in" }).ClickAsync();
        await tab.Page.Locator("main[aria-busy=false] h1").WaitForAsync();
        await tab.ShootAsync("signed-in");
        var other = await tab.Page.Context.NewPageAsync();
        await other.GotoAsync("/registers");

        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Sign out" }).ClickAsync();

        await Expect(tab.Page.GetByRole(AriaRole.Button, new() { Name = "Sign in" })).ToBeVisibleAsync();
        await Expect(other.GetByRole(AriaRole.Button, new() { Name = "Sign in" })).ToBeVisibleAsync();
    }

    private static Task<HttpClient> SignInAsync(LoneDashboard dashboard, string token) => KeptCookie.SignInAsync(dashboard.Url, token);

    private async Task<string> PageAsync(string path, string token) =>
        await (await dashboard.GetAsync(path, token)).EnsureSuccessStatusCode().Content.ReadAsStringAsync(Cancel);
}
