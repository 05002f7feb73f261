using System.Net;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Text.Json;

namespace Cluster.Browser;

/// <summary>Queries over HTTP.</summary>
[Collection(ClusterCollection.Name)]
public sealed class SqlApiTests(RunningCluster cluster)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Query_WithParameters_GivesARowALine_AsJsonOrAsCsv()
    {
        await File.WriteAllTextAsync(Path.Combine(cluster.Folder, "cities.csv"), "city,price\nOslo,3\nBonn,5\nRome,8\n", Cancel);
        var request = new
        {
            query = "SELECT city, price, $note AS note FROM 'cities.csv' WHERE price > $least AND city IN $cities",
            parameters = new { note = "'; \"x\"", least = 2.5, cities = new[] { "Oslo", "Rome" } },
            maxRows = 5,
        };

        var rows = await RunAsync(request);
        Assert.Equal("application/x-ndjson", rows.Content.Headers.ContentType?.MediaType);
        Assert.Equal("false", Assert.Single(rows.Headers.GetValues("Sql-More-Rows")));
        var plan = JsonElement.Parse(Assert.Single(rows.Headers.GetValues("Sql-Plan")));
        Assert.Equal(
            ("One silo ran the query: none of its tables has 64 MiB that can be divided.", 1),
            (plan.GetProperty("reason").GetString(), plan.GetProperty("silos").GetArrayLength()));
        var lines = (await rows.Content.ReadAsStringAsync(Cancel)).Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .Select(line => JsonElement.Parse(line)).ToList();
        Assert.Equal([("Oslo", 3, "'; \"x\""), ("Rome", 8, "'; \"x\"")], lines.Select(
            row => (row.GetProperty("city").GetString(), row.GetProperty("price").GetInt32(), row.GetProperty("note").GetString())));

        const string Csv = "city,price,note\nOslo,3,\"'; \"\"x\"\"\"\nRome,8,\"'; \"\"x\"\"\"\n";
        Assert.Equal(Csv, await (await RunAsync(request, "?format=csv")).Content.ReadAsStringAsync(Cancel));
        Assert.Equal(Csv, await (await RunAsync(request, accept: "text/csv")).Content.ReadAsStringAsync(Cancel));

        var formula = new { query = "SELECT '=1+1' AS note" };
        Assert.Equal("note\n=1+1\n", await (await RunAsync(formula, "?format=csv")).Content.ReadAsStringAsync(Cancel));
        Assert.Equal("note\n'=1+1\n", await (await RunAsync(formula, "?format=csv&spreadsheet=true")).Content.ReadAsStringAsync(Cancel));

        // Arrow IPC messages begin with the continuation marker 0xFFFFFFFF.
        var arrow = await RunAsync(request, accept: "application/vnd.apache.arrow.stream");
        Assert.Equal("application/vnd.apache.arrow.stream", arrow.Content.Headers.ContentType?.MediaType);
        Assert.Equal(uint.MaxValue, BitConverter.ToUInt32(await arrow.Content.ReadAsByteArrayAsync(Cancel)));
    }

    [Theory]
    [InlineData("")]
    [InlineData("?format=arrow")]
    public async Task Warnings_AreInAHeader(string format)
    {
        // Release 0.4.0 stored the views of PostgreSQL clients in this form.
        await RunAsync(new { query = "CREATE VIEW outdated AS SELECT * FROM (SELECT CAST(3 AS INT) AS _t0) _q(\"n\")", write = true });

        var answer = await RunAsync(new { query = "FROM outdated" }, format);
        await RunAsync(new { query = "DROP VIEW outdated", write = true });

        var warnings = JsonSerializer.Deserialize<string[]>(Assert.Single(answer.Headers.GetValues("Sql-Warnings")))!;
        Assert.StartsWith("The view outdated is from an earlier release", Assert.Single(warnings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Result_OfManyRows_IsWhole_AndOneThatIsCutSaysSo()
    {
        var all = await RunAsync(new { query = "SELECT range AS id, repeat('x', 50) AS text FROM range(200000)" }, "?format=Csv");
        Assert.Equal(200_001, (await all.Content.ReadAsStringAsync(Cancel)).Count(letter => letter == '\n'));

        var some = await RunAsync(new { query = "FROM range(10)", maxRows = 3 });
        Assert.Equal("true", Assert.Single(some.Headers.GetValues("Sql-More-Rows")));
        Assert.Equal("{\"range\":0}\n{\"range\":1}\n{\"range\":2}\n", await some.Content.ReadAsStringAsync(Cancel));
    }

    [Fact]
    public async Task Fault_InTheQuery_IsAProblemWithItsPlace()
    {
        var problem = await ProblemAsync("""{"query":"SELECT 1,\n  missing FROM range(3)"}""");

        Assert.Contains("missing", problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
        Assert.Equal((2, 3), (problem.GetProperty("line").GetInt32(), problem.GetProperty("column").GetInt32()));
    }

    [Theory]
    [InlineData("""{}""", "query")]
    [InlineData("""{"query":" "}""", "query is empty")]
    [InlineData("""{"query":"SELECT $a","parameters":{"a":{}}}""", "parameters.a is an object")]
    [InlineData("""{"query":"SELECT $a","parameters":{"a":[[1]]}}""", "plain values")]
    [InlineData("""{"query":"SELECT $a"}""", "$a, for which there is no value")]
    [InlineData("""{"query":"SELECT '$a'","parameters":{"a":1}}""", "leave the quotes out")]
    [InlineData("""{"query":"SELECT 1","parameters":{"a b":1}}""", "'a b' cannot be the name of a parameter")]
    [InlineData("""{"query":"SELECT 1","maxRows":-1}""", "maxRows is -1")]
    [InlineData("""{"query":"SELECT 1 AS a, 2 AS a"}""", "Several columns are named a")]
    [InlineData("""{"query":"COPY (SELECT 1) TO 'written.csv'"}""", "Only queries are answered")]
    public async Task BadRequest_IsRefusedWithWhatWouldBeRight(string body, string says) =>
        Assert.Contains(says, (await ProblemAsync(body)).GetProperty("detail").GetString(), StringComparison.Ordinal);

    [Fact]
    public async Task Statement_WithWrite_IsRun()
    {
        var created = await RunAsync(new { query = "CREATE TABLE posted AS SELECT $n AS n", parameters = new { n = 7 }, write = true });
        await ProblemAsync("""{"query":"DROP TABLE posted"}""");
        var rows = await RunAsync(new { query = "FROM posted", write = true });
        await RunAsync(new { query = "DROP TABLE posted", write = true });

        Assert.Equal(1, (await created.Content.ReadFromJsonAsync<JsonElement>(Cancel)).GetProperty("rows").GetInt32());
        Assert.Equal("{\"n\":7}\n", await rows.Content.ReadAsStringAsync(Cancel));
    }

    [LongestFact]
    public async Task Stream_WithWrite_SumsPushedEvents()
    {
        await RunAsync(new { query = "CREATE STREAM summed AS SELECT sum(n) AS n FROM follow_pushed(columns = {n: 'INT'})", write = true });
        await ProblemAsync("""{"query":"DROP STREAM summed"}""");
        object[] events = [new { n = 3 }, new { n = 4 }];
        (await cluster.Http.PostAsJsonAsync("api/streams/summed/events", events, Cancel)).EnsureSuccessStatusCode();

        await Eventually.GivesAsync(
            async () => await (await RunAsync(new { query = "FROM summed" })).Content.ReadAsStringAsync(Cancel),
            rows => rows == "{\"n\":7}\n");
        await RunAsync(new { query = "DROP STREAM summed", write = true });
    }

    [LongFact]
    public async Task View_BehindABadEvent_AnswersOnlyAsStale()
    {
        var file = Path.Combine(cluster.Folder, "halted.jsonl");
        await File.WriteAllTextAsync(file, "{\"n\":1}\nbad\n", Cancel);
        await RunAsync(new { query = $"CREATE STREAM halted AS FROM follow('{file}', columns = {{n: 'INT'}})", write = true });

        var problem = await ProblemAsync("""{"query":"FROM halted"}""");
        await Eventually.GivesAsync(
            async () => await (await ReadStaleAsync()).Content.ReadAsStringAsync(Cancel), rows => rows == "{\"n\":1}\n");
        var warnings = (await ReadStaleAsync()).Headers.GetValues("Sql-Warnings");
        await RunAsync(new { query = "DROP STREAM halted", write = true });

        Assert.Contains("use the name stale.halted", problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
        Assert.Contains("halted", Assert.Single(warnings), StringComparison.Ordinal);

        Task<HttpResponseMessage> ReadStaleAsync() => RunAsync(new { query = "FROM stale.halted" });
    }

    [Fact]
    public async Task Format_ThatThereIsNot_IsRefused() =>
        Assert.Contains(
            "format is 'xml'; it must be json, csv or arrow",
            (await ProblemAsync("""{"query":"SELECT 1"}""", "?format=xml")).GetProperty("detail").GetString(),
            StringComparison.Ordinal);

    [Fact]
    public async Task Caller_WhoLeaves_EndsTheQuery()
    {
        await using var endless = await EndlessFile.CreateAsync(cluster.Folder);
        using var leaving = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        var running = cluster.Http.PostAsJsonAsync("api/sql", new { query = endless.Query }, leaving.Token);
        await endless.IsReadAsync();
        await leaving.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        await endless.IsLeftAsync();
    }

    private async Task<HttpResponseMessage> RunAsync(object request, string parameters = "", string? accept = null)
    {
        using var message = new HttpRequestMessage(HttpMethod.Post, $"api/sql{parameters}") { Content = JsonContent.Create(request) };
        if (accept is not null)
            message.Headers.Accept.Add(new MediaTypeWithQualityHeaderValue(accept));

        var answer = await cluster.Http.SendAsync(message, Cancel);
        Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync(Cancel));
        return answer;
    }

    private async Task<JsonElement> ProblemAsync(string body, string parameters = "")
    {
        using var content = new StringContent(body, System.Text.Encoding.UTF8, "application/json");
        using var answer = await cluster.Http.PostAsync($"api/sql{parameters}", content, Cancel);
        Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
        Assert.Equal("application/problem+json", answer.Content.Headers.ContentType?.MediaType);
        return await answer.Content.ReadFromJsonAsync<JsonElement>(Cancel);
    }
}
