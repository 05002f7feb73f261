using Cluster.Cli;
using Cluster.Cli.Connection;
using Cluster.Cli.Sql;
using Cluster.Sql;
using Cluster.Tests.Cli;

namespace Cluster.Tests.Sql;

[Collection(nameof(SqlCluster))]
public sealed class SqlCommandTests(SqlCluster cluster) : IAsyncLifetime
{
    private FakeAppHost _appHost = null!;

    private const string Names = "SELECT * FROM (VALUES (1, 'Zoë, \"Z\"', [1, 2]), (2, NULL, NULL)) t(id, name, sizes)";

    public async ValueTask InitializeAsync() => _appHost = await FakeAppHost.StartAsync();

    public ValueTask DisposeAsync() => _appHost.DisposeAsync();

    [Fact]
    public async Task Statement_IsRunAndReported_UnlessReadOnly()
    {
        var created = await RunAsync("sql", "CREATE TABLE commanded AS FROM range(1200)");
        var refused = await RunAsync("sql", "DROP TABLE commanded", "--read-only");
        var inserted = await RunAsync("sql", "INSERT INTO commanded VALUES (1)", "--json");
        var dropped = await RunAsync("sql", "DROP TABLE commanded", "--csv");

        Assert.Equal("Created the table commanded with 1,200 rows (version 0).", created.Output.Trim());
        Assert.Equal(ExitCode.Failed, refused.ExitCode);
        Assert.Equal(1, inserted.Document.GetProperty("version").GetInt32());
        Assert.Equal(("", "Dropped the table commanded."), (dropped.Output, dropped.Error.Trim()));
    }

    [Fact]
    public async Task Tables_ListsTablesAndViews()
    {
        await RunAsync("sql", "CREATE TABLE cli_listed AS SELECT 1 AS a, 'x' AS b");
        await RunAsync("sql", "CREATE VIEW cli_viewed AS SELECT a FROM cli_listed");
        var plain = await RunAsync("tables");
        var json = await RunAsync("table", "--json");
        await RunAsync("sql", "DROP VIEW cli_viewed");
        await RunAsync("sql", "DROP TABLE cli_listed");

        Assert.Matches("cli_listed +table +2 +0 +store://", plain.Output);
        Assert.Matches("cli_viewed +view +1 +- +-", plain.Output);
        var view = Assert.Single(json.Document.EnumerateArray(), table => table.GetProperty("name").GetString() == "cli_viewed");
        Assert.Equal("View", view.GetProperty("kind").GetString());
        Assert.Equal("a", view.GetProperty("columns")[0].GetProperty("name").GetString());
    }

    [Fact]
    public async Task Table_ShowsRows_AndSaysWhenThereAreMore()
    {
        var run = await RunAsync("sql", "SELECT range AS id, 'x' AS name FROM range(5)", "--limit", "2");

        Assert.Equal(["id name", "0 x", "1 x"], run.Output.Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries)
            .Select(line => string.Join(' ', line.Split(' ', StringSplitOptions.RemoveEmptyEntries))));
        Assert.StartsWith("Showing only the first 2 rows. Use --limit ROWS for more", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(12)]
    public async Task Table_WithLongValues_LosesNoColumn(int columns)
    {
        var run = await RunAsync("sql", $"SELECT 'short' AS s{string.Concat(Enumerable.Repeat(", repeat('zzz ', 100) AS t", columns))}");

        Assert.Contains("short", run.Output, StringComparison.Ordinal);
        Assert.Equal(columns * 300, run.Output.Count(letter => letter == 'z'));
    }

    [Fact]
    public async Task Warning_GoesToStandardError_AlsoBesideJson()
    {
        // Release 0.4.0 stored the views of PostgreSQL clients in this form.
        await RunAsync("sql", "CREATE VIEW outdated AS SELECT * FROM (SELECT CAST(3 AS INT) AS _t0) _q(\"n\")");

        var run = await RunAsync("sql", "FROM outdated", "--json");
        await RunAsync("sql", "DROP VIEW outdated");

        Assert.Equal(3, run.Document[0].GetProperty("n").GetInt32());
        Assert.StartsWith("Warning: The view outdated is from an earlier release", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Plan_SaysHowTheSilosRanTheQuery()
    {
        var run = await RunAsync("sql", "SELECT 1 AS one", "--plan", "--json");

        Assert.Equal(1, run.Document[0].GetProperty("one").GetInt32());
        Assert.Contains("One silo ran the query: all run on the same machine.", run.Error, StringComparison.Ordinal);
        Assert.Equal(
            ["a b was divided.", "  silo-1   0.1 s  a b", "  silo-10  1.2 s  c"],
            PlanText.Lines(new SqlPlan(
                "a\nb was divided.", [new("silo-1", "a\tb", TimeSpan.FromSeconds(0.1)), new("silo-10", "c", TimeSpan.FromSeconds(1.2))])));
    }

    [Fact]
    public async Task Csv_QuotesWhatNeedsIt() =>
        Assert.Equal("id,name,sizes\n1,\"Zoë, \"\"Z\"\"\",\"[1,2]\"\n2,,\n", (await RunAsync("sql", Names, "--csv")).Output);

    [Fact]
    public async Task Csv_WithFormulas_SaysSo_AndSpreadsheetKeepsThemAsText()
    {
        const string Query = "SELECT '=1+1' AS \"@a\", -1 AS b, '007' AS c, ' pad ' AS d, '' AS e";

        var plain = await RunAsync("sql", Query, "--csv");
        var kept = await RunAsync("sql", Query, "--spreadsheet");

        Assert.Equal("@a,b,c,d,e\n=1+1,-1,007,\" pad \",\"\"\n", plain.Output);
        Assert.Equal("A spreadsheet may run 2 of these cells as formulas. --spreadsheet keeps them as text.", plain.Error.Trim());
        Assert.Equal(("'@a,b,c,d,e\n'=1+1,-1,'007,\" pad \",\"\"\n", ""), (kept.Output, kept.Error));
    }

    [Fact]
    public async Task Json_IsAListOfObjects()
    {
        var run = await RunAsync("sql", Names, "--json");

        Assert.Equal("Zoë, \"Z\"", run.Document[0].GetProperty("name").GetString());
        Assert.Equal(2, run.Document[0].GetProperty("sizes")[1].GetInt32());
        Assert.Equal(System.Text.Json.JsonValueKind.Null, run.Document[1].GetProperty("name").ValueKind);
    }

    [Fact]
    public async Task Fault_InTheQuery_IsShownAsItIs()
    {
        var run = await RunAsync("sql", "SELECT a FORM b");

        Assert.Equal(ExitCode.Failed, run.ExitCode);
        Assert.Contains("LINE 1: SELECT a FORM b", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("sql", "SELECT 1", "--csv", "--json")]
    [InlineData("sql", " ")]
    [InlineData("sql", "@nofile.sql")]
    public async Task WrongUsage_IsRefused(params string[] args) => Assert.Equal(ExitCode.Usage, (await RunAsync(args)).ExitCode);

    private Task<CliRun> RunAsync(params string[] args) =>
        CliRun.RunAsync(
            _appHost.Folder,
            args,
            (_, _, _) => Task.FromResult(new ClusterConnection(cluster.Client)),
            cancellationToken: TestContext.Current.CancellationToken);
}
