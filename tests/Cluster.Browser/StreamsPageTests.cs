using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using System.Text.RegularExpressions;
using Cluster.Streams;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Playwright;

namespace Cluster.Browser;

/// <summary>Tests the page and the HTTP API for streams.</summary>
[Collection(ClusterCollection.Name)]
public sealed class StreamsPageTests(RunningCluster cluster, Chromium chromium)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [LongFact]
    public async Task Stream_IsFoundInTheList_AndStoppedOnItsPage()
    {
        await cluster.HealthyAsync();
        var folder = Directory.CreateTempSubdirectory("cluster-streams-page-");
        using var host = await cluster.ConnectAsync();
        try
        {
            await File.WriteAllTextAsync(Path.Combine(folder.FullName, "app.log"), "one\ntwo\none\n", Cancel);
            var streams = host.Services.GetRequiredService<ClusterClient>().Streams;
            var stream = await streams.From(new TextFiles(Path.Combine(folder.FullName, "*.log")))
                .Concat(streams.From(new PushedEvents<string>()))
                .CountByKey().ToView("lines").StartAsync("page-lines", Cancel);
            using var pushed = await cluster.Http.PostAsJsonAsync<string[]>("api/streams/page-lines/events", ["one", "<b>three"], Cancel);
            using var refused = await cluster.Http.PostAsJsonAsync("api/streams/page-lines/events", 4, Cancel);
            Assert.Equal((HttpStatusCode.NoContent, HttpStatusCode.BadRequest), (pushed.StatusCode, refused.StatusCode));

            await using var tab = await chromium.OpenAsync(cluster.Url);
            await tab.GoAsync("/streams?search=no-such");
            await Expect(tab.Page.GetByText("No stream matches")).ToBeVisibleAsync();
            await tab.Page.GetByLabel("Name, view, query or error").FillAsync("LINES");
            await Card(tab).ClickAsync();
            await Expect(tab.Page.Locator("[data-view=lines] .word")).ToHaveTextAsync(["one", "<b>three", "two"]);
            await Card(tab).GetByRole(AriaRole.Button, new() { Name = "Stop" }).ClickAsync();
            await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Stop the stream" }).ClickAsync();
            await Expect(Card(tab).Locator(".badge")).ToHaveTextAsync("Stopped");
            await tab.Page.Locator("a.back").ClickAsync();
            await Expect(Card(tab)).ToContainTextAsync("5 events");

            var seen = await cluster.Http.GetFromJsonAsync<JsonElement>("api/streams/page-lines", Cancel);
            Assert.Equal(("Stopped", 5), (seen.GetProperty("state").GetString(), seen.GetProperty("events").GetInt64()));
            using var missing = await cluster.Http.GetAsync("api/streams/no-such", Cancel);
            Assert.Equal(HttpStatusCode.NotFound, missing.StatusCode);
            await stream.ForgetAsync(Cancel);
        }
        finally
        {
            await host.StopAsync(Cancel);
            folder.Delete(recursive: true);
        }
    }

    [LongestFact]
    public async Task BadEvents_AreShownAsText_AndSkippedFromThePageAndOverHttp()
    {
        await cluster.HealthyAsync();
        var folder = Directory.CreateTempSubdirectory("cluster-streams-page-");
        using var host = await cluster.ConnectAsync();
        try
        {
            var file = Path.Combine(folder.FullName, "numbers.json");
            await File.WriteAllTextAsync(file, "1\nbroken\n<b>two\n3\n", Cancel);
            var stream = await host.Services.GetRequiredService<ClusterClient>().Streams.From(new JsonFiles<long>(file))
                .CountByKey().ToView("numbers").StartAsync("page-bad", Cancel);
            await using var tab = await chromium.OpenAsync(cluster.Url);
            await tab.GoAsync("/");
            await Expect(tab.Page.Locator("[data-capability=streams] .badge")).ToHaveTextAsync("1 blocked");
            await tab.GoAsync("/streams?state=Blocked");
            await Expect(Card(tab, "page-bad")).ToContainTextAsync("The event: broken");
            await tab.ShootBothWidthsAsync("streams-list");
            await Card(tab, "page-bad").ClickAsync();

            using var skipped = await cluster.Http.PostAsync("api/streams/page-bad/skip", null, Cancel);
            Assert.Equal("broken", (await skipped.Content.ReadFromJsonAsync<DeadLetter>(Cancel))!.Event);
            await Expect(Card(tab, "page-bad")).ToContainTextAsync("<b>two");
            await Card(tab, "page-bad").GetByRole(AriaRole.Button, new() { Name = "Skip this event" }).ClickAsync();
            await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Skip it" }).ClickAsync();
            await Expect(Card(tab, "page-bad")).ToContainTextAsync("Set aside: 2.");

            using var refused = await cluster.Http.PostAsync("api/streams/page-bad/skip", null, Cancel);
            using var rewound = await cluster.Http.PostAsync("api/streams/page-bad/rewind?to=2026-03-01T00:00:00Z", null, Cancel);
            Assert.Equal((HttpStatusCode.Conflict, HttpStatusCode.OK), (refused.StatusCode, rewound.StatusCode));
            await stream.StopAsync(Cancel);
            await stream.ForgetAsync(Cancel);
        }
        finally
        {
            await host.StopAsync(Cancel);
            folder.Delete(recursive: true);
        }
    }

    [LongestFact]
    public async Task Graph_ShowsCountsAndTheBlockedCall_OnThePage_OverHttp_AndInTheCli()
    {
        await cluster.HealthyAsync();
        using var host = await cluster.ConnectAsync();
        var streams = host.Services.GetRequiredService<ClusterClient>().Streams;
        var numbers = streams.From(new NumberSequence(1200));
        var called = streams.From(new PushedEvents<long>()).Concat(numbers.Where(number => number < 30))
            .SelectAsync(number => number < 0 ? throw new IOException("The service is down.") : Task.FromResult(number % 3));
        var stream = await called.CountByKey().ToView("rests")
            .And(called.Concat(numbers).To(new JsonOutput<long>(Path.Combine(cluster.Folder, "graph.json"))))
            .WithDeadLetters(new JsonOutput<DeadLetter>(Path.Combine(cluster.Folder, "dead.json"))).StartAsync("page.graph", Cancel);
        await Polling.UntilAsync(() => stream.GetStatusAsync(Cancel), status => status.Events == 1200, "all numbers");
        await stream.PushAsync([-1L], cancellationToken: Cancel);

        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/streams/page.graph");
        var graph = Card(tab, "page.graph").GetByRole(AriaRole.Group, new() { Name = "Operators" });
        await Expect(Card(tab, "page.graph")).ToContainTextAsync("The service is down.");
        await Expect(graph.Locator("li.warn")).ToContainTextAsync(new Regex(@"SelectAsync[\s\S]*100%"));
        await Expect(Card(tab, "page.graph").Locator("[data-label=Throughput]")).ToHaveTextAsync(["–", "–", "–"]);
        await Expect(graph.Locator("[data-count]"))
            .ToHaveTextAsync(["0 total", "1,200 total", "30 total", "30 total", "1,230 total", "0 total"]);
        await tab.ShootBothWidthsAsync("streams-graph");
        var call = (await cluster.Http.GetFromJsonAsync<JsonElement>("api/streams/page.graph", Cancel)).GetProperty("operators")[2];
        Assert.Equal("Stage [0,1] 1", $"{call.GetProperty("kind")} {call.GetProperty("inputs")} {call.GetProperty("backPressure")}");
        await using var shown = cluster.Run("streams", "show", "page.graph");
        Assert.True(await shown.HasEndedAsync());
        Assert.Matches("2 +Stage +SelectAsync.* 0, 1 +30 +100 ?%", shown.Output);

        await stream.StopAsync(Cancel);
        await stream.ForgetAsync(Cancel);
        await host.StopAsync(Cancel);
    }

    [LongestFact]
    public async Task ShopSample_PrintsItsResults()
    {
        await cluster.HealthyAsync();

        await using var sample = ProgramRun.Start(Repository.StreamsSample, cluster.CreateClientFolder(), []);

        Assert.True(await sample.HasEndedAsync(), sample.Output);
        Assert.Equal(
            """
            1. Oslo 30
            2. Rome 20
            3. Bonn 10
            Ada moves to Cork and orders again.
            1. Cork 50
            2. Oslo 30
            3. Rome 20
            Quiet for 30 minutes: Bob after order 2, Eve after order 3
            Orders, counted in SQL: (Ada, 3), (Bob, 1), (Eve, 1)
            """,
            sample.Output.Trim(),
            ignoreLineEndingDifferences: true);
    }

    private static ILocator Card(Tab tab, string name = "page-lines") => tab.Page.Locator($"[data-stream='{name}']");
}
