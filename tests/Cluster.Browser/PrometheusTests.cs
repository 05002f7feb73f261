using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;

namespace Cluster.Browser;

/// <summary>Checks <c>/metrics</c> and deploy/prometheus with Prometheus and promtool.</summary>
[Collection(ClusterCollection.Name)]
public sealed partial class PrometheusTests(RunningCluster cluster)
{
    private static readonly string Folder = Repository.File("deploy", "prometheus");

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Alerts_AreValid_AndFireWhenTheyShould()
    {
        await PromtoolAsync(null, "check", "rules", "alerts.yaml");
        await PromtoolAsync(null, "test", "rules", "alerts.test.yaml", "../helm/files/kubernetes-alerts.test.yaml");
    }

    [Fact]
    public async Task Metrics_OfSilosAndDashboard_PassPromtool()
    {
        foreach (var target in (string[])[.. await SilosAsync(), cluster.Http.BaseAddress!.Authority])
        {
            // The first scrape has only observable instruments. Counters and histograms appear in later ones.
            var metrics = await Polling.UntilAsync(
                () => cluster.Http.GetStringAsync($"http://{target}/metrics", Cancel),
                text => text.Contains("http_server_request_duration_seconds_bucket", StringComparison.Ordinal),
                "a second scrape");

            Assert.Contains("""cluster_health_status{check="process"} 2""", metrics, StringComparison.Ordinal);
            await PromtoolAsync(metrics, "check", "metrics");
        }
    }

    [LongestFact]
    public async Task Prometheus_WithOurSettings_HasDataForEveryAlertAndPanel_AndFiresForACopyAndASchedule()
    {
        const string Token = "the-token-of-prometheus";
        await cluster.HealthyAsync();
        await using var dashboard = await cluster.AnotherDashboardAsync(
            new() { ["Cluster__Dashboard__Users__prometheus__Token"] = Token }, Token);
        string[] targets = [string.Join("\", \"", await SilosAsync()), new Uri(dashboard.Url).Authority];
        var folder = Directory.CreateDirectory(Path.Combine(cluster.Folder, "prometheus")).FullName;
        var alerts = await File.ReadAllTextAsync(Path.Combine(Folder, "alerts.yaml"), Cancel);
        var settings = await File.ReadAllTextAsync(Path.Combine(Folder, "prometheus.yaml"), Cancel);
        var job = 0;
        settings = Targets().Replace(settings, _ => $"targets: [\"{targets[job++]}\"]").Replace("15s", "2s", StringComparison.Ordinal);
        Assert.Equal(targets.Length, Regex.Count(settings, "job_name"));
        Assert.DoesNotContain("10.0.0.", settings, StringComparison.Ordinal);
        await File.WriteAllTextAsync(Path.Combine(folder, "prometheus.yml"), settings, Cancel);
        await File.WriteAllTextAsync(Path.Combine(folder, "alerts.yaml"), Delay().Replace(alerts, ""), Cancel);
        await File.WriteAllTextAsync(Path.Combine(folder, "dashboard-token"), Token, Cancel);
        var address = $"127.0.0.1:{FreePorts.Take(1)[0]}";
        await using var prometheus = ProgramRun.StartInstalled(
            "prometheus", folder, "--config.file=prometheus.yml", "--storage.tsdb.path=data", $"--web.listen-address={address}");

        await using (var trouble = await TroubledWork.StartAsync(cluster))
        {
            var selectors = Selector().Matches(alerts).Select(found => found.Value).ToList();
            Assert.True(selectors.Count >= Regex.Count(alerts, "- alert:"));
            foreach (var query in (string[])["sum(up) == 4", "count(cluster_locks_held) == 3", .. selectors])
                await FindAsync(query);

            // Three silos report each subject, and one alert fires for it.
            await trouble.BreakAsync();
            await FindAsync("""count(cluster_stream_retained_log_bytes{stream="watched"} > 20e6) == 3""");
            await FindAsync("""count(ALERTS{alertname="ClusterCopyStopped", alertstate="firing", stream="watched"}) == 1""");
            await FindAsync("""count(ALERTS{alertname="ClusterScheduleFailed", alertstate="firing", schedule="watched"}) == 1""");
        }

        await FindAsync("""absent({stream="watched"})""");
        await FindAsync("""absent({schedule="watched"})""");

        // A counter appears with its first measurement after a scrape.
        var text = Path.Combine(folder, "alerts.yaml");
        (await cluster.Http.PostAsJsonAsync("api/jobs/wordcount", new { paths = new[] { text } }, Cancel)).EnsureSuccessStatusCode();
        (await cluster.Http.PutAsJsonAsync("api/registers/scraped", new { value = "1" }, Cancel)).EnsureSuccessStatusCode();
        (await cluster.Http.DeleteAsync("api/registers/scraped", Cancel)).EnsureSuccessStatusCode();
        using var grafana = JsonDocument.Parse((await File.ReadAllTextAsync(Path.Combine(Folder, "grafana.json"), Cancel))
            .Replace("$job", "(cluster-silos|cluster-dashboard)", StringComparison.Ordinal)
            .Replace("$__rate_interval", "1m", StringComparison.Ordinal));
        var panels = grafana.RootElement.GetProperty("panels").EnumerateArray();
        Assert.NotEmpty(panels);
        foreach (var target in panels.SelectMany(panel => panel.GetProperty("targets").EnumerateArray()))
            await FindAsync(target.GetProperty("expr").GetString()!);

        Task FindAsync(string query) => Polling.UntilAsync(
            () =>
            {
                prometheus.ThrowIfEnded();
                var url = $"http://{address}/api/v1/query?query={Uri.EscapeDataString(query)}";
                return cluster.Http.GetFromJsonAsync<JsonElement>(url, Cancel);
            },
            answer => answer.GetProperty("data").GetProperty("result").GetArrayLength() > 0,
            query);
    }

    [GeneratedRegex(@"targets: \[.*\]")]
    private static partial Regex Targets();

    /// <summary>Matches how long a condition must last. The tests of promtool check these times.</summary>
    [GeneratedRegex(@"(?m)^ +for: \w+")]
    private static partial Regex Delay();

    /// <summary>Matches a metric and its labels in an expression: any name with an underscore, except function names.</summary>
    [GeneratedRegex(@"(?<=expr: .*)\b[a-z]+_\w+\b(?!\()(\{[^}]*\})?")]
    private static partial Regex Selector();

    private static async Task PromtoolAsync(string? input, params string[] arguments)
    {
        await using var promtool = ProgramRun.StartInstalled("promtool", Folder, arguments);
        await promtool.SucceedAsync(input);
    }

    private async Task<List<string>> SilosAsync() =>
    [
        .. (await cluster.Control.GetResourcesAsync(Cancel))
            .Where(resource => resource.Name.StartsWith("silo", StringComparison.Ordinal) && resource.ProcessId is not null)
            .Select(silo => new Uri(silo.Endpoints.First(url => url.StartsWith("http", StringComparison.Ordinal))).Authority),
    ];
}
