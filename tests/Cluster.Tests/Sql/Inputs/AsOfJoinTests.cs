namespace Cluster.Tests.Sql.Inputs;

/// <summary>The referee is a correlated subquery, which DuckDB runs without its operator for ASOF.</summary>
[Collection(nameof(SplittingCluster))]
public sealed class AsOfJoinTests(SplittingCluster cluster) : InputTests(cluster)
{
    private const string Keys = "l.a = r.a AND l.b = r.b AND l.i >= r.i";

    private const string Tables = """
        WITH l AS (
            SELECT range * $one AS id, nullif(id % 50, 7) * 1000 + id AS i,
                nullif(hash(id) % 500, 0)::BIGINT AS a, nullif(hash(id + 1) % 5, 0)::BIGINT AS b
            FROM range(5000)),
        r AS (FROM l WHERE id % 3 > 0)
        """;

    [LongTheory]
    [InlineData("", Keys)]
    [InlineData("LEFT", Keys)]
    [InlineData("LEFT", "l.a = r.a AND l.i >= r.i")]
    [InlineData("LEFT", "/* ü ON */ (((r.a + 1) * $one = l.a + 1 AND r.i < l.i) AND CAST(l.b AS TEXT) = r.b::TEXT)")]
    public async Task KeyOrTimeThatIsNull_MatchesNothing(string kind, string condition)
    {
        var expected = await AskAsync(
            $"{Tables} SELECT count(i), sum(i)::BIGINT FROM (SELECT (SELECT max(r.i) FROM r WHERE {condition}) AS i FROM l)", ("one", 1));

        var joined = await JoinAsync(kind, $"ON {condition}");

        Assert.Equal(expected.Rows[0], joined.Rows[0]);
        Assert.Empty(joined.Warnings);
    }

    [LongTheory]
    [InlineData("", "USING (a, i)", true)]
    [InlineData("RIGHT", "ON l.id = r.id AND l.id >= r.id", true)]
    [InlineData("FULL", "ON l.id = r.id AND l.id >= r.id", true)]
    [InlineData("LEFT", "ON l.a IS NOT DISTINCT FROM r.a AND l.i >= r.i", true)]
    [InlineData("", "USING (i)", false)]
    public async Task FormThatIsNotCorrected_WarnsIfItHasKeys(string kind, string condition, bool warns)
    {
        var joined = await JoinAsync(kind, condition);

        Assert.Equal(warns, joined.Warnings.Any(warning => warning.Contains("key or time is NULL", StringComparison.Ordinal)));
    }

    private Task<Cluster.Sql.SqlTable> JoinAsync(string kind, string condition) =>
        AskAsync($"{Tables} SELECT count(r.i), sum(r.i)::BIGINT FROM l ASOF {kind} JOIN r {condition}", ("one", 1));
}
