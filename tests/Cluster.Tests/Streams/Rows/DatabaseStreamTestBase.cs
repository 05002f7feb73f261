using Cluster.Sql;
using Cluster.Streams;
using Cluster.Tests.Streams.Statements;

namespace Cluster.Tests.Streams.Rows;

/// <summary>Tests of streams over the database <c>shop</c>. Each must leave no stream, slot or publication.</summary>
public abstract class DatabaseStreamTestBase : PostgresTestBase, IAsyncDisposable
{
    protected DatabaseStreamTestBase(StreamSilos silos, PostgresForStreams server)
        : base(server) => (Silos = silos).Connect("shop", As("postgres"));

    protected static CancellationToken Token => TestContext.Current.CancellationToken;

    protected StreamSilos Silos { get; }

    protected ClusterSql Sql => Silos.Client.Sql;

    protected string Name { get; } = $"s{Guid.NewGuid():N}";

    public async ValueTask DisposeAsync()
    {
        await Sql.RunAsync($"DROP STREAM IF EXISTS {Name}");
        Assert.Empty(await QueryAsync("SELECT slot_name FROM pg_replication_slots UNION ALL SELECT pubname FROM pg_publication"));
        GC.SuppressFinalize(this);
    }

    /// <summary>Waits until a query of one text column has PostgreSQL's answer. Both run the same query unless one is given.</summary>
    protected async Task EqualsPostgresAsync(string query, string? ours = null) =>
        await Sql.BecomesAsync(ours ?? query, string.Join("; ", (await QueryAsync(query)).Order(StringComparer.Ordinal)));

    protected Task<StreamStatus> StatusAsync(Func<StreamStatus, bool> isRight) =>
        Eventually.GivesAsync(() => Silos.Streams.Get(Name).GetStatusAsync(Token), isRight);

    /// <summary>Waits for a bad event with some words in its error, and skips it.</summary>
    protected async Task SkipAsync(string words)
    {
        await StatusAsync(status => status.HeldAt?.Error.Contains(words, StringComparison.Ordinal) == true);
        await Sql.RunAsync($"ALTER STREAM {Name} SKIP");
    }
}
