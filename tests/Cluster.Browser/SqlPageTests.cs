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
    public async Task Query_RunByKey_ShowsRowsAsText_AChart_AndItsSilo()
    {
        var note = new string('n', 300);
        await WriteSalesAsync(note);
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/sql");
        await Editor(tab).FillAsync(Sales);
        await Editor(tab).PressAsync("Control+Enter");

        var result = tab.Region("Result");
        await Expect(result).ToContainTextAsync("3 rows");
        await Expect(result).ToContainTextAsync(new System.Text.RegularExpressions.Regex("silo-[123] ran it in "));
        await Expect(result.Locator("tbody tr").First.Locator("td").First).ToHaveTextAsync("<b>Rome</b>");
        await Expect(result.GetByText(note, new() { Exact = true }).First).ToBeHiddenAsync();
        await result.Locator("summary").First.ClickAsync();
        await Expect(result.GetByText(note, new() { Exact = true }).First).ToBeVisibleAsync();

        var chart = tab.Region("Chart");
        await Expect(chart.Locator(".bars li")).ToHaveCountAsync(3);
        await chart.GetByLabel("Column to plot").SelectOptionAsync(new SelectOptionValue { Label = "revenue" });
        await Expect(chart.GetByRole(AriaRole.Heading)).ToHaveTextAsync("revenue by city");

        // The query is in the URL fragment, and does not run on load.
        Assert.Equal(Sales, Uri.UnescapeDataString(new Uri(tab.Page.Url).Fragment[1..]));
        await tab.Page.ReloadAsync();
        await Expect(Editor(tab).Locator(".cm-line")).ToHaveTextAsync(Sales.Split('\n'));
        await Expect(result).ToHaveCountAsync(0);
    }

    [LongFact]
    public async Task TruncatedResult_SaysSo_AndItsDownloadHasAllRows()
    {
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/sql");
        await RunAsync(tab, "SELECT -range AS id, '=1+1' AS note, 1 AS n FROM range(1, 601)");
        await Expect(tab.Region("Chart")).ToContainTextAsync("Only the first 20 of more than 500 rows.");
        await tab.Page.Locator("th button").First.ClickAsync();
        await Expect(tab.Region("Result")).ToContainTextAsync("Only these 500 rows are sorted.");

        var download = await tab.Page.RunAndWaitForDownloadAsync(() => tab.Page.GetByText("Download CSV").ClickAsync());

        var lines = await File.ReadAllLinesAsync(await download.PathAsync(), Cancel);
        Assert.Equal((601, "id,note,n", "-600,'=1+1,1"), (lines.Length, lines[0], lines[^1]));

        download = await tab.Page.RunAndWaitForDownloadAsync(() => tab.Page.GetByText("JSON Lines").ClickAsync());
        Assert.Equal("""{"id":-600,"note":"=1+1","n":1}""", (await File.ReadAllLinesAsync(await download.PathAsync(), Cancel))[^1]);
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
        await Editor(tab).FillAsync("DELETE FROM harvest");
        await Editor(tab).PressAsync("Control+Enter");
        await Expect(tab.Region("Tables and files")).ToContainTextAsync("version 1");
        await tab.Page.GetByText("Show history").ClickAsync();
        await Expect(tab.Page.Locator("tbody td:nth-child(3)")).ToHaveTextAsync(["DELETE", "CREATE TABLE"]);
        await tab.ShootBothWidthsAsync("table-history");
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
            await tab.Page.GetByLabel($"Contents of {name}").ClickAsync();

        await tab.Page.GetByTitle("legs").WaitForAsync();
        await tab.Page.GetByTitle("noah's.csv").ClickAsync();
        await Expect(Editor(tab)).ToHaveTextAsync("FROM 'store://main/zoo/noah''s.csv'");
        await CompleteAsync(tab, " SELECT spe", "species");
        await Editor(tab).PressAsync("Control+Enter");

        await Expect(tab.Page.Locator("tbody td")).ToHaveTextAsync(["spider"]);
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
    public async Task Chart_LabelsEveryGroup_AndShowsMissingValues()
    {
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/sql");
        var chart = tab.Region("Chart");
        await RunAsync(tab, $"SELECT species, island, count(*) AS n FROM '{Repository.Table("penguins.csv")}' GROUP BY ALL ORDER BY ALL");
        await Expect(chart.Locator(".word"))
            .ToHaveTextAsync(["Adelie · Biscoe", "Adelie · Dream", "Adelie · Torgersen", "Chinstrap · Dream", "Gentoo · Biscoe"]);
        await tab.ShootBothWidthsAsync("sql-result");

        await RunAsync(tab, "FROM (VALUES ('Oslo', 2025, -1), ('Oslo', 2026, NULL), (NULL, 2026, 3)) t(city, year, profit)");
        await Expect(chart.Locator(".word")).ToHaveTextAsync(["Oslo · 2025", "Oslo · 2026", "NULL · 2026"]);
        await Expect(chart.Locator(".value")).ToHaveTextAsync(["-1", "NULL", "3"]);
        await Expect(chart.Locator(".bar span").Last).ToHaveAttributeAsync("style", "margin-left:25%;width:75%");

        await RunAsync(tab, "FROM (VALUES (DATE '2026-01-01', 'a', 1), (DATE '2026-01-02', 'b', 2))");
        await Expect(chart.Locator(".word")).ToHaveTextAsync(["2026-01-01 · a", "2026-01-02 · b"]);

        await RunAsync(tab, "SELECT DATE '2026-01-01' + range::INT AS day, nullif(range, 2) AS load FROM range(5)");
        await Expect(chart.Locator("path").First).ToHaveAttributeAsync("d", "M0 120L150 90M450 30L600 0");
        await tab.ShootBothWidthsAsync("sql-time");

        await RunAsync(tab, "SELECT 'same label', range FROM range(2)");
        await Expect(tab.Region("Result")).ToContainTextAsync("same label");
        await Expect(chart).ToHaveCountAsync(0);
    }

    [LongFact]
    public async Task Column_SortsByItsType_WithNullLast()
    {
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/sql");
        await RunAsync(tab, "SELECT unnest([10, NULL, 'NaN'::DOUBLE, 9]) AS n, [1] AS list");
        await Expect(tab.Page.Locator("th small")).ToHaveTextAsync(["DOUBLE", "LIST"]);
        await Expect(tab.Page.Locator("th button").Last).ToBeDisabledAsync();

        foreach (var order in (string[])["9 10 NaN NULL", "NaN 10 9 NULL", "10 NULL NaN 9"])
        {
            await tab.Page.Locator("th button").First.ClickAsync();
            await Expect(tab.Page.Locator("td:first-child")).ToHaveTextAsync(order.Split(' '));
        }
    }

    [LongFact]
    public async Task Query_OverALargeFile_ShowsWhatEachSiloRead()
    {
        // Slightly above the size at which a query is split across silos.
        var file = Path.Combine(cluster.Folder, "large.csv");
        await File.WriteAllLinesAsync(
            file, Enumerable.Repeat($"Oslo,{new string('x', 500)},7", 135_000).Prepend("city,note,price"), Cancel);
        try
        {
            await using var tab = await chromium.OpenAsync(cluster.Url);
            await tab.GoAsync("/sql");
            await RunAsync(tab, "SELECT city, count(*) AS sales, sum(price) AS revenue FROM 'large.csv' GROUP BY city");
            var result = tab.Region("Result");
            await Expect(result).ToContainTextAsync("silo-1, silo-2 and silo-3 ran it in ");
            await Expect(result.Locator("tbody tr").Filter(new() { HasText = "Oslo" })).ToContainTextAsync("135000");
            await result.GetByText("large.csv was divided").ClickAsync();
            await Expect(result.GetByText("bytes 1 to ")).ToBeVisibleAsync();
            await tab.ShootBothWidthsAsync("sql-plan");
        }
        finally
        {
            File.Delete(file);
        }
    }

    [LongestFact]
    public async Task Stream_CreatedOnThePage_IsListed_Charted_Queried_AndDropped()
    {
        const string Create = "CREATE STREAM top_pages AS SELECT date_trunc('minute', ts) AS start, page, count(*) AS clicks\n"
            + "FROM follow('clicks.csv') WHERE page <> '<b>' GROUP BY 1, 2";
        await cluster.HealthyAsync();
        var file = Path.Combine(cluster.Folder, "clicks.csv");
        await File.WriteAllLinesAsync(file, ["ts,page", .. "aba".Select(page => $"2026-03-01 17:05:09,/shop/{page}")], Cancel);
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/sql");
        await SubmitAsync(tab, Create);
        await Expect(tab.Page.Locator(".sql-page .notice")).ToContainTextAsync("top_pages");
        await tab.Page.GetByLabel("Contents of top_pages").ClickAsync();
        await Expect(tab.Page.Locator(".source-column button")).ToHaveTextAsync(["start", "page", "clicks"]);

        await tab.GoAsync("/streams/top_pages");
        var card = tab.Page.Locator("[data-stream=top_pages]");
        await Expect(card.Locator(".stream-query")).ToHaveTextAsync(Create);
        await Expect(card.Locator("[data-count]")).ToHaveTextAsync(["3 total", "3 total"]);
        var labels = tab.Page.Locator(".bars .word");
        await Expect(labels).ToHaveTextAsync(["2026-03-01 17:05:00 · /shop/a", "2026-03-01 17:05:00 · /shop/b"]);
        await tab.ShootBothWidthsAsync("streams-sql");
        await tab.Page.SetViewportSizeAsync(390, 820);
        Assert.True(await labels.First.EvaluateAsync<bool>("label => label.scrollWidth <= label.clientWidth"));

        await File.AppendAllLinesAsync(file, ["2026-03-01 17:05:10,/shop/a", "broken,/shop/a"], Cancel);
        await Expect(card.Locator("[data-count]")).ToHaveTextAsync(["4 total", "4 total"]);
        await Expect(card).ToContainTextAsync("ALTER STREAM top_pages SKIP");

        await tab.Page.GetByText("Open in SQL").ClickAsync();
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Run", Exact = true }).ClickAsync();
        await Expect(tab.Page.GetByRole(AriaRole.Alert)).ToContainTextAsync("use the name stale.top_pages");
        await SubmitAsync(tab, "FROM stale.top_pages");
        await Expect(tab.Region("Result")).ToContainTextAsync("/shop/b");
        await tab.Page.GetByLabel("Contents of top_pages").WaitForAsync();
        await SubmitAsync(tab, "DROP STREAM top_pages");
        await Expect(tab.Page.GetByLabel("Contents of top_pages")).ToHaveCountAsync(0);
    }

    [LongFact]
    public async Task Query_CanBeCanceled_AndAnErrorIsMarked()
    {
        await using var endless = await EndlessFile.CreateAsync(cluster.Folder);
        await using var tab = await chromium.OpenAsync(cluster.Url);
        await tab.GoAsync("/sql");
        await Editor(tab).FillAsync(endless.Query);
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Run", Exact = true }).ClickAsync();
        await endless.IsReadAsync();
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Cancel" }).ClickAsync();

        await Expect(tab.Page.GetByRole(AriaRole.Alert)).ToHaveTextAsync("Canceled.");
        await endless.IsLeftAsync();

        await Editor(tab).FillAsync("SELECT 1,\n  missing FROM range(3)");
        await tab.Page.GetByRole(AriaRole.Button, new() { Name = "Run", Exact = true }).ClickAsync();

        await Expect(tab.Page.GetByRole(AriaRole.Alert)).ToContainTextAsync("LINE 2:");
        await tab.Page.WaitForFunctionAsync("() => getSelection().toString() === 'missing'");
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
        await Expect(tab.Region("Result").Locator("tbody tr").First).ToBeVisibleAsync();
    }

    private Task WriteSalesAsync(string note) => File.WriteAllTextAsync(
        Path.Combine(cluster.Folder, "sales.csv"),
        $"city,price,note\n<b>Rome</b>,9,{note}\nOslo,5,{note}\nOslo,2,{note}\nBonn,1,{note}\n",
        Cancel);
}
