using Cluster.Learning;
using Cluster.Sql;
using Cluster.Streams;
using Cluster.TestKit.Silos;
using Npgsql;

namespace Cluster.Programs.Streams;

/// <summary>Sources, sinks and models in a code worker, which has its silo's services only through calls.</summary>
public sealed class WorkerConnectorTests
{
    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    [LongestFact(Timeout = 400_000)]
    public async Task Sale_PassesThroughDatabasesTablesAModelRegistersAndViews()
    {
        await using var server = await PostgresServer.TryStartAsync("wal_level=logical");
        Assert.SkipWhen(server is null, PostgresServer.WhyNot);
        var shop = $"{server.ConnectionString};Database=postgres";
        await using var database = NpgsqlDataSource.Create(shop);
        await RunAsync("""
            CREATE TABLE sales (id int PRIMARY KEY, amount bigint); ALTER TABLE sales REPLICA IDENTITY FULL;
            CREATE TABLE guesses (id int PRIMARY KEY, amount bigint); INSERT INTO sales VALUES (7, 5)
            """);
        await using var silos = await SiloProcesses.StartAsync(
            NodeAssembly.Path, 1, Ended, new Dictionary<string, string> { ["ConnectionStrings__shop"] = shop });
        var cluster = await silos.ConnectAsync(Ended);
        var streams = cluster.Streams;
        await RunSqlAsync("CREATE TABLE sales (Id INTEGER, Amount BIGINT)");
        await RunSqlAsync("CREATE TABLE known AS SELECT i AS Amount, 2.0::DOUBLE * i AS Twice FROM range(1000) numbers(i)");
        var model = await new Ridge().FitAsync(await cluster.Learning.ReadTableAsync("known", null, Ended), "Twice", null, Ended);
        await cluster.Models.PublishAsync("twice", model, cancellationToken: Ended);

        await streams.From(new PostgresChanges<Sale>("shop", "sales")).Where(change => change.After != null)
            .Select(change => change.After!).To(new TableOutput<Sale>("sales")).StartAsync("load", Ended);
        await streams.From(new TableRows<Sale>("sales")).Predict("twice")
            .Select(guess => KeyValuePair.Create($"{guess.Event.Id}", (long)Math.Round((double)guess.Number!)))
            .To(new RegisterOutput<long>("guess/")).StartAsync("guess", Ended);
        await streams.From(new RegisterChanges<long>(["guess/7"])).GroupBy(_ => 7)
            .Select(changes => new Sale(changes.Key, changes.Max(change => change.Value))).ToView("guesses").StartAsync("watch", Ended);
        await streams.From(new ViewChanges<Sale>("guesses")).Where(change => change.After != null).Select(change => change.After!)
            .To(new PostgresOutput<Sale>("shop", "guesses", ["id"])).StartAsync("store", Ended);

        await Eventually.GivesAsync(() => RunAsync("SELECT amount FROM guesses WHERE id = 7"), amount => amount is 10L);
        var guessed = cluster.Data.ReadTable<Sale>("sales").Predict("twice").Select(guess => Math.Round((double)guess.Number!));
        Assert.Equal([10], await guessed.ToListAsync(Ended));

        Task RunSqlAsync(string statement) => cluster.Sql.ExecuteAsync(SqlQuery.FromText(statement), Ended);

        async Task<object?> RunAsync(string sql)
        {
            await using var command = database.CreateCommand(sql);
            return await command.ExecuteScalarAsync(Ended);
        }
    }

    public sealed record Sale(int Id, long Amount);
}
