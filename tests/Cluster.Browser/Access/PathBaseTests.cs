using System.Net.Http.Json;
using Microsoft.Playwright;

namespace Cluster.Browser;

[Collection(ClusterCollection.Name)]
public sealed class PathBaseTests(RunningCluster cluster, Chromium chromium)
{
    private const string Token = "a-token-of-some-length";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [LongFact]
    public async Task Dashboard_BelowAPath_KeepsItInLinksAndRedirects()
    {
        await cluster.HealthyAsync();
        await using var dashboard = await cluster.AnotherDashboardAsync(
            new()
            {
                ["Cluster__Dashboard__Token"] = Token,
                ["Cluster__Dashboard__PathBase"] = "/ops/cluster/",
                ["ASPNETCORE_FORWARDEDHEADERS_ENABLED"] = "true",
            },
            Token);
        var home = $"{dashboard.Url}/ops/cluster/";
        await using var tab = await chromium.OpenAsync(dashboard.Url);
        await tab.Page.GotoAsync($"{home}jobs");
        await tab.Page.GetByLabel("Token").FillAsync(Token);
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Sign in" }).ClickAsync();
        await Expect(tab.Page).ToHaveURLAsync($"{home}jobs");
        await tab.NavigateAsync("jobs/new", "New job");
        await tab.Page.GetByRole(AriaRole.Link, new() { Name = "Cluster", Exact = true }).ClickAsync();
        await Expect(tab.Page.Locator("h1")).ToHaveTextAsync("Overview");
        var links = await tab.Page.Locator("a[href]").EvaluateAllAsync<string[]>("all => all.map(a => a.href)");
        Assert.All(links.Where(link => link.StartsWith(dashboard.Url, StringComparison.Ordinal)), link => Assert.StartsWith(home, link));

        // A proxy that removes the path names it in a header.
        using var http = dashboard.Client(Token);
        http.DefaultRequestHeaders.Add("X-Forwarded-Prefix", "/proxied");
        Assert.Contains("<base href=\"/proxied/\"", await http.GetStringAsync("/silos", Cancel));
        using var job = await http.PostAsJsonAsync(
            "/api/jobs/wordcount", new { paths = new[] { Repository.Text("edge-whitespace.txt") } }, Cancel);
        Assert.StartsWith("/proxied/api/jobs/", job.Headers.Location?.OriginalString);
    }
}
