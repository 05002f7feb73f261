using Cluster.Silo.Data.Results;
using Cluster.Silo.Files;
using Cluster.Silo.Streams.Inputs;
using Cluster.Silo.Streams.Outputs;
using Cluster.Streams;
using Cluster.Tests.Streams.Inputs;
using Cluster.Tests.Streams.Outputs;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Tests.Streams;

/// <summary>Tests tables as sources and sinks, on a private PostgreSQL server.</summary>
public sealed class PostgresTests(PostgresForStreams server) : PostgresTestBase(server)
{
    [Fact]
    public async Task Rows_OfTransactionsThatCommitLate_AreNotPassedOver()
    {
        await ExecuteAsync(
            "CREATE TABLE \"Orders\" (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, \"ProductId\" int, city text, at timestamptz)");
        await using var run = Orders();
        Assert.Empty(await run.ReadAsync());

        await using var late = await OpenAsync();
        await using var transaction = await late.BeginTransactionAsync(TestContext.Current.CancellationToken);
        await ExecuteAsync(late, "INSERT INTO \"Orders\" (\"ProductId\", city, at) VALUES (1, 'Köln', '2024-01-02T03:04:05Z')");
        await ExecuteAsync("INSERT INTO \"Orders\" (\"ProductId\") VALUES (2)");
        Assert.Empty(await run.ReadAsync());

        // A newer open transaction must not block earlier rows, or continuous writes would starve the reader.
        await ExecuteAsync("BEGIN; INSERT INTO \"Orders\" (\"ProductId\") VALUES (3); PREPARE TRANSACTION 'third'");
        await transaction.CommitAsync(TestContext.Current.CancellationToken);
        Assert.Equal(
            [new Order(1, "Köln", new DateTime(2024, 1, 2, 3, 4, 5, DateTimeKind.Utc)), new Order(2, null, null)], await run.ReadAsync());

        await ExecuteAsync("INSERT INTO \"Orders\" (\"ProductId\") VALUES (4)");
        Assert.Empty(await run.ReadAsync());
        await run.RestartAsync();
        Assert.Empty(await run.ReadAsync());
        await ExecuteAsync("COMMIT PREPARED 'third'");
        Assert.Equal([3, 4], (await run.ReadAsync()).Select(order => order.ProductId));
    }

    [Fact]
    public async Task Epochs_PublishedAgain_StandOnce()
    {
        await ExecuteAsync(
            "CREATE TABLE \"odd \"\"name\" (city varchar(5), product_id int, \"select\" numeric(6,2), at timestamptz, kind text)");
        var sink = Sink<Sale>("odd \"name");
        var at = new DateTime(2024, 1, 2, 3, 4, 5, DateTimeKind.Utc);
        Assert.Equal(0, await sink.LastPublishedAsync());
        await sink.PublishAsync(1, [new("Köln", 1, 2.5m, at, DayOfWeek.Friday), new("');--", null, 3, at, DayOfWeek.Monday)]);
        await sink.PublishAsync(1, [new("Köln", 1, 2.5m, at, DayOfWeek.Friday)]);

        // The new publisher and the stale one race to publish the same epoch.
        var next = Sink<Sale>("odd \"name");
        Assert.Equal(1, await next.LastPublishedAsync());
        await Task.WhenAll(new[] { sink, next }.Select(one => one.PublishAsync(2, [new("Ulm", 2, 1, at, DayOfWeek.Friday)])));
        Assert.Equal(
            ["');--||3.00|2024-01-02 03:04:05|Monday", "Köln|1|2.50|2024-01-02 03:04:05|Friday", "Ulm|2|1.00|2024-01-02 03:04:05|Friday"],
            await QueryAsync(
                "SELECT concat_ws('|', city, coalesce(product_id::text, ''), \"select\", at AT TIME ZONE 'UTC', kind) FROM \"odd "
                + "\"\"name\" ORDER BY 1"));

        var error = await Assert.ThrowsAsync<BadResultsException>(() => next.PublishAsync(3, [new("Hamburg", 2, 1, at, DayOfWeek.Friday)]));
        Assert.Equal("The table odd \"name rejects the row: value too long for type character varying(5).", error.Message);
        Assert.Equal(2, await next.LastPublishedAsync());
    }

    [Fact]
    public async Task Items_WithKeys_TakeThePlaceOfRows()
    {
        await ExecuteAsync("CREATE TABLE counts (page text, clicks bigint)");
        var sink = Sink<Count>("counts", "Page");
        Assert.Contains(
            "Create a unique index on (Page).",
            (await Assert.ThrowsAsync<ResultException>(() => sink.PublishAsync(1, [new("a", 1)]))).Message);

        await ExecuteAsync("CREATE UNIQUE INDEX ON counts (page)");
        await sink.PublishAsync(1, [new("a", 1), new("b", 1), new("a", 2)]);
        await sink.PublishAsync(2, [new("a", 3)]);
        Assert.Equal(["a 3", "b 1"], await QueryAsync("SELECT page || ' ' || clicks FROM counts ORDER BY 1"));
    }

    [Fact]
    public async Task WrongTables_AreNamedWithTheRemedy()
    {
        Assert.Equal(
            "The database postgres has no table visits. Create it, for example so: "
                + "CREATE TABLE visits (page text NOT NULL, clicks bigint NOT NULL);",
            (await Assert.ThrowsAsync<ResultException>(() => Sink<Count>("visits").LastPublishedAsync())).Message);
        Assert.Equal(
            "The silos have no connection string named 'stock'. Set ConnectionStrings:stock on each of them.",
            Assert.Throws<ClusterException>(() =>
                new PostgresSink<Count>(new("stock", "visits"), new StreamOutput("orders", 0), Configuration)).Message);

        await ExecuteAsync("CREATE TABLE \"Purchases\" (id serial, name text)");
        Assert.Contains(
            "has no column for ProductId. It has id, name.",
            (await Assert.ThrowsAsync<ClusterException>(() => Orders("Purchases").ReadAsync())).Message);
        await ExecuteAsync("ALTER SEQUENCE \"Purchases_id_seq\" CACHE 20");
        Assert.Contains(
            "ALTER SEQUENCE \"Purchases_id_seq\" CACHE 1",
            (await Assert.ThrowsAsync<ClusterException>(() => Orders("Purchases").ReadAsync())).Message);
    }

    private SourceRun<Order> Orders(string table = "Orders") => new(() =>
        new PostgresRowSource<Order>(new PostgresRows<Order>("shop", table), Configuration, NullLogger<PostgresRowSource<Order>>.Instance));

    private PostgresSink<T> Sink<T>(string table, params string[] keys) =>
        new(new PostgresOutput<T>("shop", table, keys), new StreamOutput("orders", keys.Length), Configuration);

    private sealed record Order(int ProductId, string? City, DateTime? At);

    private sealed record Sale(string City, int? ProductId, decimal Select, DateTime At, DayOfWeek Kind);

    private sealed record Count(string Page, long Clicks);
}
