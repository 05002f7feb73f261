using Apache.Arrow;
using Apache.Arrow.Ipc;
using Cluster.Data;
using Cluster.Sql;
using Cluster.Tests.Data;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime;

namespace Cluster.Tests.Sql;

[Collection(nameof(SqlCluster))]
public sealed class ClusterSqlTests(SqlCluster cluster)
{
    /// <summary>Runs for hours.</summary>
    private const string Endless = "SELECT sum(hash(a.range + b.range)) FROM range(100000000) a, range(100000000) b";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ClusterSql Sql => cluster.Client.Sql;

    private sealed record ByDistance(int Distance, long Flights, double? AverageDelay);

    [LongestFact]
    public Task WordCount_AsSql_HasTheHashOfTheJob_ForAllTexts() => Assert.AllAsync(Golden.Texts, async text =>
    {
        var file = Golden.PathOf(text);
        Golden.Of(text, WordDefinition.Ascii).Check(await Sql.QueryAsync<(string, long)>(
            $"""
            SELECT word, count(*) FROM (SELECT unnest(regexp_extract_all(content, '[^\t-\r ]+')) AS word FROM read_text({file}))
            GROUP BY word ORDER BY word
            """,
            Token));
    });

    [Theory]
    [InlineData("flights.csv")]
    [InlineData("flights.parquet")]
    [InlineData("fl*.csv")]
    public async Task Query_GroupsAndSorts_GivesWhatLinqGives(string file)
    {
        var minimum = 100;
        var path = Path.Combine(QueryFiles.Folder, file);
        var query = SqlQuery.FromText($"SELECT distance, count(*) AS flights, avg(delay) AS average_delay FROM '{path}' WHERE delay > ");
        query.AppendFormatted(minimum);
        query.AppendLiteral(" GROUP BY distance ORDER BY flights DESC, distance");

        var answer = await Sql.QueryAsync<ByDistance>(query, Token);

        var expected = QueryFiles.Flights.Where(flight => flight.Delay > minimum).GroupBy(flight => flight.Distance)
            .Select(group => new ByDistance(group.Key, group.Count(), group.Average(flight => flight.Delay)))
            .OrderByDescending(group => group.Flights).ThenBy(group => group.Distance);
        Assert.NotEmpty(answer);
        Assert.Equal(expected, answer);
    }

    [Fact]
    public async Task Holes_AreParameters_AndNeverText()
    {
        var text = "x' OR 1 = 1 --";
        var ids = new[] { 3, 5 };
        var answer = await Sql.QueryAsync<(string, bool, long)>(
            $"SELECT {text}, {text} = 'x', (SELECT count(*) FROM range(10) WHERE range IN {ids})", Token);

        Assert.Equal([(text, false, 2L)], answer);
    }

    [Fact]
    public async Task Parameters_GivenByName_AreValues_AndTheTableReportsWhoRanIt()
    {
        var query = SqlQuery.FromText(
            "SELECT $name AS name, len($ids) AS ids", new Dictionary<string, object?> { ["name"] = "x'; --", ["ids"] = new[] { 3, 5 } });
        var table = await Sql.QueryAsync(query, Token);

        Assert.Equal(["x'; --", 2L], Assert.Single(table.Rows));
        Assert.Contains(table.Silo, cluster.Silos.Silos.Select(silo => silo.ServiceProvider.GetRequiredService<ILocalSiloDetails>().Name));
        Assert.True(table.Duration > TimeSpan.Zero);
        Assert.Throws<ArgumentException>(() => SqlQuery.FromText("SELECT 1", new Dictionary<string, object?> { ["$name"] = 1 }));
    }

    [Fact]
    public async Task Queries_OneAfterTheOther_StayOnOneSilo_AndGetTheirOwnAnswers()
    {
        var (sql, silos) = (new ClusterSql(cluster.Silos.Client), new HashSet<string>());
        for (var number = 0; number < 12; number++)
        {
            var table = await sql.QueryAsync($"SELECT {number}", Token);
            Assert.Equal(number, table.Rows[0][0]);
            silos.Add(table.Silo);
        }

        Assert.Single(silos);
    }

    [Fact]
    public async Task LateMessage_AboutAnEarlierQuery_DisturbsNothing()
    {
        var grain = cluster.Silos.Client.GetGrain<ISqlQueryGrain>(Guid.NewGuid());
        var earlier = new SqlQuestion(Endless, new byte[4], QueryFiles.Folder, int.MaxValue, Number: 1);
        Assert.Null(await grain.RunAsync(earlier, TimeSpan.Zero, Token));

        SqlAnswer? answer = null;
        while (answer is null)
        {
            Assert.Null(await grain.RunAsync(earlier, TimeSpan.Zero, Token));
            answer = await grain.RunAsync(earlier with { Text = "SELECT 2", Number = 2 }, TimeSpan.FromMilliseconds(250), Token);
        }

        Assert.Equal(2, SqlTable.Read(answer.Table!).Rows[0][0]);
        Assert.Null(await grain.ReadAsync(1, 0, Token));
        await SqlCluster.UntilAsync(() => cluster.Running == 0, Token);
    }

    [Theory]
    [InlineData("SELECT 1,\n  missing FROM range(3)", 2, 3)]
    [InlineData("SELECT 1\nFORM x", 2, 6)]
    public async Task Fault_InTheQuery_HasItsPlace(string query, int line, int column)
    {
        // Indent so far that the error shows only part of the line.
        var far = query.Replace("\n", $"\n{new string(' ', 200)}", StringComparison.Ordinal);

        Assert.Equal((line, column), await PlaceAsync(query));
        Assert.Equal((line, column + 200), await PlaceAsync(far));
        Assert.Equal((line, column + 200), await PlaceAsync(far + new string(' ', 200) + "-- the end"));
        Assert.Equal((null, null), await PlaceAsync("FROM 'absent.csv'"));
    }

    [Fact]
    public async Task Cancelling_EndsTheQueryOnItsSilo()
    {
        using var cancelling = CancellationTokenSource.CreateLinkedTokenSource(Token);
        var running = Sql.QueryAsync(SqlQuery.FromText(Endless), cancelling.Token);
        await SqlCluster.UntilAsync(() => cluster.Running > 0, Token);
        await cancelling.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running);
        await SqlCluster.UntilAsync(() => cluster.Running == 0, Token);
        Assert.Equal([1], await Sql.QueryAsync<int>($"SELECT 1", Token));
    }

    [LongestFact]
    public async Task Result_LargerThanAMessage_ComesInPieces()
    {
        var table = await Sql.QueryAsync(
            SqlQuery.FromText("SELECT range, repeat(chr(65 + (range % 26)::INT), 1000) FROM range(120000)"), Token);

        Assert.Equal(120_000, table.Rows.Count);
        Assert.All([0, 60_001, 119_999], row => Assert.Equal([(long)row, new string((char)(65 + (row % 26)), 1000)], table.Rows[row]));
    }

    [Fact]
    public async Task Arrow_HasTheRowsByColumns()
    {
        var least = 3;
        var query = SqlQuery.FromText(
            "SELECT range AS id, if(range % 2 = 0, 'é' || range, NULL) AS name, sum(range) OVER (ORDER BY range) AS total FROM "
                + "range(10000) WHERE range >= $least",
            new Dictionary<string, object?> { ["least"] = least });
        query.MaxRows = 5000;
        var table = await Sql.QueryArrowAsync(query, Token);

        using var reader = new ArrowStreamReader(table.Content);
        var (ids, names) = (new List<long?>(), new List<string?>());
        while (await reader.ReadNextRecordBatchAsync(Token) is { } batch)
        {
            ids.AddRange((Int64Array)batch.Column("id"));
            names.AddRange(Enumerable.Range(0, batch.Length).Select(i => ((StringArray)batch.Column("name")).GetString(i)));
        }

        Assert.Equal(Enumerable.Range(least, 5000).Select(id => (long?)id), ids);
        Assert.Equal(Enumerable.Range(least, 5000).Select(id => id % 2 == 0 ? $"é{id}" : null), names);
        Assert.True(table.IsCut);
        Assert.Contains(
            "LINE 1",
            (await Assert.ThrowsAsync<SqlFailedException>(() => Sql.QueryArrowAsync($"SELECT missing FROM range(3)", Token))).Message,
            StringComparison.Ordinal);
    }

    private async Task<(int? Line, int? Column)> PlaceAsync(string query)
    {
        var failure = await Assert.ThrowsAsync<SqlFailedException>(() => Sql.QueryAsync(SqlQuery.FromText(query), Token));
        return (failure.Line, failure.Column);
    }
}
