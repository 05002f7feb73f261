using System.Text;
using Cluster.Silo;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Sql.Workers;
using Cluster.Silo.Streams.Sql;
using Cluster.Sql;
using Cluster.Sql.Protocol;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Tests.Sql;
using Microsoft.Extensions.Options;

namespace Cluster.Tests.Streams;

/// <summary>The steps of a SQL stream on a real worker, without silos.</summary>
public sealed class ContinuousQueryTests : IDisposable
{
    private static readonly SqlSettings Settings = new("test", "", Changes: true, Keep: null, []);
    private static readonly SqlSource Source = new(SqlSourceKind.Json, "") { Columns = [new("k", "BIGINT")] };

    private static readonly ContinuousPlan OddCounts = new()
    {
        Columns = [new("k", "BIGINT"), new("n", "HUGEINT")],
        PartialColumns = [new("k", "BIGINT"), new("n", "HUGEINT")],
        Partial = "SELECT k, sum(1) AS n FROM \"cluster source\" GROUP BY k",
        Combine = "SELECT k, sum(n) AS n FROM \"cluster parts\" GROUP BY k",
        Final = "SELECT k, sum(n) AS n FROM \"cluster parts\" GROUP BY k HAVING sum(n) % 2 = 1",
    };

    private readonly ScriptWorkers _workers =
        new(Options.Create(new ClusterSqlOptions { Worker = QueryFiles.Worker }), TimeProvider.System);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _workers.Dispose();

    [LongestTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task SmallEpochs_OverALargeState_StoreLittleAndEqualLinq(bool isByKeys)
    {
        var query = new ContinuousQuery(Settings, Source, OddCounts with { StateKeys = isByKeys ? ["k"] : [] }, hasSink: true, _workers);
        var (random, all, sink, sizes) = (new Random(1), new List<string>(), new HashSet<string>(), new List<int>());
        SqlSegment[] state = [];
        for (var epoch = 0; epoch < 22; epoch++)
        {
            var keys = Enumerable.Range(0, epoch % 20 == 0 ? 8000 : 5).Select(_ => $"{random.Next(9000)}").Append("null").ToList();
            all.AddRange(keys);
            var lines = Encoding.UTF8.GetBytes(string.Concat(keys.Select(key => $"{{\"k\":{key}}}\n")));
            var merged = await query.MergeAsync(new(state, [(await query.ReadAsync(lines, keys.Count, 0, Token)).Bytes], 0, 0, 0), Token);
            var stored = SqlSegment.Write(merged.State, state);
            sizes.Add(stored.Length);
            state = SqlSegment.Read(stored, state);

            Assert.True(merged.Removed.All(sink.Remove) && merged.Added.All(sink.Add));
            Assert.True(sink.SetEquals(
                all.CountBy(key => key).Where(key => key.Value % 2 == 1).Select(key => $"{{\"k\":{key.Key},\"n\":{key.Value}}}")));
            Assert.InRange(state.Length, 1, 17);
        }

        Assert.True(sink.SetEquals(ResultLines.Split((await query.ViewAsync(SqlSegment.Write(state, []), Token)).Lines)));
        Assert.True(!isByKeys || sizes[1..20].Max() < sizes[0] / 10, string.Join(' ', sizes));
    }

    [LongestFact]
    public async Task State_BeyondItsLimit_FailsTheEpoch()
    {
        // Without a combining step, the state keeps each copy of the block.
        var plan = OddCounts with { Partial = "SELECT hash(range) AS k FROM range(1310720)", Combine = null };
        var query = new ContinuousQuery(Settings, Source, plan, hasSink: false, _workers);
        var tenMebibytes = (await query.ReadAsync("{}\n"u8.ToArray(), 1, 0, Token)).Bytes;
        var full = await query.MergeAsync(new([], [.. Enumerable.Repeat(tenMebibytes, 12)], 0, 0, 0), Token);

        var failure = await Assert.ThrowsAsync<MemoryExceededException>(
            () => query.MergeAsync(new(full.State, [tenMebibytes], 0, 0, 0), Token));

        Assert.Contains("more than 128 MiB on one silo. Group by fewer keys", failure.Message);
    }

    [Fact]
    public async Task KeyHash_IsMd5OfTheColumnsWithOneText()
    {
        (string Type, string Value)[] keys =
        [
            ("VARCHAR", "'ä'"), ("BIGINT", "-7"), ("BOOLEAN", "true"), ("DECIMAL(9,2)", "1.5"), ("DATE", "NULL"), ("DATE", "'2024-03-01'"),
            ("TIMESTAMP WITH TIME ZONE", "'2024-03-01 12:00:00.5+02'"), ("DOUBLE", "0"), ("INTERVAL", "'1 day'"), ("TIMESTAMP[]", "[]"),
        ];
        var plan = OddCounts with
        {
            PartialColumns = [.. keys.Select((key, i) => new ResultColumn($"k{i}", key.Type))],
            StateKeys = [.. keys.Select((_, i) => $"k{i}")],
        };
        var (script, row) = (new SqlScript(1 << 20), string.Join(", ", keys.Select((key, i) => $"({key.Value})::{key.Type} AS k{i}")));
        var hash = script.Number($"SELECT {KeyShuffle.HashOf(plan)} FROM (SELECT {row})");

        await _workers.RunAsync(script, Token);

        // The first two bytes, little-endian, that Python's hashlib.md5 gives for "ä -7 true 1.50  2024-03-01 2024-03-01 10:00:00.5+00".
        Assert.Equal(36302, hash.Number);
        Assert.Null(KeyShuffle.HashOf(plan with { StateKeys = ["k7", "k8", "k9"] }));
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Exchange_AroundTheMessageSize_KeepsBatchesApart(int excess)
    {
        var (exchange, bytes) = (new SqlExchange(0, 1, 0, () => { }), new byte[SqlExchange.MessageBytes]);
        bytes = new byte[(2 * bytes.Length) - SqlSegment.Write([new(SegmentKind.Block, bytes)], []).Length + excess];
        new Random(1).NextBytes(bytes);

        exchange.Send([(0, [new(SegmentKind.Block, bytes)]), (0, [SqlSegment.Spread])]);
        exchange.Outbound.ToList().ForEach(message => exchange.Deliver(0, message.Bytes));

        Assert.Equal(bytes, Assert.Single(await exchange.ReceiveAsync([0], Token)).Bytes);
        Assert.Equal([SqlSegment.Spread], await exchange.ReceiveAsync([0], Token));
    }

    [Fact]
    public async Task Script_ThatReadsAFileOrWrites_IsRefused()
    {
        foreach (var (step, error) in new[] { ($"FROM '{QueryFiles.Csv}'", "Permission"), ("SELECT 1; CREATE TABLE t(a INT)", "Only") })
        {
            var script = new SqlScript(1 << 20);
            script.Table("rows", step);

            Assert.StartsWith(error, (await Assert.ThrowsAsync<SqlFailedException>(() => _workers.RunAsync(script, Token))).Message);
        }
    }

    [Theory]
    [InlineData("BLOB")]
    [InlineData("STRUCT(a BIGNUM)[]")]
    [InlineData("STRUCT(INTEGER, VARCHAR)")]
    [InlineData("MAP(BLOB, INTEGER)")]
    public void Column_ThatJsonWouldChange_IsRefused(string type) =>
        Assert.Contains(type, Assert.Throws<SqlFailedException>(() => ResultLines.Select("", [new("a", type)])).Message);

    [Fact]
    public void KeptRows_BeyondTheLimit_AreNeverShownInPart()
    {
        var (row, many) = ("{}\n"u8.ToArray(), new byte[9]);
        var kept = new KeptRows(Settings with { Keep = new TimeSpan(100) }, hasSink: false, maxBytes: 10);
        SqlSegment[] one = [.. kept.Add([], row, 0)];
        SqlSegment[] afterBurst = [.. kept.Add([.. kept.Add(one, many, 10)], row, 50)];

        Assert.Single(kept.Add(one, [], 100));
        Assert.Empty(kept.Add(one, [], 107));
        Assert.Throws<ClusterException>(() => kept.Read(afterBurst));
        Assert.Equal([row], kept.Read([.. kept.Add(afterBurst, [], 120)]));
        Assert.Throws<ClusterException>(() => new KeptRows(Settings, hasSink: false, maxBytes: 10).Add(one, many, 0));
    }
}
