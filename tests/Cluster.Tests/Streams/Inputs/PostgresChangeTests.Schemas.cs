using Cluster.Silo.Streams.Inputs.Changes;
using Npgsql;

namespace Cluster.Tests.Streams.Inputs;

/// <summary>Generated columns, new partitions and the settings of newer servers.</summary>
public sealed partial class PostgresChangeTests
{
    private const string AddStored = "ALTER TABLE # ADD twice int GENERATED ALWAYS AS (2 * n) STORED;";
    private const string AddVirtual = "ALTER TABLE # ADD twice int GENERATED ALWAYS AS (2 * n) VIRTUAL;";
    private const string AddPartition = "CREATE TABLE #_c PARTITION OF # DEFAULT; INSERT INTO # VALUES (21, 'c', 3);";
    private const string Writes = "INSERT INTO # VALUES (5, 'e', 5); UPDATE # SET n = n + 1; DELETE FROM # WHERE id = 5";

    [LongTheory]
    [InlineData(Plain + AddStored, "")]
    [InlineData(Partitioned, AddStored)]
    public async Task StoredColumn_BeforeOrAfterTheStart_LetsTheApplicationWrite(string before, string after)
    {
        await using var run = await StartAsync(before);
        await run.StopAsync();

        await RunAsync(after + Writes);

        await AssertEqualsTableAsync(run);
    }

    [LongFact]
    public async Task StoredColumn_InTheRowType_HasItsValues()
    {
        await using var run = await StartAsync($"{Plain} ALTER TABLE # DROP n, ADD n int GENERATED ALWAYS AS (id + length(name)) STORED");

        await RunAsync("INSERT INTO # VALUES (5, 'e'), (6, 'f'); UPDATE # SET name = 'longer'; DELETE FROM # WHERE id = 5");

        await AssertEqualsTableAsync(run);
    }

    [LongFact]
    public async Task VirtualColumn_AtTheStart_IsRefused_AndTheApplicationWrites()
    {
        await RequireVersionAsync(18);
        await RunAsync(Plain + AddVirtual);
        await using var run = Replay<Item>();

        var error = await Record.ExceptionAsync(run.CatchUpAsync);

        await RunAsync(Writes);
        Assert.Contains("virtual column twice", Assert.IsType<ClusterException>(error).Message, StringComparison.Ordinal);
    }

    [LongTheory]
    [InlineData(Plain)]
    [InlineData(Partitioned)]
    public async Task VirtualColumn_AddedLater_StopsTheStream_SoThatTheApplicationWrites(string table)
    {
        await RequireVersionAsync(18);
        await using var run = await StartAsync(table);

        await RunAsync(AddVirtual);
        await Record.ExceptionAsync(run.ReadToBadAsync);
        await run.StopAsync();
        var error = await Record.ExceptionAsync(run.CatchUpAsync);

        await RunAsync(Writes);
        Assert.Contains("virtual column twice", Assert.IsType<ClusterException>(error).Message, StringComparison.Ordinal);
        await run.StopAsync();
        await RunAsync($"ALTER TABLE # DROP twice; {AddStored}");
        await AssertGapAsync(run, "publication");
    }

    [LongFact]
    public async Task VirtualColumn_AddedWhileTheStreamIsBlocked_EndsItsPublication()
    {
        await RequireVersionAsync(18);
        await using var run = await StartAsync(Plain);
        await run.Reader!.Arrival!;

        await RunAsync(AddVirtual);

        await Eventually.GivesAsync(() => QueryAsync("SELECT pubname FROM pg_publication"), names => !names.Contains(SlotOf(run)));
        await RunAsync(Writes);
    }

    [LongFact]
    public async Task Publication_OfAnEarlierRelease_IsRepaired_WithoutAGap()
    {
        await RequireVersionAsync(18);
        await using var run = await StartAsync(Plain + AddStored);
        var at = LogPosition.Parse(run.Reader!.Position);
        await run.StopAsync();

        // The publication and the position as 0.3.0 left them.
        await RunAsync($"ALTER PUBLICATION {SlotOf(run)} SET (publish_generated_columns = none); INSERT INTO # VALUES (2, 'b', 2)");
        var versions = await QueryAsync("SELECT concat_ws('.', p.oid, p.xmin, r.oid) FROM pg_publication p "
            + $"JOIN pg_publication_rel r ON prpubid = p.oid WHERE pubname = '{SlotOf(run)}'");
        run.Restore((at with { Mark = at.Mark! with { Publication = versions[0] } }).Write());
        Assert.Equal("42P10", (await Assert.ThrowsAsync<PostgresException>(() => RunAsync(Writes))).SqlState);

        await run.CatchUpAsync();
        await run.Abandon().DisposeAsync();
        await RunAsync(Writes);

        await AssertEqualsTableAsync(run);
        await RunAsync($"ALTER PUBLICATION {SlotOf(run)} SET (publish_generated_columns = none)");
        await AssertGapAsync(run, "publication");
    }

    [LongFact]
    public async Task NewPartition_GetsItsReplicaIdentity_FromTheStream()
    {
        await using var run = await StartAsync(Partitioned);

        await RunAsync(AddPartition);
        await AssertEqualsTableAsync(run);
        await RunAsync(Writes);

        await AssertEqualsTableAsync(run);
    }

    [LongFact]
    public async Task NewPartition_ThatIsInUse_IsWaitedFor()
    {
        await using var run = await StartAsync(Partitioned);
        await run.StopAsync();
        await RunAsync(AddPartition);
        await using var application = await OpenAsync();
        await ExecuteAsync(application, $"BEGIN; TABLE {_table}");

        var error = await Assert.ThrowsAsync<ClusterException>(run.CatchUpAsync);
        await run.StopAsync();
        await ExecuteAsync(application, "COMMIT");

        Assert.Contains($"ALTER TABLE {_table}_c REPLICA IDENTITY FULL", error.Message, StringComparison.Ordinal);
        await AssertEqualsTableAsync(run);
    }

    [LongFact]
    public async Task EventTrigger_OfTheGuide_CoversAStoppedStream()
    {
        var guide = await File.ReadAllTextAsync(
            Path.Combine(Repository.Root, "docs", "streams", "sources-and-sinks.md"), TestContext.Current.CancellationToken);
        await using var run = await StartAsync(Partitioned);
        await run.StopAsync();
        await ExecuteAsync(guide.Split("```").Single(block => block.Contains("CREATE EVENT TRIGGER", StringComparison.Ordinal))[3..]);
        try
        {
            // Before version 18, this is a syntax error.
            await Assert.ThrowsAsync<PostgresException>(() => RunAsync(AddVirtual));
            await RunAsync(AddPartition + Writes);
        }
        finally
        {
            await ExecuteAsync("DROP FUNCTION cluster_guard CASCADE");
        }

        await AssertEqualsTableAsync(run);
    }

    [LongestTheory]
    [InlineData(14, "idle_session_timeout")]
    [InlineData(17, "transaction_timeout")]
    public async Task Snapshot_OutlastsTheTimeoutsOfItsRole(int version, string timeout)
    {
        await RequireVersionAsync(version);
        await RunAsync($"{Plain} INSERT INTO # SELECT i, 'x', i FROM generate_series(2, 9000) i; "
            + $"CREATE ROLE # LOGIN SUPERUSER; ALTER ROLE # SET {timeout} = '3s'");
        await using var run = Replay<Item>(As(_table));
        await run.ReadSomeAsync();
        await run.Reader!.Arrival!;

        // The server terminates a newer session of the same role.
        await using var other = new NpgsqlConnection($"{As(_table)};Pooling=false");
        await other.OpenAsync(TestContext.Current.CancellationToken);
        await ExecuteAsync(other, version == 17 ? "BEGIN" : "SELECT");
        await Assert.ThrowsAnyAsync<NpgsqlException>(() => other.WaitAsync(TestContext.Current.CancellationToken));

        await AssertEqualsTableAsync(run);
    }
}
