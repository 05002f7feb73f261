using System.Globalization;
using System.Text.RegularExpressions;
using DuckDB.NET.Data;

namespace Cluster.Tests.Sql.Splitting;

/// <summary>
/// The 22 queries of TPC-H over generated tables of its form, at the scale factor <c>CLUSTER_TPCH_SCALE</c>. DuckDB's answers count, not
/// the official ones, which need the official data.
/// </summary>
[Collection(nameof(SplittingCluster))]
public sealed partial class TpchTests(SplittingCluster cluster)
{
    private static readonly double Scale = double.Parse(
        Environment.GetEnvironmentVariable("CLUSTER_TPCH_SCALE") ?? "0.01", CultureInfo.InvariantCulture);

    [LongFact]
    public async Task Queries_GiveTheAnswersOfOneDuckDb()
    {
        using var folder = new TemporaryFolder();
        WriteTables(folder);
        var both = new SplitAndWhole(cluster, folder.Path) { NeedsValues = true };
        var queries = Statements("queries.sql").ToList();
        Assert.Equal(22, queries.Count);
        await Assert.AllAsync(queries, async query =>
        {
            var plan = await both.CompareAsync(query.Text, isOrdered: true);
            Assert.True(plan.IsSplit != query.Name.EndsWith(" whole", StringComparison.Ordinal), plan.Reason);
        });
    }

    private static void WriteTables(TemporaryFolder folder)
    {
        using var database = new DuckDBConnection("DataSource=:memory:");
        database.Open();
        using var command = database.CreateCommand();
        command.CommandText = string.Create(CultureInfo.InvariantCulture,
            $"CREATE MACRO scaled(n) AS (n * {Scale})::BIGINT; CREATE MACRO mix(n, salt) AS (hash(n * 64 + salt) >> 1)::BIGINT;")
            + string.Concat(Statements("tables.sql").Select(table => $"COPY ({table.Text}) TO '{folder.File(table.Name)}.parquet';"));
        command.ExecuteNonQuery();
    }

    /// <summary>The statements of a file, each after a line with its name.</summary>
    private static IEnumerable<(string Name, string Text)> Statements(string file) =>
        Named().Matches(File.ReadAllText(Path.Combine(QueryFiles.Folder, "tpch", file)))
            .Select(match => (match.Groups[1].Value, match.Groups[2].Value));

    [GeneratedRegex(@"^-- (\w+(?: whole)?)\n(.*?);$", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex Named();
}
