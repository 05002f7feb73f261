using Cluster.Silo.Streams;
using Cluster.Silo.Streams.Hosting;
using Cluster.Silo.Streams.Inputs.Changes;
using Cluster.Streams;
using Cluster.Streams.Protocol;
using Cluster.Tests.Streams.Statements;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Streams.Inputs;

/// <summary>Tests change data capture sources in running streams.</summary>
[Collection(nameof(StreamSilos))]
public sealed class ChangeStreamTests(StreamSilos silos, PostgresForStreams server) : PostgresTestBase(server)
{
    private const string Owned = "SELECT slot_name FROM pg_replication_slots UNION ALL SELECT pubname FROM pg_publication";

    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    private IServiceProvider Services => silos.Silos[0].Services;

    [LongFact]
    public async Task Stream_ConfirmsItsEpochs_WaitsAtAGap_AndDropsItsSlot()
    {
        using var folder = new TemporaryFolder();
        var outputs = silos.Streams.From(await TableAsync("tills")).Select(change => $"{change.Kind} {change.After?.Total}")
            .ToView("till_changes").WithDeadLetters(new JsonOutput<DeadLetter>(folder.File("dead.json")));
        var stream = await outputs.StartAsync("tills", Ended);
        await silos.ShowsAsync("till_changes", "Insert 1");
        var lsn = (await QueryAsync("UPDATE tills SET total = 2 RETURNING pg_current_wal_insert_lsn()::text"))[0];
        await Eventually.GivesAsync(
            () => QueryAsync($"SELECT slot_name FROM pg_replication_slots WHERE confirmed_flush_lsn > '{lsn}'"), slots => slots.Count == 1);
        Assert.Equal(2, (await stream.GetStatusAsync(Ended)).Events);

        await ExecuteAsync("ALTER TABLE tills ALTER total TYPE int USING total * 10");
        await Eventually.GivesAsync(() => stream.GetStatusAsync(Ended), status => status.HeldAt is not null);
        await stream.SkipAsync(Ended);
        await silos.ShowsAsync("till_changes", "Insert 1", "Update 2", "Clear ", "Insert 20");

        await stream.StopAsync(Ended);
        Assert.Equal(2, (await QueryAsync(Owned)).Count);
        await stream.ForgetAsync(Ended);
        Assert.Empty(await QueryAsync(Owned));
    }

    [LongestFact]
    public async Task Replication_ThatPausesWhileItsTableIsIdle_LosesNoRow()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The test pauses a process that it finds in /proc.");
        var idle = Idleness.After(TimeSpan.FromSeconds(1));
        var orders = silos.Streams.From(await TableAsync("orders")).WithTime(change => change.Time, TimeSpan.Zero, idle);
        var shops = silos.Streams.From(await TableAsync("shops")).WithTime(change => change.Time, TimeSpan.Zero, idle);
        var stream = await orders.Select(change => change.After!)
            .LeftJoinAsOf(shops.AsTable(shop => shop.Shop), order => order.Shop, (order, _) => order.Shop)
            .ToView("paused").StartAsync("paused", Ended);
        await Eventually.GivesAsync(() => stream.GetStatusAsync(Ended), status => status.Events == 2);
        await ExecuteAsync("INSERT INTO orders VALUES ('b', 2); INSERT INTO shops VALUES ('b', 2)");
        await silos.ShowsAsync("paused", "a", "b");
        var sessions = await QueryAsync(
            "SELECT active_pid::text FROM pg_replication_slots JOIN pg_publication_tables ON pubname = slot_name AND tablename = 'orders'");

        await Server.PauseSessionAsync(sessions[0], async () =>
        {
            await ExecuteAsync("INSERT INTO orders VALUES ('c', 3)");
            await ExecuteAsync("INSERT INTO shops VALUES ('c', 3)");
            await Eventually.GivesAsync(() => stream.GetStatusAsync(Ended), status => status.Problem is not null);
        });

        Assert.Equal(0, (await Eventually.GivesAsync(() => stream.GetStatusAsync(Ended), status => status.Events == 6)).Late);
        await silos.ShowsAsync<string>("paused", [.. await QueryAsync("SELECT shop FROM orders")]);
        await stream.StopAsync(Ended);
        await stream.ForgetAsync(Ended);
    }

    [LongestFact]
    public async Task Upgrade_DropsTheSlotOfAnOldSource_AndForgetNamesOneThatItCannotDrop()
    {
        async Task<StreamOutputs> CountAsync(string table) => silos.Streams.From(await TableAsync(table) with { Database = As("mover") })
            .Select(change => change.After!.Shop).ToView("moved");
        await ExecuteAsync("CREATE ROLE mover LOGIN SUPERUSER");
        var stream = await (await CountAsync("first")).StartAsync("moved", Ended);
        await silos.ShowsAsync("moved", "a");
        var old = await QueryAsync(Owned);

        await (await (await CountAsync("second")).PlanUpgradeAsync("moved", Ended)).ApplyAsync(Ended);
        await silos.ShowsAsync("moved", "a", "a");
        Assert.Empty(old.Intersect(await QueryAsync(Owned)));

        await stream.StopAsync(Ended);
        await ExecuteAsync("ALTER ROLE mover NOLOGIN");
        var error = await Assert.ThrowsAsync<ClusterException>(() => stream.ForgetAsync(Ended));
        var grain = Services.GetRequiredService<IGrainFactory>().GetGrain<IStreamGrain>("moved");
        Assert.Equal(error.Message, (await Assert.ThrowsAsync<ClusterException>(() => grain.ForgetAsync(null, Ended))).Message);
        await ExecuteAsync(error.Message.Split("Run there: ")[1]);
        Assert.Empty(await QueryAsync(Owned));
        await Assert.ThrowsAsync<StreamNotFoundException>(() => stream.GetStatusAsync(Ended));
    }

    [LongestFact]
    public async Task View_AfterACrash_ContinuesFromTheCommittedRows()
    {
        var stream = await silos.Streams.From(new PushedEvents<Purchase>()).GroupBy(sale => sale.Shop)
            .Select(g => new Takings(g.Key, g.Sum(sale => sale.Price))).Where(shop => shop.Total > 0)
            .ToView("open_shops").StartAsync("open-shops", Ended);
        await using var run = new ChangeReplay<Takings>(StreamConnectors.Create(new ViewChanges<Takings>("open_shops"), Services));
        await stream.PushAsync<Purchase>([new("a", 1.5m), new("b", 2), new("c", 3)], cancellationToken: Ended);
        await run.ReadUntilAsync(() => run.Rows.Count == 3);
        run.Commit();
        await stream.PushAsync<Purchase>([new("a", 1)], cancellationToken: Ended);
        await run.ReadSomeAsync();
        await run.Abandon().DisposeAsync();
        await stream.PushAsync<Purchase>([new("a", 1), new("b", -2)], cancellationToken: Ended);
        await silos.ShowsAsync<Takings>("open_shops", new("a", 3.5m), new("c", 3));
        await stream.StopAsync(Ended);

        await run.CatchUpAsync();
        Assert.Equal([new("a", 3.5m), new Takings("c", 3)], run.Rows.OrderBy(row => row.Shop));
        Assert.Equal([ChangeKind.Delete, ChangeKind.Delete, ChangeKind.Insert], run.Changes.Skip(3).Select(change => change.Kind));

        run.Commit();
        var reads = 0;
        await run.ReadUntilAsync(() => reads++ == 2);
        Assert.Single(await JournalOf(run.Plan).ListAsync());

        await using var unfit = new ChangeReplay<Purchase>(StreamConnectors.Create(new ViewChanges<Purchase>("open_shops"), Services));
        Assert.Contains("Price", (await Assert.ThrowsAsync<ClusterException>(unfit.CatchUpAsync)).Message, StringComparison.Ordinal);
        await stream.ForgetAsync(Ended);
        await Assert.ThrowsAsync<ClusterException>(run.ReadSomeAsync);
    }

    [LongestFact]
    public async Task View_OfEqualScalars_IsCopiedOnce_AndForgetDeletesTheCopy()
    {
        var first = await silos.Streams.From(new PushedEvents<int>()).ToView("dice").StartAsync("dice", Ended);
        var copy = silos.Streams.From(new ViewChanges<int>("dice")).Select(change => change.After).ToView("dice_copy");
        var second = await copy.StartAsync("dice-copy", Ended);
        await first.PushAsync([6, 6], cancellationToken: Ended);
        await silos.ShowsAsync("dice_copy", 6, 6);
        await second.StopAsync(Ended);
        await first.PushAsync([6, 1], cancellationToken: Ended);
        await copy.StartAsync("dice-copy", Ended);
        await silos.ShowsAsync("dice_copy", 6, 6, 6, 1);

        var journal = JournalOf((await Services.GetRequiredService<StreamFinder>().LocateAsync("dice-copy", Ended))!.Plan);
        await Task.WhenAll(first.StopAsync(Ended), second.StopAsync(Ended));
        Assert.NotEmpty(await journal.ListAsync());
        await Task.WhenAll(first.ForgetAsync(Ended), second.ForgetAsync(Ended));
        Assert.Empty(await journal.ListAsync());
    }

    [LongFact]
    public async Task View_OfTheSameStream_IsRefused()
    {
        var loop = silos.Streams.From(new ViewChanges<int>("echo")).Select(change => change.After).ToView("echo");

        var error = await Assert.ThrowsAsync<ArgumentException>(() => loop.StartAsync("echo", Ended));

        Assert.Contains("its own view", error.Message, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Register_AfterARestart_IsLoadingUntilItsValueIsKnown()
    {
        await using var run = new SourceRun<ChangedRegister<int>>(
            () => StreamConnectors.Create(new RegisterChanges<int>(["vat"]), Services));
        Assert.Equal([0], await LoadAsync());
        await run.RestartAsync();
        await silos.Client.Registers.Get<int>("vat").WriteAsync(19, cancellationToken: Ended);
        Assert.Equal([19], await LoadAsync());
        await run.RestartAsync();
        Assert.Empty(await LoadAsync());

        async Task<IEnumerable<int>> LoadAsync() =>
            (await Eventually.GivesAsync(() => run.ReadAsync(), _ => !run.Readers.Single().IsLoading)).Select(change => change.Value);
    }

    [LongFact]
    public async Task Register_ThatWasLostWhileTheStreamWasStopped_IsAbsent()
    {
        var other = silos.Client.Registers.Get<int>("kept-rate");
        await other.WriteAsync(1, cancellationToken: Ended);
        var position = $"{(await other.ReadAsync(cancellationToken: Ended)).Version}";
        var source = StreamConnectors.Create(new RegisterChanges<int>(["lost-rate"]), Services);
        await using var reader = await source.OpenAsync("lost-rate", position, Ended);
        List<ChangedRegister<int>> read = [];

        await Eventually.GivesAsync(() => reader.ReadAsync(read, 1, Ended).AsTask(), _ => !reader.IsLoading);

        Assert.Equal([new("lost-rate", 0, false)], read);
    }

    [LongFact]
    public async Task TableRows_KeepBytes_AndInfiniteNumbers()
    {
        await silos.Client.Sql.RunAsync(
            @"CREATE TABLE scans AS SELECT 'abcd'::BLOB AS head, ['\x00\xFF'::BLOB] AS pages, ['nan', '-inf', '0.1']::DOUBLE[] AS levels");
        await using var run = new SourceRun<Scan>(() => StreamConnectors.Create(new TableRows<Scan>("scans"), Services));

        var scan = Assert.Single(await run.ReadAsync());

        Assert.Equal(["61626364", "00FF"], scan.Pages.Prepend(scan.Head).Select(bytes => Convert.ToHexString(bytes)));
        Assert.Equal([double.NaN, double.NegativeInfinity, 0.1], scan.Levels);
    }

    [LongestFact]
    public async Task TableRows_WhoseFilesAreDeleted_WaitAndSayWhy()
    {
        var sql = silos.Client.Sql;
        await sql.RunAsync("CREATE TABLE swept AS SELECT 'a' AS shop, 1 AS total");
        await using var run = new SourceRun<Takings>(() => StreamConnectors.Create(new TableRows<Takings>("swept"), Services));
        Assert.Single(await run.ReadAsync());
        await run.RestartAsync();
        await sql.RunAsync("INSERT INTO swept VALUES ('b', 2)");
        var store = Services.GetRequiredService<IConfiguration>()["Cluster:Stores:main:Url"]!;
        var old = Directory.GetFiles(Path.Combine(store, "tables", "swept"), "*.parquet");
        await sql.RunAsync("OPTIMIZE swept");

        Array.ForEach(old, File.Delete);

        Assert.Empty(await run.ReadAsync());
        Assert.Contains(".parquet", run.Waiting, StringComparison.Ordinal);
    }

    private ViewJournal JournalOf(StreamPlan plan) =>
        new(Services.GetRequiredService<StreamServices>().Documents(plan.Name, Ended), plan, plan.Pieces[0]);

    private async Task<PostgresChanges<Takings>> TableAsync(string name)
    {
        await ExecuteAsync($"CREATE TABLE {name} (shop text PRIMARY KEY, total numeric); ALTER TABLE {name} REPLICA IDENTITY FULL; "
            + $"INSERT INTO {name} VALUES ('a', 1)");
        return new(As("postgres"), name);
    }

    private sealed record Scan(byte[] Head, byte[][] Pages, double[] Levels);
}
