using Cluster.Streams;
using Cluster.Tests.Registers;
using Cluster.Tests.Transactions;
using Microsoft.Extensions.Configuration;
using Npgsql;

namespace Cluster.Tests.Streams;

/// <summary>Streams in a cluster, from files and tables to tables and registers.</summary>
[Collection(SharedTransactions.Name)]
public sealed class ConnectorTests(RegisterCluster cluster, PostgresForStreams database) : IClassFixture<PostgresForStreams>
{
    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    [LongFact]
    public async Task Streams_ReadAndWriteTablesAndRegisters()
    {
        Assert.SkipWhen(database.Configuration is null, PostgresServer.WhyNot);
        var shop = database.Configuration.GetConnectionString("shop")!;
        await using var connection = new NpgsqlConnection(shop);
        await connection.OpenAsync(Ended);
        await ExecuteAsync(
            connection, "CREATE TABLE words (key text PRIMARY KEY, value bigint); CREATE TABLE visits (id serial, key text, value bigint)");
        using var folder = new TemporaryFolder();
        await File.WriteAllTextAsync(folder.File("a.txt"), "one\ntwo\none\n", Ended);

        var words = await cluster.Client.Streams.From(new TextFiles(folder.Path)).CountByKey()
            .To(new PostgresOutput<KeyValuePair<string, long>>(shop, "words", ["Key"])).StartAsync("words-to-table", Ended);
        var visits = await cluster.Client.Streams.From(new PostgresRows<KeyValuePair<string, long>>(shop, "visits"))
            .To(new RegisterOutput<long>("visits/")).StartAsync("visits-to-registers", Ended);
        await ExecuteAsync(connection, "INSERT INTO visits (key, value) VALUES ('a', 1), ('b', 2)");
        await File.AppendAllTextAsync(folder.File("a.txt"), "one\n", Ended);

        await Eventually.GivesAsync(
            async () => (string?)await ExecuteAsync(connection, "SELECT string_agg(key || value, ' ' ORDER BY key) FROM words"),
            found => found == "one3 two1");
        await Eventually.GivesAsync(
            async () => (await cluster.Client.Registers.Get<long>("visits/b").ReadAsync(cancellationToken: Ended)).Value,
            value => value == 2);
        await Task.WhenAll(words.StopAsync(Ended), visits.StopAsync(Ended));
    }

    [LongFact]
    public async Task Log_RotatedWhileTheStreamStands_IsReadToItsEnd()
    {
        using var folder = new TemporaryFolder();
        var (log, copy) = (folder.File("app.log"), folder.File("copy.txt"));
        await File.WriteAllTextAsync(log, "one\n", Ended);
        var stream = await StartAsync();
        await Eventually.TrueAsync(() => File.Exists(copy) && File.ReadAllText(copy) == "one\n", "the first line is copied");
        await stream.StopAsync(Ended);

        await File.AppendAllTextAsync(log, "two\n", Ended);
        foreach (var line in new[] { "three\n", "four\n" })
        {
            Inputs.Logrotate.Run(log, "create, compress, delaycompress");
            await File.AppendAllTextAsync(log, line, Ended);
        }

        await StartAsync();

        await Eventually.TrueAsync(() => File.ReadAllLines(copy).Order().SequenceEqual(["four", "one", "three", "two"]), "all are copied");
        await stream.StopAsync(Ended);

        Task<StreamJob> StartAsync() =>
            cluster.Client.Streams.From(new TextFiles(log)).To(new TextOutput(copy)).StartAsync("rotated", Ended);
    }

    internal static async Task<object?> ExecuteAsync(NpgsqlConnection connection, string sql)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        return await command.ExecuteScalarAsync(Ended) is var found and not DBNull ? found : null;
    }
}
