using System.Net;

namespace Cluster.Browser;

/// <summary>A dashboard as Aspire publishes it: with forwarded headers, without a token, and beside a user's own silo.</summary>
public sealed class PublishedDashboardTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [LongestFact]
    public async Task Request_WithAForwardedHeaderOrAnotherHost_IsNeverLocal()
    {
        await using var dashboard = new LoneDashboard();
        dashboard.Variables["ASPNETCORE_FORWARDEDHEADERS_ENABLED"] = "true";
        await dashboard.StartAsync(null);
        (string Name, string Value)[] headers =
        [
            ("X-Forwarded-For", "127.0.0.1"), ("X-Forwarded-Proto", "https"), ("x-forwarded-host", "localhost"),
            ("Forwarded", "for=127.0.0.1"), ("X-Real-IP", "127.0.0.1"), ("Host", "rebound.example"),
        ];

        Assert.Equal(HttpStatusCode.OK, (await dashboard.Http.GetAsync("/api/health", Cancel)).StatusCode);
        await Assert.AllAsync(headers, async header =>
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, "/api/health") { Headers = { { header.Name, header.Value } } };
            Assert.Equal(HttpStatusCode.Forbidden, (await dashboard.Http.SendAsync(request, Cancel)).StatusCode);
        });
    }

    [LongestFact]
    public async Task OrleansPage_WithASiloThatLacksIt_NamesAddDashboard()
    {
        using var folder = new TemporaryFolder();
        var ports = FreePorts.Take(3);
        var client = new Dictionary<string, string>
        {
            ["Orleans__ClusterId"] = "own",
            ["Orleans__ServiceId"] = "own",
            ["Orleans__Clustering__ProviderType"] = "Sqlite",
            ["Orleans__Clustering__ServiceKey"] = "own",
            ["ConnectionStrings__own"] = $"Data Source={folder.File("own.db")}",
            ["CLUSTER_DATA"] = folder.Path,
            ["Cluster__Secret"] = RunningCluster.Secret,
        };
        await using var silo = ProgramRun.Start(Repository.OwnSilo, folder.Path, [], new Dictionary<string, string>(client)
        {
            ["Orleans__Reminders__ProviderType"] = "Sqlite",
            ["Orleans__Reminders__ServiceKey"] = "own",
            ["Orleans__GrainStorage__Default__ProviderType"] = "Sqlite",
            ["Orleans__GrainStorage__Default__ServiceKey"] = "own",
            ["Orleans__Endpoints__AdvertisedIPAddress"] = "127.0.0.1",
            ["Orleans__Endpoints__SiloPort"] = $"{ports[0]}",
            ["Orleans__Endpoints__GatewayPort"] = $"{ports[1]}",
            ["ASPNETCORE_URLS"] = $"http://127.0.0.1:{ports[2]}",
        });
        await using var dashboard = await AnotherDashboard.StartAsync(folder.Path, client);
        using var http = dashboard.Client(RunningCluster.Secret);

        using var page = await http.GetAsync("/orleans", Cancel);

        Assert.Equal(HttpStatusCode.NotImplemented, page.StatusCode);
        Assert.Contains("AddDashboard()", await page.Content.ReadAsStringAsync(Cancel), StringComparison.Ordinal);
    }
}
