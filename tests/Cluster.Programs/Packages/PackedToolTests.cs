using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;
using Cluster.Programs.Cli;

namespace Cluster.Programs.Packages;

/// <summary>Installs the CLI from its package, and uses it without the repository.</summary>
public sealed partial class PackedToolTests : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cluster-tool-").FullName;
    private readonly ClusterCommand _cluster;

    public PackedToolTests()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Looks for processes in /proc.");
        _cluster = new ClusterCommand(
            Directory.CreateDirectory(Path.Combine(_folder, "empty")).FullName, Path.Combine(_folder, "tool", "cluster"));
    }

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        var packages = new PackedLibraries(_folder);
        await packages.PackAsync("Cluster.Cli");
        await PackedLibraries.DotnetAsync(
            _folder, [], "tool", "install", "Cluster.Cli", "--tool-path", "tool", "--version", packages.Version, "--configfile",
            "nuget.config");
    }

    public async ValueTask DisposeAsync()
    {
        if (File.Exists(Path.Combine(_folder, "empty", ".cluster", "apphost.json")))
            await _cluster.RunAsync("down");

        Directory.Delete(_folder, recursive: true);
    }

    [LongestFact]
    public async Task Tool_InAnEmptyFolder_RunsAClusterFromUpToDown()
    {
        Assert.Contains(
            Directory.GetFiles(Path.Combine(_folder, "tool"), "ThirdPartyNotices.txt", SearchOption.AllDirectories),
            notices => notices.Contains("/notices/microsoft.ml.onnxruntime", StringComparison.Ordinal));

        var up = await _cluster.DocumentAsync("up", "--detach", "--silos", "1");
        Assert.Equal(
            ["redis", "pg", "grains", "silo-1", "dashboard", "tour"],
            up.GetProperty("resources").EnumerateArray().Select(resource => resource.GetProperty("name").GetString()));

        // The tour uses word count, locks, registers, transactions and the bundled saga.
        var tour = "";
        await Eventually.TrueAsync(
            async () => (tour = (await _cluster.RunAsync("logs", "tour")).Output).Contains("Try next:"), "the tour has ended");
        Assert.Contains("A cluster of 1 silo: silo-1.", tour);
        Assert.Matches("booked flight, (car, hotel|hotel, car) for Ada", tour); // Car and hotel are booked in parallel.
        Assert.Equal("token\n", (await _cluster.RunAsync("lock", "run", "one", "--", "echo", "token")).Output);

        await File.WriteAllTextAsync(Path.Combine(_folder, "empty", "t.csv"), "a,b\n1,x\n2,y\n", Cancelled);
        Assert.Equal(
            "b\ny\nx\n",
            (await _cluster.RunAsync("sql", "--csv", "select b from 't.csv' order by a desc")).Output.ReplaceLineEndings("\n"));

        await File.WriteAllTextAsync(Path.Combine(_folder, "empty", "words.txt"), "to be or not to be\n", Cancelled);
        var words = (await _cluster.DocumentAsync("wordcount", "words.txt")).GetProperty("result");
        Assert.Equal(4, words.GetProperty("distinct").GetInt64());

        var piped = await _cluster.RunAsync("backup", "-");
        Assert.Equal((0, "Cluster backup\n"), (piped.ExitCode, piped.Output[..15]));

        await _cluster.DocumentAsync("scale", "silo", "2");
        Assert.Equal(2, (await _cluster.DocumentAsync("status")).GetProperty("silos").GetArrayLength());
        await DashboardAnswersAsync(up);

        await _cluster.DocumentAsync("down");
        Assert.Empty(ClusterCommand.ProcessesOf(_folder));
    }

    [LongestFact]
    public async Task Cluster_WithoutSignalsAsOnWindows_StopsItsSilosInOrder()
    {
        _cluster.Variables["CLUSTER_NO_SIGNALS"] = "1";
        await _cluster.DocumentAsync("up", "--detach", "--embedded", "--no-tour", "--silos", "2");
        await _cluster.DocumentAsync("register", "set", "kept", "yes");

        var stopped = await _cluster.DocumentAsync("stop", "silo-2");
        Assert.Equal(0, stopped.GetProperty("resources")[0].GetProperty("exitCode").GetInt32());
        await _cluster.DocumentAsync("start", "silo-2");
        Assert.Equal("yes", (await _cluster.DocumentAsync("register", "get", "kept")).GetProperty("value").GetString());

        await _cluster.DocumentAsync("down");
        await Eventually.TrueAsync(() => ClusterCommand.ProcessesOf(_folder).Count == 0, "all processes have ended");
    }

    /// <summary>Checks that the dashboard serves its style sheets, and a specific error message for an invalid request.</summary>
    private async Task DashboardAnswersAsync(JsonElement up)
    {
        var dashboard = up.GetProperty("resources").EnumerateArray()
            .Single(resource => resource.GetProperty("name").GetString() == "dashboard");
        using var http = new HttpClient { BaseAddress = new Uri(dashboard.GetProperty("endpoints")[0].GetString()!) };
        http.DefaultRequestHeaders.Authorization = new("Bearer", $"{(await _cluster.DocumentAsync("env")).GetProperty("CLUSTER_TOKEN")}");
        var page = await http.GetStringAsync("", Cancelled);
        Assert.Contains(">sqlite<", page);
        Assert.DoesNotContain(">redis<", page);
        var styles = Style().Matches(page).Select(match => match.Groups[1].Value).ToList();
        Assert.NotEmpty(styles);
        foreach (var style in styles)
            Assert.NotEmpty(await http.GetStringAsync(style, Cancelled));

        using var refused = await http.PostAsJsonAsync("api/jobs/wordcount", new { paths = Array.Empty<string>() }, Cancelled);
        Assert.Equal(
            "At least one path must be given.",
            (await refused.Content.ReadFromJsonAsync<JsonElement>(Cancelled)).GetProperty("detail").GetString());
    }

    [GeneratedRegex(@"href=""([^""]+\.css)""")]
    private static partial Regex Style();
}
