using System.Globalization;
using System.Net.Http.Json;
using System.Text.RegularExpressions;
using Microsoft.Playwright;

namespace Cluster.Browser;

[Collection(ClusterCollection.Name)]
public sealed class JobsPageTests(RunningCluster cluster, Chromium chromium)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [LongFact]
    public async Task WordCount_StartedFromThePage_ShowsStagesPartitionsAndTheTopWords()
    {
        var book = Repository.Text("austen-emma.txt");
        var expected = TopWords(book, 10);
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/jobs/new");

        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "austen-emma" }).ClickAsync();
        await tab.Page.GetByLabel("Show the top").FillAsync("10");
        await tab.Page.GetByText("Result file and splitting").ClickAsync();
        await tab.Page.GetByLabel("Split size in KiB").FillAsync("64");
        var output = Path.Combine(cluster.Folder, "emma.tsv");
        await tab.Page.GetByLabel("Write the whole result to").FillAsync(output);
        await tab.ShootBothWidthsAsync("new-job-filled");
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Start", Exact = true }).ClickAsync();

        await Expect(tab.Page).ToHaveURLAsync(new Regex("/jobs/(?!new)[^/]+$"));
        await Expect(tab.Page.Locator(".page-header .badge")).ToHaveTextAsync("Succeeded", new() { Timeout = Polling.Milliseconds });
        await Expect(tab.Page.Locator(".bars li")).ToHaveCountAsync(10);
        var shown = await tab.Page.Locator(".bars li").EvaluateAllAsync<string[]>(
            "rows => rows.map(row => row.querySelector('.word').textContent + ' ' + row.querySelector('.value').textContent)");
        Assert.Equal(expected, shown);
        await Expect(tab.Page.Locator(".stages li.good")).ToHaveCountAsync(4);
        Assert.True(await tab.Page.Locator(".lane .cell.map.done").CountAsync() >= 14);
        Assert.True(File.Exists(output));
        await tab.ShootBothWidthsAsync("job");
    }

    [LongFact]
    public async Task WordCount_OfTextInALegacyEncoding_IsUnreadable_UntilTheEncodingIsNamed()
    {
        var text = Path.Combine(cluster.Folder, "legacy.txt");
        File.WriteAllBytes(text, [0x63, 0x61, 0x66, 0xE9, 0x0A]);
        await using var tab = await chromium.OpenAsync(cluster.Url);

        await StartAsync(encoding: null);
        await Expect(tab.Page.Locator(".bars li").First).ToContainTextAsync("caf\uFFFD", new() { Timeout = Polling.Milliseconds });

        await StartAsync("windows-1252");
        await Expect(tab.Page.Locator(".bars li").First).ToContainTextAsync("café", new() { Timeout = Polling.Milliseconds });

        async Task StartAsync(string? encoding)
        {
            await tab.GoAsync("/jobs/new");
            await tab.Page.GetByLabel("Files, folders and globs").FillAsync(text);
            if (encoding is not null)
            {
                await tab.Page.GetByText("Encoding, result file and splitting").ClickAsync();
                await tab.Page.GetByLabel("Encoding of the files").FillAsync(encoding);
            }

            await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Start", Exact = true }).ClickAsync();
            await Expect(tab.Page).ToHaveURLAsync(new Regex("/jobs/(?!new)[^/]+$"));
        }
    }

    [LongFact]
    public async Task OwnMapperAndReducer_StartedFromThePage_GiveTheirResult()
    {
        var jobs = Directory.CreateDirectory(Path.Combine(cluster.Folder, "data", "jobs", "own"));
        var assembly = Path.Combine(jobs.FullName, "OwnJob.dll");
        File.Copy(Repository.OwnJob, assembly);
        var book = Repository.Text("austen-emma.txt");
        await using var tab = await chromium.OpenAsync(cluster.Url);

        await OpenFormAsync();
        await tab.Page.GetByRole(AriaRole.Textbox, new() { Name = "Settings", Exact = true }).FillAsync("no value");
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Start", Exact = true }).ClickAsync();
        await Expect(tab.Page.GetByText("derives from Cluster.Data.Mapper")).ToBeVisibleAsync();
        await Expect(tab.Page.GetByText("derives from Cluster.Data.Reducer")).ToBeVisibleAsync();
        await Expect(tab.Page.GetByText("'no value' has no key and value")).ToBeVisibleAsync();

        await tab.Page.GetByRole(AriaRole.Textbox, new() { Name = "Settings", Exact = true }).FillAsync("");
        await tab.Page.GetByRole(AriaRole.Textbox, new() { Name = "Mapper", Exact = true }).FillAsync("My.NoSuchMapper");
        await tab.Page.GetByRole(AriaRole.Textbox, new() { Name = "Reducer", Exact = true }).FillAsync("My.NoSuchReducer");
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Start", Exact = true }).ClickAsync();
        await Expect(tab.Page.GetByText("My.NoSuchMapper").First).ToBeVisibleAsync();

        // If the worker is slow to start, the check gives up, and the job's own page has the error.
        await OpenFormAsync();
        await tab.Page.GetByRole(AriaRole.Textbox, new() { Name = "Mapper", Exact = true }).FillAsync("OwnJob.LongestLineMapper");
        await tab.Page.GetByRole(AriaRole.Textbox, new() { Name = "Reducer", Exact = true }).FillAsync("OwnJob.GreatestReducer");
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Start", Exact = true }).ClickAsync();

        await Expect(tab.Page).ToHaveURLAsync(new Regex("/jobs/(?!new)[^/]+$"));
        await Expect(tab.Page.Locator(".page-header .badge")).ToHaveTextAsync("Succeeded", new() { Timeout = Polling.Milliseconds });
        Assert.True(await tab.Page.Locator(".bars li").CountAsync() > 0);

        async Task OpenFormAsync()
        {
            await tab.GoAsync("/jobs/new");
            await tab.Page.GetByText("Custom mapper and reducer").ClickAsync();
            await tab.Page.GetByLabel("Files, folders and globs").FillAsync(book);
            await tab.Page.GetByRole(AriaRole.Textbox, new() { Name = "Assembly", Exact = true }).FillAsync(assembly);
        }
    }

    [LongFact]
    public async Task WordCount_WithABadPath_ShowsTheErrorAtItsField()
    {
        var missing = Path.Combine(cluster.Folder, "no-such-book.txt");
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/jobs/new");

        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Start", Exact = true }).ClickAsync();
        await Expect(tab.Page.GetByText("Name at least one file, folder or glob.")).ToBeVisibleAsync();
        await tab.Page.GetByLabel("Files, folders and globs").FillAsync("books/emma.txt");
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Start", Exact = true }).ClickAsync();
        await Expect(tab.Page.GetByText("'books/emma.txt' is relative")).ToBeVisibleAsync();
        await tab.Page.GetByLabel("Files, folders and globs").FillAsync(missing);
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Start", Exact = true }).ClickAsync();

        await Expect(tab.Page.GetByText($"The input file {missing} does not exist.")).ToBeVisibleAsync();
        await Expect(tab.Page.GetByLabel("Files, folders and globs")).ToHaveAttributeAsync("aria-invalid", "true");
        var book = Repository.Text("austen-emma.txt");
        await tab.Page.GetByLabel("Files, folders and globs").FillAsync(book);
        await tab.Page.GetByText("Encoding, result file and splitting").ClickAsync();
        await tab.Page.GetByLabel("Write the whole result to").FillAsync(Path.Combine(cluster.Folder, "no-such-folder", "counts.tsv"));
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Start", Exact = true }).ClickAsync();
        await Expect(tab.Page.GetByText("Create it first.")).ToBeVisibleAsync();
    }

    [LongFact]
    public async Task Job_RunAgain_StartsAnotherJobWithTheSameResult_UntilItsInputIsGone()
    {
        var text = Path.Combine(cluster.Folder, "again.txt");
        await File.WriteAllTextAsync(text, "Once more once MORE stop", Cancel);
        var id = await CountAsync(new { paths = new[] { text }, words = "unicode", foldCase = true, stopWords = new[] { "stop" } });
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync($"/jobs/{id}");
        var again = tab.Page.GetByRole(AriaRole.Button, new() { Name = "Run again" });

        await again.ClickAsync();
        await Expect(tab.Page).ToHaveURLAsync(new Regex($"/jobs/(?!{id})[^/]+$"));
        // The URL changes while the first job is still shown.
        await Expect(tab.Page.Locator(".page-header")).Not.ToContainTextAsync(id);
        await Expect(tab.Page.Locator(".bars li")).ToHaveCountAsync(2);
        await Expect(tab.Page.Locator(".bars li").First).ToContainTextAsync("more");

        File.Delete(text);
        await again.ClickAsync();
        await Expect(tab.Page.GetByRole(AriaRole.Alert))
            .ToContainTextAsync($"Could not rerun the job. The input file {text} does not exist.");
    }

    [LongFact]
    public async Task Filters_NarrowTheList_AndAreKeptInTheUrl()
    {
        var text = Path.Combine(cluster.Folder, "filtered.txt");
        await File.WriteAllTextAsync(text, "a few words", Cancel);
        await CountAsync(new { paths = new[] { text } });
        await CountAsync(new { paths = new[] { Repository.Table("iris.csv") } });
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/jobs");
        var rows = tab.Page.Locator(".job-row");

        await tab.Page.GetByLabel("Name, ID, file or error").FillAsync("FILTERED");
        await Expect(rows).ToHaveCountAsync(1);
        await tab.Page.GetByLabel("State").SelectOptionAsync("Succeeded");
        // Wait for the server to see this filter, because it adds the next one to the last URL that it saw.
        await Expect(tab.Page.GetByLabel("State")).ToHaveClassAsync("chosen");
        await tab.Page.GetByLabel("Kind").SelectOptionAsync("WordCount");
        await Expect(tab.Page.GetByLabel("Kind")).ToHaveClassAsync("chosen");
        await tab.Page.GetByLabel("Time").SelectOptionAsync("1h");
        await Expect(rows).ToContainTextAsync("filtered.txt");
        await Expect(tab.Page).ToHaveURLAsync(new Regex(@"/jobs\?search=FILTERED&state=Succeeded&kind=WordCount&since=1h$"));
        await tab.ShootBothWidthsAsync("jobs-filtered");

        await tab.Page.GetByLabel("State").SelectOptionAsync("Failed");
        await Expect(tab.Page.GetByText("Nothing matches")).ToBeVisibleAsync();
        await tab.Page.GetByRole(AriaRole.Link, new() { Name = "Clear the filters" }).ClickAsync();
        await Expect(rows.Nth(1)).ToBeVisibleAsync();
        await tab.GoAsync("/jobs?show=1&kind=WordCount");
        await Expect(tab.Page.GetByLabel("Kind")).ToHaveValueAsync("WordCount");
        await Expect(tab.Page.GetByText("The newest 1 of")).ToBeVisibleAsync();
        await tab.Page.GetByRole(AriaRole.Link, new() { Name = "Show more" }).ClickAsync();
        await Expect(rows.Nth(1)).ToBeVisibleAsync();
    }

    [LongFact]
    public async Task Job_Unknown_SaysSo()
    {
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/jobs/no-such-job");

        await Expect(tab.Page.GetByText("The cluster has no job no-such-job"))
            .ToBeVisibleAsync(new() { Timeout = Polling.Milliseconds });
    }

    /// <summary>Runs a word count and returns the job's ID.</summary>
    private async Task<string> CountAsync(object request)
    {
        using var started = await cluster.Http.PostAsJsonAsync("api/jobs/wordcount", request, Cancel);
        started.EnsureSuccessStatusCode();
        await cluster.Http.GetStringAsync($"{started.Headers.Location}/watch", Cancel);
        return started.Headers.Location!.ToString().Split('/')[^1];
    }

    /// <summary>The reference count: words between ASCII whitespace, most frequent first.</summary>
    private static string[] TopWords(string file, int top) =>
    [
        .. File.ReadAllText(file)
            .Split([' ', '\t', '\n', '\v', '\f', '\r'], StringSplitOptions.RemoveEmptyEntries)
            .GroupBy(word => word, StringComparer.Ordinal)
            .OrderByDescending(words => words.Count())
            .ThenBy(words => words.Key, StringComparer.Ordinal)
            .Take(top)
            .Select(words => $"{words.Key} {words.Count().ToString("N0", CultureInfo.InvariantCulture)}"),
    ];
}
