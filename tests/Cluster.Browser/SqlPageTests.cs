using Microsoft.Playwright;

namespace Cluster.Browser;

/// <summary>The page that runs queries over files.</summary>
[Collection(ClusterCollection.Name)]
public sealed class SqlPageTests(RunningCluster cluster, Chromium chromium)
{
    private const string Sales =
        "SELECT city, sum(price) AS revenue, count(*) AS sales, any_value(note) AS note\nFROM 'sales.csv'\n"
        + "GROUP BY city ORDER BY revenue DESC";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [LongFact]
    public async Task Query_RunByKey_ShowsRowsAsText_AChart_AndWhoRanIt()
    {
        var note = new string('n', 300);
        await WriteSalesAsync(note);
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/sql");
        await Editor(tab).FillAsync(Sales);
        await Editor(tab).PressAsync("Control+Enter");

        var result = tab.Page.GetByRole(AriaRole.Region, new() { Name = "Result" });
        await Expect(result).ToContainTextAsync("3 rows");
        await Expect(result).ToContainTextAsync(new System.Text.RegularExpressions.Regex("silo-[123] ran it in "));
        await Expect(result.Locator("tbody tr").First.Locator("td").First).ToHaveTextAsync("<b>Rome</b>");
        await Expect(result.GetByText(note, new() { Exact = true }).First).ToBeHiddenAsync();
        await result.Locator("summary").First.ClickAsync();
        await Expect(result.GetByText(note, new() { Exact = true }).First).ToBeVisibleAsync();

        var chart = tab.Page.GetByRole(AriaRole.Region, new() { Name = "Chart" });
        await Expect(chart.Locator(".bars li")).ToHaveCountAsync(3);
        await chart.GetByLabel("Figure").SelectOptionAsync(new SelectOptionValue { Label = "sales" });
        await Expect(chart.GetByRole(AriaRole.Heading)).ToHaveTextAsync("sales by city");

        // The address has the query where no server sees it, and whoever opens it decides whether to run it.
        Assert.Equal(Sales, Uri.UnescapeDataString(new Uri(tab.Page.Url).Fragment[1..]));
        await tab.Page.ReloadAsync();
        await Expect(Editor(tab).Locator(".cm-line")).ToHaveTextAsync(Sales.Split('\n'));
        await Expect(result).ToHaveCountAsync(0);
    }

    [LongFact]
    public async Task Download_HasAllRows_AndKeepsFormulasAsText()
    {
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/sql");
        await RunAsync(tab, "SELECT -range AS id, '=1+1' AS note FROM range(1, 601)");

        var download = await tab.Page.RunAndWaitForDownloadAsync(() => tab.Page.GetByText("Download CSV").ClickAsync());

        var lines = await File.ReadAllLinesAsync(await download.PathAsync(), Cancel);
        Assert.Equal((601, "id,note", "-600,'=1+1"), (lines.Length, lines[0], lines[^1]));

        download = await tab.Page.RunAndWaitForDownloadAsync(() => tab.Page.GetByText("JSON Lines").ClickAsync());
        Assert.Equal("""{"id":-600,"note":"=1+1"}""", (await File.ReadAllLinesAsync(await download.PathAsync(), Cancel))[^1]);
    }

    [LongFact]
    public async Task Table_CreatedOnThePage_IsListedAndCompleted()
    {
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/sql");
        await Editor(tab).FillAsync("""CREATE TABLE harvest AS SELECT 41 AS "net weight", 'pear' AS "order" """);
        await Editor(tab).PressAsync("Control+Enter");
        await Expect(tab.Page.Locator(".notice.good")).ToContainTextAsync("harvest");
        await tab.Page.GetByLabel("Contents of harvest").ClickAsync();
        await Expect(tab.Page.Locator(".source-column").First).ToContainTextAsync("INTEGER");

        await Editor(tab).ClearAsync();
        await CompleteAsync(tab, "FROM harv", "harvest");
        await CompleteAsync(tab, " h sele", "SELECT");
        await CompleteAsync(tab, " net", "net weight");
        await CompleteAsync(tab, ", h.o", "order");
        await Editor(tab).PressAsync("Control+Enter");

        await Expect(Editor(tab).Locator(".tok-keyword")).ToHaveTextAsync(["FROM", "SELECT"]);
        await Expect(tab.Page.Locator("tbody td")).ToHaveTextAsync(["41", "pear"]);
        await Editor(tab).PressSequentiallyAsync(", ne");
        await tab.Page.GetByRole(AriaRole.Listbox).WaitForAsync();
        await tab.ShootAsync("sql-completion", fullPage: false);
        await Editor(tab).FillAsync("DROP TABLE harvest");
        await Editor(tab).PressAsync("Control+Enter");
        await Expect(tab.Page.GetByLabel("Contents of harvest")).ToHaveCountAsync(0);
    }

    [LongFact]
    public async Task File_OpenedInTheBrowser_IsInsertedAndCompleted()
    {
        using var content = new StringContent("species,legs\nspider,8\n");
        using var put = await cluster.Http.PutAsync("api/file?path=store://main/zoo/noah's.csv", content, Cancel);
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/sql");
        foreach (var name in new[] { "main/", "zoo/", "noah's.csv" })
        {
            await tab.Page.GetByLabel($"Contents of {name}").ClickAsync();
        }

        await tab.Page.GetByTitle("legs").WaitForAsync();
        await tab.Page.GetByTitle("noah's.csv").ClickAsync();
        await Expect(Editor(tab)).ToHaveTextAsync("FROM 'store://main/zoo/noah''s.csv'");
        await CompleteAsync(tab, " SELECT spe", "species");
        await Editor(tab).PressAsync("Control+Enter");

        await Expect(tab.Page.Locator("tbody td")).ToHaveTextAsync(["spider"]);
        await tab.ShootAsync("sql-files");
    }

    [LongFact]
    public async Task History_SurvivesAReload_UntilItIsCleared()
    {
        const string Query = "SELECT '<b>first</b>'";
        await using var tab = await chromium.OpenAsync(cluster.Url);
        var entries = tab.Page.Locator(".sql-history button");
        await tab.GoAsync("/sql");
        await RunAsync(tab, Query);

        // Too long for the history, and for one message to the server.
        await RunAsync(tab, $"SELECT length('{new string('x', 40_000)}')");
        await Expect(tab.Page.Locator("tbody td")).ToHaveTextAsync(["40000"]);

        await tab.Page.ReloadAsync();
        await Expect(entries).ToHaveTextAsync([Query]);
        await entries.ClickAsync();
        await Expect(Editor(tab)).ToHaveTextAsync(Query);
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Clear" }).ClickAsync();
        await Expect(entries).ToHaveCountAsync(0);
    }

    [LongFact]
    public async Task Result_OnDeskAndPhone_Fits()
    {
        await WriteSalesAsync("a note");
        await chromium.ShootAllAsync(cluster.Url, "/sql", "sql-result", tab => RunAsync(tab, Sales));
        await chromium.ShootAllAsync(
            cluster.Url, "/sql", "sql-time", tab =>
                RunAsync(tab, "SELECT DATE '2026-01-01' + range::INT AS day, 50 + 40 * sin(range / 9) AS load FROM range(60)"));
    }

    [LongFact]
    public async Task Query_OverALargeFile_ShowsWhatEachSiloRead()
    {
        // A little more than what one silo reads alone.
        var file = Path.Combine(cluster.Folder, "large.csv");
        await File.WriteAllLinesAsync(
            file, Enumerable.Repeat($"Oslo,{new string('x', 500)},7", 135_000).Prepend("city,note,price"), Cancel);
        try
        {
            await chromium.ShootAllAsync(cluster.Url, "/sql", "sql-plan", async tab =>
            {
                await RunAsync(tab, "SELECT city, count(*) AS sales, sum(price) AS revenue FROM 'large.csv' GROUP BY city");
                var result = tab.Page.GetByRole(AriaRole.Region, new() { Name = "Result" });
                await Expect(result).ToContainTextAsync("silo-1, silo-2 and silo-3 ran it in ");
                await Expect(result.Locator("tbody tr").Filter(new() { HasText = "Oslo" })).ToContainTextAsync("135000");
                await result.GetByText("large.csv was divided").ClickAsync();
                await Expect(result.GetByText("bytes 1 to ")).ToBeVisibleAsync();
            });
        }
        finally
        {
            File.Delete(file);
        }
    }

    [LongFact]
    public async Task Fault_InTheQuery_IsShownAndMarkedWhereItIs()
    {
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/sql");
        await Editor(tab).FillAsync("SELECT 1,\n  missing FROM range(3)");
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Run", Exact = true }).ClickAsync();

        await Expect(tab.Page.GetByRole(AriaRole.Alert)).ToContainTextAsync("LINE 2:");
        await tab.Page.WaitForFunctionAsync("() => getSelection().toString() === 'missing'");
        await tab.ShootAsync("sql-fault");
    }

    [LongestFact]
    public async Task Stream_CreatedOnThePage_IsDrawn_Queried_AndDropped()
    {
        const string Create = "CREATE STREAM top_pages AS\n"
            + "SELECT page, count(*) AS clicks FROM follow('clicks.jsonl') WHERE page <> '<b>' GROUP BY page";
        await cluster.HealthyAsync();
        var file = Path.Combine(cluster.Folder, "clicks.jsonl");
        await File.WriteAllLinesAsync(file, ["""{"page":"a"}""", """{"page":"b"}"""], Cancel);
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/sql");
        await SubmitAsync(tab, Create);
        await Expect(tab.Page.Locator(".notice.good")).ToContainTextAsync("top_pages");

        await File.AppendAllLinesAsync(file, ["""{"page":"a"}""", "broken"], Cancel);
        await chromium.ShootAllAsync(cluster.Url, "/streams", "streams-sql", async shot =>
        {
            var card = shot.Page.Locator("[data-stream=top_pages]");
            await Expect(card.Locator(".stream-query")).ToHaveTextAsync(Create);
            await Expect(card.Locator("[data-count]")).ToHaveTextAsync(["3 total", "3 total"]);
            await Expect(card).ToContainTextAsync("ALTER STREAM top_pages SKIP");
        });
        await RunAsync(tab, "SELECT * FROM top_pages ORDER BY page");
        await Expect(tab.Page.Locator("tbody td")).ToHaveTextAsync(["a", "2", "b", "1"]);

        await SubmitAsync(tab, "DROP STREAM top_pages");
        await Expect(tab.Page.Locator(".notice.good")).ToContainTextAsync("top_pages");
        await SubmitAsync(tab, "SELECT * FROM top_pages");
        await Expect(tab.Page.GetByRole(AriaRole.Alert)).ToContainTextAsync("top_pages");
    }

    [LongFact]
    public async Task Cancel_EndsTheQuery()
    {
        await using var endless = await EndlessFile.CreateAsync(cluster.Folder);
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/sql");
        await Editor(tab).FillAsync(endless.Query);
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Run", Exact = true }).ClickAsync();
        await endless.IsReadAsync();
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Cancel" }).ClickAsync();

        await Expect(tab.Page.GetByRole(AriaRole.Alert)).ToHaveTextAsync("Cancelled.");
        await endless.IsLeftAsync();
    }

    private static ILocator Editor(Tab tab) => tab.Page.GetByLabel("Query", new() { Exact = true });

    private static async Task CompleteAsync(Tab tab, string typed, string choice)
    {
        await tab.Page.Keyboard.InsertTextAsync(typed);
        await tab.Page.GetByRole(AriaRole.Option).GetByText(choice, new() { Exact = true }).ClickAsync();
    }

    private static async Task SubmitAsync(Tab tab, string statement)
    {
        await Editor(tab).FillAsync(statement);
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Run", Exact = true }).ClickAsync();
    }

    private static async Task RunAsync(Tab tab, string query)
    {
        await SubmitAsync(tab, query);
        await Expect(tab.Page.GetByRole(AriaRole.Region, new() { Name = "Result" }).Locator("tbody tr").First).ToBeVisibleAsync();
    }

    private Task WriteSalesAsync(string note) => File.WriteAllTextAsync(
        Path.Combine(cluster.Folder, "sales.csv"),
        $"city,price,note\n<b>Rome</b>,9,{note}\nOslo,5,{note}\nOslo,2,{note}\nBonn,1,{note}\n",
        Cancel);
}
