using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using Cluster.Data;
using Cluster.Learning;
using Cluster.LocalHosting.Control;
using Cluster.Sql;
using Cluster.Streams;
using Microsoft.Playwright;

namespace Cluster.Browser;

public sealed class RoleTests(GuardedCluster cluster, Chromium chromium) : IClassFixture<GuardedCluster>
{
    private const string Mark = "zqmarkedvalue";
    private const string Staff = "store://main/hr/staff.csv";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [LongFact]
    public async Task MarkedValue_AfterEveryKindOfWork_IsInNothingThatAViewerCanFetch()
    {
        var (ada, guest) = (await cluster.ConnectAsync("ada"), await cluster.ConnectAsync("guest"));
        await RunEveryKindOfWorkAsync(ada);
        string[] jobs = [.. (await ada.Data.ListAsync(cancellationToken: Cancel)).Where(job => job.IsFinal).Select(job => job.Id)];
        string[] streams = ["payroll", "blocked"];
        string[] names = [.. jobs, .. streams, Staff, "staff", "pay", "silo", "dashboard"];

        var control = Marked(await Crawler.ApiAsync(cluster.Running.Http, names));
        string[] expected = ["jobs", "jobs/{id}", "jobs/{id}/result", "streams", "models/{name}", "resources/{name}/logs"];
        Assert.All(expected, route => Assert.Contains($"/api/{route}", control));
        Assert.Contains(await ada.Learning.ListTrainingsAsync(Cancel), training => HasMark(training.Error ?? ""));

        object[] handles = [.. jobs.Select(guest.Data.Get), .. streams.Select(guest.Streams.Get)];
        var leaks = Marked([.. await Crawler.ApiAsync(cluster.Viewer, names), .. await Crawler.ClientAsync(guest, handles, names)]);
        Assert.True(leaks.Count == 0, string.Join('\n', leaks));
        Assert.DoesNotContain(await guest.Learning.ListTrainingsAsync(Cancel), training => HasMark(training.Error ?? ""));

        // A search that matched hidden errors would reveal them one letter at a time.
        Assert.NotEqual(0, (await ada.Data.FindAsync(new() { Text = Mark }, 1, Cancel)).Total);
        Assert.Equal(0, (await guest.Data.FindAsync(new() { Text = Mark }, 1, Cancel)).Total);
        Assert.Single((await guest.Data.FindAsync(new() { Text = "staff" }, 1, Cancel)).Jobs);
        Assert.Equal("[]", await cluster.Viewer.GetStringAsync($"api/jobs?search={Mark}", Cancel));
        Assert.Equal(1, (await cluster.Viewer.GetFromJsonAsync<JsonElement>("api/jobs?search=staff&limit=1", Cancel)).GetArrayLength());
        Assert.NotNull((await guest.Models.PredictAsync("pay", new { name = "bob" }, Cancel)).Number);
        var unknown = await Assert.ThrowsAsync<LearningFailedException>(() => guest.Models.PredictAsync("pay", new { name = "x" }, Cancel));
        Assert.DoesNotContain(Mark, unknown.Message, StringComparison.Ordinal);

        await using var tab = await chromium.OpenAsync(cluster.Running.Url);
        await tab.Page.GotoAsync($"/jobs?search={Mark}");
        await tab.Page.GetByLabel("Token").FillAsync(LoneDashboard.ViewersToken);
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Sign in" }).ClickAsync();
        await Expect(tab.Page.GetByText("No job that the cluster remembers")).ToBeVisibleAsync();
        Assert.Empty(Marked(await Crawler.PagesAsync(tab, jobs, ["payroll", "blocked"])));

        await tab.GoAsync("/streams");
        await Expect(tab.Page.Locator("[data-stream=blocked]")).ToContainTextAsync("operator or developer");
        await tab.ShootAsync("streams-viewer-1280");
        await tab.Page.SetViewportSizeAsync(390, 844);
        await tab.ShootAsync("streams-viewer-390");
    }

    [LongestFact]
    public async Task FailedTour_LeavesTheClusterHealthy_AndHidesItsLogLineFromAViewer()
    {
        var tour = await Polling.UntilAsync(
            () => cluster.Running.ResourceAsync("tour"), tour => tour.State == ResourceState.FailedToStart, "the tour to fail");
        Assert.Contains("Cluster:Files:Folders", tour.Reason, StringComparison.Ordinal);

        foreach (var path in (string[])["/api/resources", "/resources", "/"])
        {
            var text = await Polling.UntilAsync(
                () => cluster.Viewer.GetStringAsync(path, Cancel), text => text.Contains("with exit code", StringComparison.Ordinal), path);
            Assert.DoesNotContain("Cluster:Files:Folders", text, StringComparison.Ordinal);
            Assert.Contains("Cluster:Files:Folders", await cluster.Running.Http.GetStringAsync(path, Cancel), StringComparison.Ordinal);
        }

        await cluster.Running.HealthyAsync(silos: 1);
    }

    [LongTheory]
    [InlineData("GrainState?grainId=a&grainType=b", HttpStatusCode.Forbidden, HttpStatusCode.Forbidden)]
    [InlineData("grainstate/?grainId=a&grainType=b", HttpStatusCode.Forbidden, HttpStatusCode.Forbidden)]
    [InlineData("Trace", HttpStatusCode.Forbidden, HttpStatusCode.OK)]
    [InlineData("Reminders/1", HttpStatusCode.OK, HttpStatusCode.OK)]
    [InlineData("", HttpStatusCode.OK, HttpStatusCode.OK)]
    public async Task OrleansRoute_IsServedOnlyIfListed(string route, HttpStatusCode ofViewer, HttpStatusCode ofAllRoles)
    {
        using var viewer = await cluster.Viewer.GetAsync($"orleans/{route}", HttpCompletionOption.ResponseHeadersRead, Cancel);
        using var other = await cluster.Running.Http.GetAsync($"orleans/{route}", HttpCompletionOption.ResponseHeadersRead, Cancel);

        Assert.Equal((ofViewer, ofAllRoles), (viewer.StatusCode, other.StatusCode));
    }

    [LongFact]
    public async Task JobsAndStreams_WithoutTheRuleForTheirOutput_AreDenied()
    {
        var batch = await cluster.ConnectAsync("batch");
        var (input, output) = (cluster.Write("batch.txt", "a\n"), Path.Combine(cluster.Running.Folder, "batch.out"));
        var lines = batch.Streams.From(new TextFiles(input));
        Func<Task>[] denied =
        [
            () => batch.Data.WordCountAsync(new() { Paths = [input], Output = output }, null, Cancel),
            () => lines.To(new TextFileOutput(output)).StartAsync("text", Cancel),
            () => lines.To(new JsonOutput<string>(output + ".json")).StartAsync("json", Cancel),
            () => lines.CountByKey().To(new RegisterOutput<long>("orders/")).StartAsync("orders", Cancel),
        ];

        await Assert.AllAsync(denied, call => Assert.ThrowsAsync<AccessDeniedException>(call));

        Assert.False(File.Exists(output));
        await (await lines.CountByKey().To(new RegisterOutput<long>("batch/")).StartAsync("batch", Cancel)).StopAsync(Cancel);
    }

    [LongFact]
    public async Task JobRun_WithoutTheRightToUpload_DoesNotCopyTheAssembly()
    {
        await using var cli = cluster.Run(
            "batch", "job", "run", "--assembly", Repository.OwnJob, "--mapper", "M", "--reducer", "R", cluster.Write("own.txt", "a"));

        Assert.True(await cli.HasEndedAsync());
        Assert.Contains("may not upload code", cli.Output, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Client_ThatOmitsItsTicket_GetsNoStatusOfAJob()
    {
        var batch = await cluster.ConnectAsync("batch");
        var job = await batch.Data.StartAsync(new WordCountOptions { Paths = [cluster.Write("unnamed.txt", "a")] }, Cancel);
        var unnamed = await cluster.ConnectAsync("batch", services =>
            services.Remove(services.Single(service => !service.IsKeyedService && service.ImplementationType?.Name == "TicketFilter")));

        Assert.Single((await job.WaitAsync(Cancel)).Top);
        var refused = await Assert.ThrowsAnyAsync<ClusterException>(() => unnamed.Data.Get(job.Id).WaitAsync(Cancel));
        Assert.Contains("did not identify itself", refused.Message, StringComparison.Ordinal);
    }

    /// <summary>A pipeline's items are compressed, so any value of <c>rows</c> counts.</summary>
    private static bool HasMark(string text) =>
        text.Contains(Mark, StringComparison.OrdinalIgnoreCase) || text.Contains("\"rows\":\"", StringComparison.OrdinalIgnoreCase);

    private static List<string> Marked(List<(string Source, string Text)> fetched) =>
        [.. fetched.Where(one => HasMark(one.Text)).Select(one => one.Source).Distinct()];

    private async Task RunEveryKindOfWorkAsync(ClusterClient ada)
    {
        await ada.Files.PutAsync(cluster.Write("staff.csv", $"name,pay\n{Mark},9100\nbob,10\n{Mark},9000\nbob,20\n"), Staff, null, Cancel);
        await ExecuteAsync($"CREATE TABLE staff AS FROM '{Staff}'");
        await FailsAsync(() => ada.Sql.QueryAsync($"SELECT name::INT FROM staff", Cancel));
        await FailsAsync(() => ExecuteAsync("INSERT INTO staff SELECT name, name::INT FROM staff"));

        await ada.Data.WordCountAsync(new() { Paths = [Staff] }, null, Cancel);
        await ada.Data.ReadText(Staff).ToListAsync(Cancel);
        var pairs = cluster.Write("pairs.csv", $"key,value\n1,1\n2,{Mark}\n");
        await FailsAsync(() => ada.Data.ReadCsv<KeyValuePair<int, int>>(pairs).ToListAsync(Cancel));

        await ExecuteAsync("CREATE STREAM payroll AS SELECT name, sum(pay) AS pay FROM follow_table('staff') GROUP BY name");
        await Polling.UntilAsync(() => ada.Streams.ReadViewAsync<JsonElement>("payroll", Cancel), rows => rows.Count == 2, "the view");
        var blocked = await ada.Streams.From(new JsonFiles<long>(cluster.Write("numbers.json", $"1\n{Mark}1\n{Mark}2\n")))
            .CountByKey().ToView("blocked").StartAsync("blocked", Cancel);
        await Polling.UntilAsync(() => blocked.GetStatusAsync(Cancel), status => status.HeldAt is not null, "a bad event");
        await blocked.SkipAsync(Cancel);
        await Polling.UntilAsync(() => blocked.GetStatusAsync(Cancel), status => status is { SetAside: 1, HeldAt: not null }, "the next");

        var table = await ada.Learning.ReadTableAsync("staff", null, Cancel);
        var model = await new Pipeline(new OneHotEncoder(), new Ridge()).FitAsync(table, "pay", null, Cancel);
        await ada.Models.PublishAsync("pay", model, Cancel);
        var oneClass = await ada.Learning.ReadQueryAsync($"FROM staff WHERE pay > 100", null, Cancel);
        await FailsAsync(() => new LogisticRegression().FitAsync(oneClass, "name", null, Cancel));

        await using var graph = await ada.Graphs.ReadAsync(pairs, new() { From = "key", To = "value" }, Cancel);
        await graph.PageRank().TopAsync(3, Cancel);
        await FailsAsync(() => ada.Graphs.ReadAsync(
            cluster.Write("edges.csv", $"a,b,km\n1,2,{Mark}\n"), new() { From = "a", To = "b", Weight = "km" }, Cancel));

        Task ExecuteAsync(string statement) => ada.Sql.ExecuteAsync(SqlQuery.FromText(statement), Cancel);

        static Task FailsAsync(Func<Task> work) => Assert.ThrowsAnyAsync<ClusterException>(work);
    }
}
