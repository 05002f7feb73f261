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

    /// <summary>Copies some tables, and waits for their snapshots.</summary>
    protected async Task MirrorAsync(params string[] tables)
    {
        await Sql.RunAsync($"CREATE STREAM {Name} MIRROR {string.Join(", ", tables.Select(one => $"follow_postgres('shop', '{one}')"))}");
        foreach (var table in tables)
            await FollowsAsync(table);
    }

    /// <summary>Waits until a copy has the columns and the rows of its source, and no warning.</summary>
    protected async Task FollowsAsync(string copy, string? source = null)
    {
        var rows = await MigratingShop.ReadSourceAsync(As("postgres"), $"SELECT * FROM {source ?? copy}");
        await ReadsAsync(copy, read => read == (rows, ""), $"{rows[..Math.Min(rows.Length, 300)]}");
    }

    protected Task WarnsAsync(string copy, string words) =>
        ReadsAsync(copy, read => read.Warnings.Contains(words, StringComparison.Ordinal), $"a warning with '{words}'");

    protected Task<StreamStatus> StatusAsync(Func<StreamStatus, bool> isRight) =>
        Eventually.GivesAsync(() => Silos.Streams.Get(Name).GetStatusAsync(Token), isRight);

    /// <summary>Waits for a bad event with some words in its error, and skips it.</summary>
    protected async Task SkipAsync(string words)
    {
        await StatusAsync(status => status.HeldAt?.Error.Contains(words, StringComparison.Ordinal) == true);
        await Sql.RunAsync($"ALTER STREAM {Name} SKIP");
    }

    private Task ReadsAsync(string copy, Func<(string Rows, string Warnings), bool> isRight, string expected)
    {
        var seen = "";
        return Eventually.TrueAsync(IsThereAsync, () => $"{copy} gives {expected}, not {seen}");

        async Task<bool> IsThereAsync()
        {
            await Task.Delay(seen is "" ? 0 : 200, Token);
            var read = await MigratingShop.ReadCopyAsync(Sql, copy);
            seen = $"{read.Rows[..Math.Min(read.Rows.Length, 300)]} ({read.Warnings})";
            return isRight(read);
        }
    }
}
