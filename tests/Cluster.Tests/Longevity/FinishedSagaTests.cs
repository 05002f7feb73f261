using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Sagas;
using Cluster.Silo.Storage;

namespace Cluster.Tests.Longevity;

public sealed class FinishedSagaTests(ITestOutputHelper output)
{
    private static readonly string Note = new('n', 4000);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongestFact]
    public async Task FinishedSaga_LeavesMemory_ButKeepsItsStateAndHistory_ThroughARestore_UntilItExpires()
    {
        const int Count = 40;
        await using var aging = await AgingCluster.StartAsync(1);
        using var folder = new TemporaryFolder();
        await RunAsync(aging, Count);
        var history = await aging.Client.Sagas.Get("loan-0").GetHistoryAsync(Token);

        await ArchiveAsync(aging, Count);
        output.WriteLine($"{aging.RegisterBytes / Count} bytes for each saga, with its index entry and the rest of the cluster");
        await aging.Client.Backups.CreateAsync(folder.File("backup"), cancellationToken: Token);
        await aging.Cluster.RestoreAsync(folder.File("backup"), replace: true);

        var saga = await aging.Client.Sagas.StartAsync("loan", "loan-0", new Loan(0, false), Token);
        Assert.False(saga.IsNew);
        Assert.Equal(Note, (await saga.WaitAsync<Loan>(Token)).Value.Note);
        Assert.Equal(history.Select(run => run.EndedAt), (await saga.GetHistoryAsync(Token)).Select(run => run.EndedAt));

        aging.Clock.Advance(TimeSpan.FromDays(33));
        await Assert.ThrowsAsync<SagaNotFoundException>(() => saga.GetStatusAsync(Token));
        Assert.Empty(await aging.Client.Sagas.ListAsync(cancellationToken: Token));
        await UntilAsync(aging, async () => await CountPagesAsync(aging) == 0, "the pages are deleted");
    }

    [LongFact]
    public async Task Start_OfAnArchivedSaga_NeedsNoGrainStorage()
    {
        await using var aging = await AgingCluster.StartAsync(1);
        await RunAsync(aging, 1);
        await ArchiveAsync(aging, 1);
        await using var hide = aging.Get<GrainDatabase>().Source.CreateCommand("ALTER TABLE OrleansStorage RENAME TO Hidden");
        await hide.ExecuteNonQueryAsync(Token);
        await Eventually.TrueAsync(
            async () =>
            {
                await aging.DeactivateGrainsAsync();
                return await Record.ExceptionAsync(() => aging.Client.Sagas.Get("loan-0").GetStatusAsync(Token)) is ClusterException;
            },
            "the saga's details cannot be read");

        Assert.False((await aging.Client.Sagas.StartAsync("loan", "loan-0", new Loan(0, false), Token)).IsNew);
    }

    [LongestFact]
    public async Task Purge_DeletesTheFinishedSagasThatMatch_Everywhere_AndFreesTheirIds()
    {
        await using var aging = await AgingCluster.StartAsync(1);
        var sagas = aging.Client.Sagas;
        await RunAsync(aging, 20);
        await ArchiveAsync(aging, 20);
        await (await sagas.StartAsync("loan", "loan-fresh", new Loan(0, true), Token)).WaitAsync(Token);
        var running = await sagas.StartAsync("loan", "loan-running", new Loan(100, true), Token);
        await (await sagas.StartAsync("loan", "other", new Loan(0, true), Token)).WaitAsync(Token);

        await Assert.ThrowsAsync<ArgumentException>(() => sagas.PurgeAsync(new SagaFilter(), Token));
        await Assert.ThrowsAsync<SagaInterventionException>(() => running.PurgeAsync(Token));
        Assert.Equal(0, await sagas.PurgeAsync(new SagaFilter { State = SagaState.Compensated }, Token));
        Assert.Equal(21, await sagas.PurgeAsync(new SagaFilter { Text = "loan-" }, Token));
        await sagas.Get("other").PurgeAsync(Token);

        await Eventually.GivesAsync(() => sagas.ListAsync(cancellationToken: Token), listed => listed is [{ Id: "loan-running" }]);
        Assert.Equal(0, await CountPagesAsync(aging));
        await Assert.ThrowsAsync<SagaNotFoundException>(() => sagas.Get("other").GetStatusAsync(Token));
        var again = await sagas.StartAsync("loan", "other", new Loan(0, false), Token);
        Assert.Equal((true, SagaState.Compensated), (again.IsNew, (await again.WaitAsync(Token)).State));
    }

    [LongFact]
    public async Task Quota_ThatSagasFill_NamesThem_AndRefusesNewOnes()
    {
        await using var aging = await AgingCluster.StartAsync(1, new() { ["Cluster:Registers:QuotaBytes"] = $"{1 << 20}" });
        var loan = new Loan(100, true, new string('n', 16_000));

        var refused = await Assert.ThrowsAsync<RegisterQuotaException>(async () =>
        {
            for (var number = 0; number < 200; number++)
                await aging.Client.Sagas.StartAsync("loan", $"loan-{number}", loan, Token);
        });

        Assert.Matches(
            @"was not started\. .* quota is 1 MiB\. Sagas take [0-9.]+ MiB: run 'cluster saga purge'.* Or raise", refused.Message);
        Assert.DoesNotContain("Your registers", refused.Message, StringComparison.Ordinal);
    }

    private static Task RunAsync(AgingCluster aging, int count) => Task.WhenAll(Enumerable.Range(0, count).Select(async number =>
        await (await aging.Client.Sagas.StartAsync("loan", $"loan-{number}", new Loan(0, true, Note), Token)).WaitAsync(Token)));

    private static async Task ArchiveAsync(AgingCluster aging, int count)
    {
        string[] names = [.. Enumerable.Range(0, count).Select(number => $"{ReservedNames.Sagas}loan-{number}")];
        await UntilAsync(aging, AreSmallAsync, "the registers have only the outcomes");

        async Task<bool> AreSmallAsync()
        {
            var reads = names.Select(name => aging.Client.Registers.ReadOp(name, RegisterDurability.Durable, null));
            return (await aging.Client.Registers.ExecuteAsync([.. reads], Token)).All(read => read.Value!.Length < 400);
        }
    }

    private static Task UntilAsync(AgingCluster aging, Func<Task<bool>> condition, string what) => Eventually.TrueAsync(
        async () =>
        {
            await aging.CheckSagasAsync();
            return await condition();
        },
        what);

    private static async Task<int> CountPagesAsync(AgingCluster aging) => (await aging.ListRowsAsync())
        .Count(row => row.StartsWith("saga-archive/", StringComparison.Ordinal) && !row.EndsWith("/days", StringComparison.Ordinal));
}
