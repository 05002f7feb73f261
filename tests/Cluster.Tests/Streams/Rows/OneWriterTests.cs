using Cluster.Formats;
using Cluster.Silo.Streams.Outputs;
using Cluster.Silo.Tables;
using Cluster.Sql;
using Cluster.Streams;
using Cluster.Tests.Streams.Statements;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Streams.Rows;

/// <summary>Neither a second writer nor a stream that is created again makes a sink differ from its result.</summary>
[Collection(nameof(StreamSilos))]
public sealed class OneWriterTests(StreamSilos silos, PostgresForStreams server) : DatabaseStreamTestBase(silos, server)
{
    private string Table => $"t{Name}";

    [LongTheory]
    [InlineData("", "")]
    [InlineData("KEY (n)", "GROUP BY 1")]
    public async Task SqlStream_CreatedAgain_IsRefusedUntilItsTableIsEmpty(string key, string groups)
    {
        using var folder = new TemporaryFolder();
        var log = folder.Write("a.log", "10\n20\n");
        var create = $"CREATE STREAM {Name} INTO TABLE {Table} {key} AS SELECT line::INT AS n FROM follow('{log}') {groups}";
        await Sql.RunAsync(create);
        await StatusAsync(status => status.Events == 2);
        await Sql.RunAsync($"DROP STREAM {Name}");

        await Sql.RefusesAsync(create, $"{Table} has results of an earlier stream");

        Assert.Equal("10; 20", await Sql.TextAsync($"FROM {Table}"));
        await Sql.RunAsync($"DELETE FROM {Table}");
        await Sql.RunAsync(create);
        await StatusAsync(status => status.Events == 2);
        await Sql.RunAsync($"ALTER STREAM {Name} STOP");
        Assert.Equal("10; 20", await Sql.TextAsync($"FROM {Table}"));
    }

    [LongFact]
    public async Task Stream_StartedAgainAfterForget_IsRefusedForEachSinkThatHasItsResults()
    {
        using var folder = new TemporaryFolder();
        await ExecuteAsync("CREATE TABLE repeated (id bigint)");
        var (rows, file) = (Silos.Streams.From(new NumberSequence(2)).Select(id => new Row(id)), folder.File("out.jsonl"));
        var outputs = rows.To(new JsonOutput<Row>(file)).And(rows.To(new PostgresOutput<Row>("shop", "repeated")));
        await outputs.StartAsync(Name, Token);
        await StatusAsync(status => status.Events == 2);
        await Sql.RunAsync($"DROP STREAM {Name}");

        await RefusesAsync(file);
        File.Delete(file);
        await RefusesAsync("repeated in PostgreSQL");
        await ExecuteAsync("TRUNCATE repeated");
        var stream = await outputs.StartAsync(Name, Token);
        await StatusAsync(status => status.Events == 2);
        await stream.StopAsync(Token);

        Assert.Equal(2, File.ReadLines(file).Count());
        Assert.Equal(["0", "1"], await QueryAsync("SELECT id::text FROM repeated ORDER BY id"));

        async Task RefusesAsync(string place) => Assert.Contains(
            $"{place} has results", (await Assert.ThrowsAsync<ArgumentException>(() => outputs.StartAsync(Name, Token))).Message);
    }

    [LongestFact]
    public async Task SqlStream_CreatedAgain_IsRefusedUntilItsTopicIsEmpty()
    {
        using var folder = new TemporaryFolder();
        using var kafka = new MockKafka(("lines", 2));
        using var emptied = new MockKafka(("lines", 2));
        var create = $"CREATE STREAM {Name} INTO KAFKA('again', 'lines') AS FROM follow('{folder.Write("a.log", "a\n")}')";
        Silos.Connect("again", kafka.Address);
        await kafka.ProduceAsync("lines", 0, "of another producer");
        await RunOnceAsync();

        await Sql.RefusesAsync(create, "The topic lines has results of an earlier stream");

        Silos.Connect("again", emptied.Address);
        await RunOnceAsync();
        Assert.Equal((2, 1), (kafka.Read("lines").Count, emptied.Read("lines").Count));

        async Task RunOnceAsync()
        {
            await Sql.RunAsync(create);
            await StatusAsync(status => status.Events == 1);
            await Sql.RunAsync($"DROP STREAM {Name}");
        }
    }

    [LongestFact]
    public async Task PushedStream_CreatedAgain_GoesOnAppending()
    {
        foreach (var n in (int[])[1, 2])
        {
            await Sql.RunAsync($"CREATE STREAM {Name} INTO TABLE {Table} AS FROM follow_pushed(columns = {{n: 'INT'}})");
            await Silos.Streams.Get(Name).PushAsync([new { n }], cancellationToken: Token);
            await StatusAsync(status => status.Events == 1);
            await Sql.RunAsync($"DROP STREAM {Name}");
        }

        Assert.Equal("1; 2", await Sql.TextAsync($"FROM {Table}"));
    }

    [LongFact]
    public async Task Mirrors_ThatPassTheirChecksTogether_LeaveOneStream()
    {
        await ExecuteAsync("""
            CREATE TABLE rival0 (id int PRIMARY KEY); INSERT INTO rival0 VALUES (0);
            CREATE TABLE rival1 (id int PRIMARY KEY); INSERT INTO rival1 VALUES (1)
            """);
        await Sql.RunAsync($"CREATE TABLE {Table} (id INT)");
        var grains = await Task.WhenAll(PrepareAsync(0), PrepareAsync(1));

        var ends = await Task.WhenAll(grains.Select(complete => complete()));

        var winner = Assert.Single(ends.Index(), end => end.Item.Error is null).Index;
        Assert.Contains($"is a copy of the stream {Name}_{winner}", ends[1 - winner].Error);
        await Sql.BecomesAsync($"FROM {Table}", $"{winner}");
        await Sql.RunAsync($"DROP STREAM {Name}_{winner}");
        await Sql.RefusesAsync($"DROP STREAM {Name}_{1 - winner}", "There is no stream");

        async Task<Func<Task<StatementProgress>>> PrepareAsync(int number)
        {
            var text = $"CREATE STREAM {Name}_{number} MIRROR follow_postgres('shop', 'rival{number}') AS {Table}";
            var order = new StatementOrder(Guid.NewGuid(), new(text, new byte[sizeof(int)], "", int.MaxValue), StatementPurpose.Execute);
            var grain = Silos.Client.Grains.GetGrain<ISqlStatementGrain>(Guid.NewGuid());
            var prepared = await ClusterSql.PollAsync(wait => grain.RunAsync(order, wait, Token), Token);
            return () => ClusterSql.PollAsync(wait => grain.RunAsync(order with { Permit = prepared.Attempt }, wait, Token), Token);
        }
    }

    [LongFact]
    public async Task KeyedTable_RefusesOtherWriters_UntilItsStreamIsDropped()
    {
        var outputs = Silos.Streams.From(new PushedEvents<Row>()).To(new KeyedTableOutput<Row>(Table, ["Id"]));
        var stream = await outputs.StartAsync(Name, Token);
        var reason = $"has the results of the stream {Name}";

        await Sql.RefusesAsync($"INSERT INTO {Table} VALUES (9)", reason);
        await Sql.RefusesAsync($"CREATE STREAM second INTO TABLE {Table} AS FROM follow_pushed(columns = {{Id: 'INT'}})", reason);
        Assert.Contains(reason, (await Assert.ThrowsAsync<ArgumentException>(() => outputs.StartAsync("second", Token))).Message);
        await stream.PushAsync([new Row(1)], cancellationToken: Token);
        await Sql.BecomesAsync($"FROM {Table}", "1");

        // As a stream does that has passed its checks before the first one was stored.
        var keyed = Silos.Silos[0].Services.GetRequiredService<KeyedTables>();
        TransactionAction epoch = new(KeyedTables.ApplicationOf(new("second", 0, Guid.NewGuid())), 1);
        await Assert.ThrowsAsync<TableException>(() => keyed.PublishAsync(Table, epoch, _ => Task.CompletedTask, Token));

        await stream.StopAsync(Token);
        await Sql.RefusesAsync($"DELETE FROM {Table}", reason);
        await Sql.RunAsync($"ALTER TABLE {Table} ADD COLUMN note TEXT");
        await outputs.StartAsync(Name, Token);
        await Sql.RunAsync($"DROP STREAM {Name}");
        await Sql.RunAsync($"DELETE FROM {Table}");
    }

    [LongTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task KeyedTable_ThatIsDroppedOrReplaced_HoldsItsStream(bool isReplaced)
    {
        var outputs = Silos.Streams.From(new PushedEvents<Row>()).To(new KeyedTableOutput<Row>(Table, ["Id"]));
        var stream = await outputs.StartAsync(Name, Token);
        await stream.StopAsync(Token);
        await Sql.RunAsync($"DROP TABLE {Table}");
        if (isReplaced)
            await Sql.RunAsync($"CREATE TABLE {Table} (Id BIGINT)");

        await outputs.StartAsync(Name, Token);

        await StatusAsync(status => status.Problem?.Contains("would lack the earlier rows", StringComparison.Ordinal) == true);
        Assert.Equal(isReplaced, (await Silos.Client.Tables.ListAsync(Token)).Any(table => table.Name == Table));
    }

    public sealed record Row(long Id);
}
