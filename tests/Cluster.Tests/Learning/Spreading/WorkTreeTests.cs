using System.Net;
using Cluster.Learning.Running;
using Cluster.Learning.Training;

namespace Cluster.Tests.Learning.Spreading;

/// <summary>Real passes on many simulated silos, which exchange packed bytes.</summary>
public sealed class WorkTreeTests
{
    /// <summary>An order lists the silos below its receiver, and larger sums take more bytes.</summary>
    private const double MaxGrowth = 1.2;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Boosting_On25And125Silos_CostsTheBusiestAsMuchAsOn6()
    {
        var (six, some, many) = (await BoostAsync(6), await BoostAsync(25), await BoostAsync(125));

        foreach (var (silos, trees) in new[] { some, many })
        {
            Assert.Equal(six.Trees, trees);
            Assert.Equal(six.Silos.Messages.Max(), silos.Messages.Max());
            Assert.InRange(silos.Bytes.Max(), 1, MaxGrowth * six.Silos.Bytes.Max());
        }
    }

    [Fact]
    public async Task PageRank_On25And125Silos_CostsTheBusiestAsMuchAsOn6()
    {
        var (six, some, many) = (await RankAsync(6), await RankAsync(25), await RankAsync(125));

        foreach (var (silos, ranks) in new[] { some, many })
        {
            Assert.Equal(six.Ranks, ranks);
            Assert.Equal(six.Silos.Messages.Max(), silos.Messages.Max());
            Assert.InRange(silos.Bytes.Max(), 1, MaxGrowth * six.Silos.Bytes.Max());
        }
    }

    [Fact]
    public async Task Unit_WhicheverSiloFails_IsEitherInTheResultOrUndone()
    {
        WorkAnswer?[] failures = [null, new(WorkState.Incomplete), new(WorkState.OtherVersion)];
        foreach (var (silo, failure) in Enumerable.Range(1, 24).SelectMany(silo => failures.Select(failure => (silo, failure))))
        {
            var gathered = await new SimulatedSilos(25) { Failures = { [silo] = failure } }
                .RunAsync("", (unit, _) => new Inboxes([new Inbox(unit, null, [])]));

            var done = ((Inboxes)gathered.Result!).Blocks.Select(inbox => inbox.First);
            Assert.Contains(silo, gathered.Undone);
            Assert.Equal(Enumerable.Range(0, 25), done.Concat(gathered.Undone).Order());
            Assert.Equal(silo is 1 or 13 && failure?.State != WorkState.Incomplete ? [silo] : [], gathered.Lost.Select(s => s.Generation));
        }
    }

    private static async Task<(SimulatedSilos Silos, BoostedNode[][] Trees)> BoostAsync(int count)
    {
        const int Rows = 30_000;
        var blocks = Enumerable.Range(0, Rows).Chunk(Rows / count).Select(rows => new FeatureBlock(
            rows[0],
            [.. Enumerable.Range(300, 16).Select(period => Array.ConvertAll(rows, row => (double)(row % period)))],
            Array.ConvertAll(rows, row => (row % 300 + row % 307) / 99 % 2.0))).ToArray();
        var settings = new BoostingSettings(IsClassifier: true) { MaxIter = 1 };
        var plan = await LocalBoosting.PlanAsync(settings, blocks);
        var (silos, shards) = (new SimulatedSilos(count), Array.ConvertAll(blocks, block => new BoostingShard(plan, block.Rows, [block])));
        var booster = new Booster(
            settings, plan, async order => (await silos.RunAsync(order, (unit, sent) => shards[unit].Answer(sent, Token))).Result!);
        while (!booster.IsDone)
            booster.Add(await booster.NextAsync());
        return (silos, booster.Model.Trees);
    }

    private static async Task<(SimulatedSilos Silos, long[] Ranks)> RankAsync(int count)
    {
        const int Vertices = 30_000;
        int[] sources = [.. Enumerable.Range(0, Vertices).Select(vertex => vertex * vertex % Vertices)], degrees = new int[Vertices];
        Array.ForEach(sources, source => degrees[source]++);
        var blocks = sources.Chunk(Vertices / count)
            .Select((from, i) => new EdgeBlock(i * from.Length, from.Length, from, [.. from.Select((_, to) => (ushort)to)], null))
            .ToArray();
        var (silos, program) = (new SimulatedSilos(count), new PageRankProgram(new VertexTable([], null, degrees, []), 0.85, null));
        var state = program.Start();
        while (state.Rounds < 2)
        {
            var gathered = await silos.RunAsync(program.Send(state), (unit, sent) => new Inboxes([program.Deliver(blocks[unit], sent)]));
            state = program.Receive(state, ((Inboxes)gathered.Result!).Blocks.OrderBy(inbox => inbox.First));
        }
        return (silos, state.Values);
    }

    /// <summary>Silos with one unit each, which count what they send and receive. The first is the driver.</summary>
    private sealed class SimulatedSilos(int count)
    {
        private const int BytesPerShare = 32;

        public int[] Messages { get; } = new int[count];

        public long[] Bytes { get; } = new long[count];

        public Dictionary<int, WorkAnswer?> Failures { get; } = [];

        public Task<GatheredWork> RunAsync<T>(T work, Func<int, T, Partial> compute)
            where T : notnull
        {
            var packer = LearningServices.Packer;
            var others = Enumerable.Range(1, count - 1).Select(i => new WorkShare(SiloAddress.New(IPAddress.Loopback, 1, i), [i]));
            return GatherAsync(0, new WorkOrder(Guid.Empty, 1, packer.ToBytes(work), [0]) { Others = [.. others] });

            Task<GatheredWork> GatherAsync(int silo, WorkOrder order) => new WorkTree((to, sent) => AskAsync(silo, to.Generation, sent))
                .GatherAsync(order, Task.FromResult<Partial?>(compute(order.Units[0], packer.FromBytes<T>(order.Work!))));

            async Task<WorkAnswer?> AskAsync(int from, int to, WorkOrder order)
            {
                if (Failures.TryGetValue(to, out var failure))
                    return failure;
                var gathered = await GatherAsync(to, order);
                var result = packer.ToBytes(gathered.Result!);
                foreach (var silo in new[] { from, to })
                {
                    Messages[silo] += 2;
                    Bytes[silo] += order.Work!.Length + BytesPerShare * order.Others!.Length + result.Length;
                }
                return new WorkAnswer(WorkState.Done, result) { Undone = [.. gathered.Undone] };
            }
        }
    }
}
