using System.Globalization;
using System.Text.Json;
using Cluster.Streams;
using Cluster.Tests.Data;
using DuckDB.NET.Data;

namespace Cluster.Tests.Streams;

[Collection(nameof(DataCluster))]
public sealed class NexmarkTests(DataCluster cluster)
{
    public static TheoryData<int> Numbers => [.. Enumerable.Range(0, Nexmark.Queries.Count)];

    [LongestTheory]
    [MemberData(nameof(Numbers))]
    public async Task Query_AsAStreamWhoseSilosDie_GivesTheAnswerOfTheBatchAndOfSql(int number)
    {
        using var folder = new TemporaryFolder();
        var (query, events, file) = (Nexmark.Queries[number], Nexmark.Generate(1000).ToList(), folder.File("events.jsonl"));
        File.WriteAllLines(file, events.Select(one => JsonSerializer.Serialize(one)));

        var expected = Sorted(AskDuckDb(query.Sql, file));

        Assert.NotEmpty(expected);
        Assert.Equal(expected, Sorted(PipelineTest.Run(all => query.Stream(Nexmark.Timed(all)), events, seeds: 6)));
        if (query.Batch?.Invoke(cluster.Data.ReadJson<Nexmark.Event>(file)) is { } batch)
            Assert.Equal(expected, Sorted(await batch.ToListAsync(TestContext.Current.CancellationToken)));
    }

    internal static List<Nexmark.Row> Sorted(IEnumerable<Nexmark.Row> rows) => [.. rows.OrderBy(row => (row.A, row.B, row.C, row.Rest))];

    internal static IEnumerable<Nexmark.Row> AskDuckDb(string query, string file)
    {
        using var database = new DuckDBConnection("DataSource=:memory:");
        database.Open();
        using var command = database.CreateCommand();
        var tables = new[] { "person", "auction", "bid", "side" }.Select(kind => $"{kind} AS (FROM '{file}' WHERE Kind = '{kind}')");
        command.CommandText = $"WITH {string.Join(", ", tables)} SELECT COLUMNS(*)::TEXT FROM ({query})";
        using var reader = command.ExecuteReader();
        while (reader.Read())
        {
            var columns = Enumerable.Range(0, reader.FieldCount).Select(reader.GetString).ToArray();
            var numbers = Array.ConvertAll(columns[..3], column => long.Parse(column, CultureInfo.InvariantCulture));
            yield return new Nexmark.Row(numbers[0], numbers[1], numbers[2], string.Join(' ', columns[3..]));
        }
    }
}
