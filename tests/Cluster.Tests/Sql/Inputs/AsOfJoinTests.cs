namespace Cluster.Tests.Sql.Inputs;

/// <summary>The referee is a correlated subquery, which DuckDB runs without its operator for ASOF.</summary>
[Collection(nameof(SplittingCluster))]
public sealed class AsOfJoinTests(SplittingCluster cluster) : InputTests(cluster)
{
    private const string Keys = "l.a = r.a AND l.b = r.b AND l.i >= r.i";
    private const string Left = "(SELECT 1 k, CASE WHEN i < 100 THEN 5 END t FROM range(101) r(i)) l";
    private const string Right = "(SELECT 1 k, i t FROM range(3) r(i)) r";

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
    }

    [Theory]
    [InlineData($"SELECT count(*) FROM {Left} ASOF JOIN {Right} USING (k, t)", 100)]
    [InlineData($"SELECT count(*) FROM {Left} ASOF SEMI JOIN {Right} USING (k, t)", 100)]
    [InlineData($"FROM query('SELECT count(*) FROM {Left} ASOF JOIN {Right} ON l.k = r.k AND l.t >= r.t')", 100)]
    [InlineData($"SELECT count(l.k) FROM {Left} ASOF RIGHT JOIN {Right} USING (k, t)", 100)]
    [InlineData($"SELECT count(r.t) FROM (FROM {Left} WHERE t > 0) l ASOF LEFT JOIN {Right} USING (k, t)", 100)]
    [InlineData($"SELECT count(*) FROM (FROM {Left} WHERE t > 0) l ASOF FULL JOIN {Right} ON l.k = r.k AND l.t >= r.t", 102)]
    public async Task OtherForm_GivesTheRightRows(string query, long rows) => Assert.Equal(rows, (await AskAsync(query)).Rows[0][0]);

    [Theory]
    [InlineData("LEFT", "USING (k, t)")]
    [InlineData("LEFT", "ON l.t IS NOT DISTINCT FROM r.t AND l.k >= r.k")]
    [InlineData("FULL", "USING (k, t)")]
    [InlineData("FULL", "ON l.k = r.k AND l.t >= r.t")]
    [InlineData("RIGHT", "ON r.t <= l.t AND l.k = r.k")]
    public Task FormThatIsNotCorrected_IsRefusedAtANull(string kind, string condition) =>
        FailsAsync($"SELECT count(r.t) FROM {Left} ASOF {kind} JOIN {Right} {condition}", "key or time is NULL");

    private Task<Cluster.Sql.SqlTable> JoinAsync(string kind, string condition) =>
        AskAsync($"{Tables} SELECT count(r.i), sum(r.i)::BIGINT FROM l ASOF {kind} JOIN r {condition}", ("one", 1));
}
