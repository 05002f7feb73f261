using System.Globalization;
using Cluster.Sql;

namespace Cluster.Tests.Sql.Splitting;

/// <summary>A part must read its files as the unsplit query does. The expected values are hard-coded.</summary>
[Collection(nameof(SplittingCluster))]
public sealed class SplitFilesTests(SplittingCluster cluster) : IDisposable
{
    private const string Divided = "was divided";

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [LongestTheory]
    [InlineData("SELECT sum(amount) FROM 'order/*.csv'", "1100", Divided)]
    [InlineData("SELECT sum(amount) FROM read_csv('order/*.csv', header = true)", "1100", Divided)]
    [InlineData("SELECT count(*) FROM 'line-ends/*.csv'", "2", Divided)]
    [InlineData("SELECT year, count(*) FROM 'year=2024/a.jsonl' GROUP BY 1", "2024 4", Divided)]
    [InlineData("SELECT year, count(*) FROM 'year=2024/a.csv' GROUP BY 1", "2024 4", Divided)]
    [InlineData("SELECT year, count(*) FROM read_csv('year=2024/a.csv', delim = ',') GROUP BY 1", "2024 4", Divided)]
    [InlineData("SELECT min(year(day)), max(year(day)) FROM 'days.jsonl'", "2024 2024", Divided)]
    [InlineData("SELECT count(*) FROM read_json(['days.jsonl', 'days' || '.jsonl'])", "4", "none of its tables")]
    [InlineData("SELECT sum(amount) FROM read_csv('german.csv')", "1236.5", Divided)]
    [InlineData("SELECT count(*), max(name) FROM read_csv('low.csv', delim = ',')", "1 a", Divided)]
    public async Task Query_OverFilesOfAnyLayout_GivesTheRightValues(string text, string expected, string how)
    {
        Write("order/a.csv", "id,amount\n1,500\n");
        Write("order/b.csv", "amount,id\n600,2\n");
        Write("line-ends/a.csv", "id,name\n1,xx\n");
        Write("line-ends/b.csv", "id,name\r\n2,y\r\n");
        Write("year=2024/a.jsonl", "{\"id\":1}\n{\"id\":2}\n{\"id\":3}\n{\"id\":4}\n");
        Write("year=2024/a.csv", "id\n1\n2\n3\n4\n");
        Write("days.jsonl", "{\"day\":\"31-01-2024\"}\n{\"day\":\"01-01-2024\"}\n");
        Write("german.csv", "id;amount\n1;1.234,5\n2;2\n");
        Write("low.csv", new string('\n', 40) + "name,city\na,b\n");
        var query = SqlQuery.FromText(text);
        query.Folder = _folder.Path;

        var table = await cluster.Client.Sql.QueryAsync(query, TestContext.Current.CancellationToken);

        var values = Assert.Single(table.Rows).Select(value => Convert.ToString(value, CultureInfo.InvariantCulture));
        Assert.Equal(expected, string.Join(' ', values));
        Assert.Contains(how, table.Plan!.Reason, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Rows_OfSmallAndLargeFiles_KeepTheirOrder()
    {
        var query = "SELECT first(delay), last(delay) FROM "
            + "(SELECT delay FROM read_parquet(['trips/1.parquet', 'flights-200k.parquet'], hive_partitioning = false))";

        var plan = await new SplitAndWhole(cluster).CompareAsync(query);

        Assert.True(plan.IsSplit, plan.Reason);
    }

    private void Write(string name, string content)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_folder.File(name))!);
        File.WriteAllText(_folder.File(name), content);
    }
}
