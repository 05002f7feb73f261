using System.Diagnostics;
using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;
using Cluster.Data;
using Cluster.LocalHosting.Control;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;

namespace Cluster.Browser;

[Collection(ClusterCollection.Name)]
public sealed class OverviewTests(RunningCluster cluster, Chromium chromium)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [LongFact]
    public async Task Tiles_FollowTheStateOfEveryCapability()
    {
        await cluster.HealthyAsync();
        using var host = await cluster.ConnectAsync();
        var client = host.Services.GetRequiredService<ClusterClient>();
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/");
        await Expect(tab.Page.Locator(".capability h2"))
            .ToHaveTextAsync(["Locks", "Registers", "Transactions", "Sagas", "Jobs", "Streams", "SQL", "Learning"]);
        await Expect(tab.Page.Locator(".backup")).ToContainTextAsync(new Regex("Last backup: .* ago|No backup yet"));

        await using (await client.Locks.AcquireAsync("overview", Cancel))
        {
            var register = client.Registers.Get<int>("overview");
            await client.Transactions.RunAsync(
                async transaction => transaction.Write(register, (await transaction.ReadAsync(register)).Value + 1),
                cancellationToken: Cancel);
            await Assert.ThrowsAsync<JobFailedException>(
                () => client.Data.ReadText(Path.Combine(cluster.Folder, "missing.txt")).ToListAsync(Cancel));

            await Expect(Tile("locks")).ToContainTextAsync(new Regex("[1-9][0-9]* held"));
            await Expect(Tile("transactions")).ToContainTextAsync(new Regex("[1-9][0-9]* committed"));
            await Expect(Tile("jobs").Locator(".badge")).ToHaveTextAsync("Last failed");
            await Expect(Tile("sql")).ToContainTextAsync(new Regex("DuckDB v[0-9.]+ on silo-"));
        }

        await client.Data.WordCountAsync(new WordCountOptions { Paths = [Repository.Text("austen-emma.txt")] }, cancellationToken: Cancel);
        await Expect(Tile("jobs").Locator(".badge")).ToHaveTextAsync("OK");
        await Expect(tab.Page.Locator(".capability .badge", new() { HasTextRegex = new Regex("Loading|Unavailable") })).ToHaveCountAsync(0);
        await tab.ShootBothWidthsAsync("overview");
        await host.StopAsync(Cancel);

        ILocator Tile(string name) => tab.Page.Locator($"[data-capability={name}]");
    }

    [Fact]
    public async Task Pipeline_IsDescribedByItsItems_OnPagesAndByTheCli()
    {
        await cluster.HealthyAsync();
        var file = Path.Combine(cluster.Folder, "five-lines.txt");
        await File.WriteAllLinesAsync(file, ["a b", "a b", "c", "d", "e"], Cancel);
        using var host = await cluster.ConnectAsync();
        var data = host.Services.GetRequiredService<ClusterClient>().Data;
        await data.ReadText(file).ToListAsync(Cancel);
        var id = Assert.Single((await data.FindAsync(new JobFilter { Text = "five-lines" }, cancellationToken: Cancel)).Jobs).Id;
        await host.StopAsync(Cancel);

        await using var show = cluster.Run("jobs", "show", id);
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/jobs?search=five-lines");
        await Expect(tab.Page.Locator(".job-progress")).ToHaveTextAsync("5 items");
        await tab.Page.Locator(".job-progress").ClickAsync();
        await Expect(tab.Page.Locator("[aria-label=Result] .fact dt")).ToHaveTextAsync(["Items", "Files"]);
        Assert.True(await show.HasEndedAsync());
        Assert.Contains("5 items", show.Output.Split(Environment.NewLine));
    }

    [LongestFact]
    public async Task Controls_AreShownToTheRolesThatTheApiAccepts()
    {
        await cluster.HealthyAsync();
        string[] roles = ["viewer", "operator", "developer"];
        var users = roles.SelectMany(role => new Dictionary<string, string>
        {
            [$"Cluster__Dashboard__Users__{role}__Token"] = TokenOf(role),
            [$"Cluster__Dashboard__Users__{role}__Roles"] = role,
        });
        await using var dashboard = await cluster.AnotherDashboardAsync(new(users), TokenOf("viewer"));
        foreach (var role in roles)
        {
            await using var tab = await chromium.OpenAsync(dashboard.Url);
            await tab.Page.GotoAsync("/");
            await tab.Page.GetByLabel("Token").FillAsync(TokenOf(role));
            await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Sign in" }).ClickAsync();
            await tab.Page.Locator("main[aria-busy=false] h1").WaitForAsync();
            await Expect(tab.Page.Locator("a[href$='jobs/new']")).ToHaveCountAsync(0);
            await Expect(tab.Page.Locator("a[href=sql]")).ToHaveCountAsync(role == "developer" ? 2 : 0);

            await tab.NavigateAsync("/registers?search=roles", "Registers");
            await Expect(tab.Page.GetByText("Simulates a network partition")).ToBeVisibleAsync();
            await Expect(tab.Page.GetByLabel("Probe each level")).ToHaveCountAsync(role == "developer" ? 1 : 0);
            await Expect(tab.Page.Locator(".drill-form")).ToHaveCountAsync(role == "operator" ? 1 : 0);

            using var http = dashboard.Client(TokenOf(role));
            using var write = await http.PutAsJsonAsync("api/registers/roles", new { value = role }, Cancel);
            using var drill = await http.PostAsJsonAsync("api/register-drill", new { cutOff = Array.Empty<string>() }, Cancel);
            Assert.Equal(role != "developer", write.StatusCode == HttpStatusCode.Forbidden);
            Assert.Equal(role != "operator", drill.StatusCode == HttpStatusCode.Forbidden);
        }

        static string TokenOf(string role) => $"the-token-of-a-{role}";
    }

    [LongestFact]
    public async Task TwoOfThreeDisks_Lost_ShowInHealthAndBanner_UntilTheClusterIsRecovered()
    {
        const string Remedy = "cluster recover";
        await using var own = new RunningCluster();
        await own.InitializeAsync();
        var silos = await Task.WhenAll(own.ResourceAsync("silo-2"), own.ResourceAsync("silo-3"));
        foreach (var silo in silos)
        {
            var settled = new Uri(new Uri(silo.Endpoints.First(url => url.StartsWith("http", StringComparison.Ordinal))), "/settled");
            await Polling.UntilAsync(
                () => own.Http.GetAsync(settled, Cancel), answer => answer.IsSuccessStatusCode, $"{silo.Name} to settle");
        }

        await SignalAsync("-STOP");
        Array.ForEach(silos, silo => Directory.Delete(Path.Combine(own.Folder, "data", "registers", silo.Name), recursive: true));
        await SignalAsync("-KILL");

        foreach (var path in (string[])["api/health", "health"])
        {
            await Polling.UntilAsync(
                () => own.Http.GetFromJsonAsync<JsonElement>(path, Cancel),
                health => health.GetProperty("status").GetString() == "Degraded"
                    && health.GetRawText().Contains("The registers on silo-2, silo-3 are gone", StringComparison.Ordinal),
                $"{path} to report the lost disks");
        }

        await using var tab = await chromium.OpenAsync(own.Url);
        await tab.GoAsync("/");
        await Expect(tab.Page.Locator(".banner")).ToContainTextAsync(Remedy);
        await Expect(tab.Page.Locator("[data-capability=registers]")).ToContainTextAsync("Unavailable");
        await tab.ShootBothWidthsAsync("lost-quorum");
        await using var recovery = own.Run("recover", "--yes");
        await own.HealthyAsync();

        async Task SignalAsync(string signal)
        {
            using var kill = Process.Start("kill", [signal, .. silos.Select(silo => $"{silo.ProcessId}")]);
            await kill.WaitForExitAsync(Cancel);
        }
    }
}
