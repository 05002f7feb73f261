namespace Cluster.Browser;

/// <summary>Transaction blocks, and the tools that need more than queries. A real PostgreSQL gets the same statements.</summary>
[Collection(ClusterCollection.Name)]
public sealed class PostgresToolTests(RunningCluster cluster, PostgresMeaningTests.Servers servers)
    : IClassFixture<PostgresMeaningTests.Servers>
{
    private static readonly string Script = Repository.File("tests", "Cluster.Browser", "Postgres", "tools.py");

    [LongFact]
    public Task Transactions_HaveEqualResults() => CheckAsync("transactions");

    [LongFact]
    public Task Request_WithSeveralStatements_IsOneTransaction() => CheckAsync("requests");

    [LongFact]
    public Task Now_StandsStillInABlock_AlsoInViews() => CheckAsync("clock");

    [LongestFact]
    public Task RandomTransactions_HaveEqualResults() => CheckAsync("random_transactions");

    [LongestFact]
    public Task Transaction_BesideOtherSessions_LosesNothing_AndLeavesNothing() => CheckAsync("isolation");

    [LongFact]
    public Task AbsentFeature_IsRefused_WithoutAdvisingTheOtherDatabase() => CheckAsync("absent");

    [LongestFact]
    public Task Pandas_CreatesAppendsAndReplaces_InOneCommitEach() => CheckAsync("pandas");

    [LongFact]
    public Task PostgresFdw_ImportsTheSchema_AndSelectsEqualRows() => CheckAsync("postgres_fdw");

    [LongFact]
    public async Task Pgcli_CompletesNames_AndRunsQueries()
    {
        await Python.SkipWithoutAsync("pgcli");
        await CheckAsync("pgcli");
    }

    private async Task CheckAsync(string check) => await Python.RunAsync(
        await File.ReadAllTextAsync(Script, TestContext.Current.CancellationToken),
        [check, .. servers.Ports.Select(port => $"{port}"), Path.Combine(cluster.Folder, "data", "files")]);
}
