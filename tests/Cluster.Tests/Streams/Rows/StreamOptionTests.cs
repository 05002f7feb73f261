using Cluster.Silo.Tables;
using Cluster.Tests.Streams.Statements;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Streams.Rows;

/// <summary>The options deletion_vectors and interval.</summary>
[Collection(nameof(StreamSilos))]
public sealed class StreamOptionTests(StreamSilos silos, PostgresForStreams server) : DatabaseStreamTestBase(silos, server)
{
    private const string Source = "follow_postgres('shop', 'memos')";

    [LongTheory]
    [InlineData($"WITH (deletion_vectors = true) MIRROR {Source} AS {{0}}")]
    [InlineData($"INTO TABLE {{0}} KEY (id) WITH (deletion_vectors = true) AS SELECT id, upper(note) AS note FROM {Source}")]
    public async Task Table_WithDeletionVectors_KeepsItsFile_AndEqualsItsSource(string definition)
    {
        await StartAsync(definition, rows: 1000);
        var first = await ReadAsync();

        await ExecuteAsync("UPDATE memos SET note = '' WHERE id % 50 = 0; DELETE FROM memos WHERE id % 70 = 1; "
            + "UPDATE memos SET id = -id WHERE id = 2");
        await EqualsSourceAsync();

        Assert.Equal(36, (await ReadAsync()).Files.IntersectBy(first.Files.Select(file => file.Path), file => file.Path)
            .Sum(file => file.Deleted?.Cardinality));
    }

    [LongestFact]
    public async Task Copy_ThatRewritesMuch_GetsAdvice()
    {
        await StartAsync($"MIRROR {Source} AS {{0}}", rows: 20_000, hashes: 10);
        Assert.Empty((await StatusAsync(_ => true)).Warnings);

        await ExecuteAsync("UPDATE memos SET note = '' WHERE id % 1000 = 0");

        await StatusAsync(status => status.Warnings.Any(warning => warning.Contains("deletion_vectors = true", StringComparison.Ordinal)));
        Assert.Equal(1, (await ReadAsync()).State.Protocol!.MinReaderVersion);
    }

    [LongestFact]
    public async Task Interval_DelaysChanges_ButNeitherTheSnapshotNorAStop()
    {
        await StartAsync($"WITH (interval = 1 HOUR) MIRROR {Source} AS {{0}}", rows: 10);
        await StatusAsync(status => status.Progress is null);

        // The first seconds of a run have short epochs.
        await Task.Delay(3000, Token);
        var epoch = (await StatusAsync(_ => true)).Epoch;

        await ExecuteAsync("DELETE FROM memos");
        await Task.Delay(2500, Token);

        Assert.InRange((await StatusAsync(_ => true)).Epoch, epoch, epoch + 1);
        await Sql.RunAsync($"ALTER STREAM {Name} STOP");
    }

    [LongFact]
    public async Task Options_ThatDoNotApply_AreRefused()
    {
        await Sql.RefusesAsync($"CREATE STREAM {Name} WITH (vectors = true) MIRROR {Source}", "It has deletion_vectors, interval and");
        await Sql.RefusesAsync($"CREATE STREAM {Name} WITH (interval = 2 HOURS) MIRROR {Source}", "from 1 SECOND to 1 HOUR");
        await Sql.RefusesAsync($"CREATE STREAM {Name} INTO TABLE t WITH (deletion_vectors = true) AS FROM {Source}", "Only MIRROR and");
    }

    private async Task StartAsync(string definition, int rows, int hashes = 1)
    {
        await ExecuteAsync("DROP TABLE IF EXISTS memos; CREATE TABLE memos (id int PRIMARY KEY, note text); "
            + "INSERT INTO memos SELECT i, string_agg(md5(i || ' ' || j), '') "
            + $"FROM generate_series(1, {rows}) i, generate_series(1, {hashes}) j GROUP BY i");
        await Sql.RunAsync($"CREATE STREAM {Name} {definition.Replace("{0}", $"t{Name}", StringComparison.Ordinal)}");
        await EqualsSourceAsync();
    }

    private Task EqualsSourceAsync()
    {
        const string Summary = "SELECT concat(count(*), ' ', sum(id), ' ', sum(id * length(note))) FROM";
        return EqualsPostgresAsync($"{Summary} memos", $"{Summary} t{Name}");
    }

    private Task<TableSnapshot> ReadAsync() =>
        Silos.Silos[0].Services.GetRequiredService<TableCatalog>().ReadAsync($"t{Name}", null, Token);
}
