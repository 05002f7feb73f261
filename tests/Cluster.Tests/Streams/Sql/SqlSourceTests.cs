using Cluster.Sql;
using Cluster.Tests.Streams.Statements;

namespace Cluster.Tests.Streams;

/// <summary>A SQL stream reads its source as the batch query does, or reports why it cannot.</summary>
[Collection(nameof(StreamSilos))]
public sealed class SqlSourceTests(StreamSilos silos) : IAsyncDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly List<string> _streams = [];

    private ClusterSql Sql => silos.Client.Sql;

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_streams.Select(name => Sql.RunAsync($"DROP STREAM IF EXISTS {name}")));
        _folder.Dispose();
    }

    [LongestFact]
    public async Task NewField_IsABadEvent_OnlyIfTheQueryWouldUseIt()
    {
        var json = _folder.Write("a.jsonl", """{"n":1,"u":{"id":1}}""" + "\n");
        _folder.Write("a.csv", "n,m\n1,2\n");
        (string Name, string Field)[] held =
        [
            (await CreateAsync($"FROM follow('{json}')"), "'extra'"),
            (await CreateAsync($"SELECT e::VARCHAR AS text FROM follow('{json}') e"), "'extra'"),
            (await CreateAsync($"SELECT u FROM follow('{json}')"), "fields of u, but 'deep'"),
            (await CreateAsync($"FROM follow('{_folder.File("*.csv")}')"), "Line 3 does not fit. The query uses all columns, but 'extra'"),
        ];
        var named = await CreateAsync($"FROM (SELECT count(*) AS c, sum(u.id) AS s FROM follow('{json}'))");
        var given = await CreateAsync($"FROM follow('{json}', columns = {{n: 'INT'}})");

        File.AppendAllLines(json, ["""{"n":2,"none":null}""", """{"n":3,"extra":1}""", """{"u":{"id":4,"deep":1}}"""]);
        _folder.Write("b.csv", "n,extra,m\n3,,4\n5,x,6\n");

        await Sql.BecomesAsync($"FROM {named}", "4,5");
        await Sql.BecomesAsync($"FROM {given}", "1; 2; 3; NULL");
        foreach (var (name, field) in held)
        {
            var status = await Eventually.GivesAsync(() => silos.Streams.Get(name).GetStatusAsync(StreamSql.Token), s => s.HeldAt != null);
            Assert.Contains(field, status.HeldAt!.Error);
        }
    }

    [LongestFact]
    public async Task NewColumn_OfATable_BlocksAStar()
    {
        await Sql.RunAsync("CREATE TABLE widened (n INT)");
        await CreateAsync("FROM follow_table('widened')");
        var named = await CreateAsync("SELECT n FROM follow_table('widened')");

        await Sql.RunAsync("CREATE OR REPLACE TABLE widened AS SELECT 2 AS n, 3 AS m");

        await Sql.ReportsAsync("table widened has new ones");
        await Sql.BecomesAsync($"FROM {named}", "2");
    }

    [LongTheory]
    [InlineData("a.jsonl", """{"id":1,"ID":2}""", "The field 'ID' is")]
    [InlineData("a.jsonl", """{"id":1,"":2}""", "The field '' is")]
    [InlineData("a.csv", "1,2\n3,4", "header = false")]
    public Task Column_WhoseNameIsMadeUp_IsNotInferred(string file, string text, string reason) =>
        Sql.RefusesAsync($"CREATE STREAM renamed AS FROM follow('{_folder.Write(file, text + "\n")}')", reason);

    [LongestFact]
    public Task EmptyValuesFoldersAndTimes_EqualTheBatchQuery()
    {
        const string Times = "{\"t\":\"2024-01-01T10:00:00\"}\n{\"t\":\"2024-01-01T12:00:00\"}\n";
        (string File, string Text, string Query)[] cases =
        [
            ("empty.csv", "a,b\nx,1\n\"\",2\n,\ny,3\n", "FROM @"),
            ("single.csv", "a\n1\n\n2\n", "FROM @"),
            ("n=5/a.csv", "b,n\n1,5\n", "FROM @"),
            ("n=5/a.jsonl", "{\"n\":5}\n", "FROM @"),
            ("equal.jsonl", Times, "SELECT t FROM @ WHERE t = TIMESTAMP '2024-01-01 10:00:00'"),
            ("less.jsonl", Times, "SELECT t FROM @ WHERE t < TIMESTAMP '2024-01-01 11:00:00'"),
            ("join.jsonl", Times, "SELECT t FROM @ JOIN (SELECT TIMESTAMP '2024-01-01 10:00:00' AS t) USING (t)"),
        ];
        Directory.CreateDirectory(_folder.File("n=5"));
        return Task.WhenAll(cases.Select(async one =>
        {
            var file = $"'{_folder.Write(one.File, one.Text)}'";
            var name = await CreateAsync(one.Query.Replace("@", $"follow({file})"));
            await Sql.BecomesAsync($"FROM {name}", await Sql.TextAsync(one.Query.Replace("@", file)));
        }));
    }

    [LongFact]
    public async Task OddKeysAndUnnamedColumns_OverTwoEpochs_EqualTheBatchQuery()
    {
        string[] queries =
        [
            "SELECT abs(f) AS k, count(*) AS n FROM @ GROUP BY f",
            "SELECT \"a\"\"😀\" AS k, sum(c0) AS n FROM @ GROUP BY 1",
            "SELECT count(*) AS n FROM @",
            "SELECT count(*) AS n FROM (SELECT DISTINCT * FROM @)",
        ];
        var file = _folder.File("a.jsonl");
        var call = $"('{file}', columns = {{f: 'DOUBLE', 'a\"😀': 'VARCHAR', c0: 'INT'}})";
        File.AppendAllLines(file, ["""{"f":-0.0,"a\"😀":""}""", """{"f":"NaN","c0":1}""", "{}"]);
        var names = await Task.WhenAll(queries.Select(query => CreateAsync(query.Replace("@", $"follow{call}"))));
        await EqualAsync();

        File.AppendAllLines(file, ["""{"f":0,"a\"😀":"null","c0":2}""", """{"f":"NaN","c0":1}""", """{"f":null,"x":"\"c0\":5"}"""]);
        await EqualAsync();

        Task EqualAsync() => Task.WhenAll(names.Zip(queries, async (name, query) =>
            await Sql.BecomesAsync($"FROM {name}", await Sql.TextAsync(query.Replace("@", $"read_json{call}")))));
    }

    private async Task<string> CreateAsync(string query)
    {
        var name = $"s{Guid.NewGuid():N}";
        _streams.Add(name);
        await Sql.RunAsync($"CREATE STREAM {name} AS {query}");
        return name;
    }
}
