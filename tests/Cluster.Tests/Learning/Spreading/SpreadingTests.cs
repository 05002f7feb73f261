using System.Collections.Concurrent;
using Cluster.Learning;
using Cluster.Learning.Running;
using Cluster.Silo;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Hosting;

namespace Cluster.Tests.Learning.Spreading;

/// <summary>Five silos, of which two relay the driver's orders.</summary>
public sealed class SpreadingTests : IAsyncLifetime
{
    private static readonly HistGradientBoostingClassifier Boosting = new() { MaxIter = 4, MaxLeafNodes = 8, RandomState = 1 };

    private readonly TemporaryFolder _folder = new();
    private readonly TemporaryFolder _store = new();
    private readonly ConcurrentQueue<Call> _calls = [];
    private Func<Call, Task>? _afterCall;
    private LearningCluster _cluster = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private int SilosCalled => _calls.Select(call => call.To).Distinct().Count();

    public async ValueTask InitializeAsync() => _cluster = await LearningCluster.StartAsync(
        5,
        silo => silo.AddClusterStore("main", store => store.Url = _store.Path)
            .AddClusterFiles(files => files.Folders.Add(_folder.Path))
            .AddClusterLearning(options => options.BlockBytes = 1 << 10)
            .Services.AddSingleton<IOutgoingGrainCallFilter>(services => new Recorder(this, services)),
        losesASilo: true);

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _folder.Dispose();
        _store.Dispose();
    }

    [LongestFact]
    public async Task Work_UsesAsManySilosAsPay_WithTheSameBits()
    {
        var table = await ReadAsync();
        await using var graph = await _cluster.Client.Graphs.ReadAsync(_folder.File("t.csv"), null, Token);
        Func<Task<object>>[] tasks =
        [
            async () => await BoostAsync(table),
            async () => await graph.PageRank(rounds: 5).TopAsync(50, Token),
        ];
        foreach (var run in tasks)
        {
            Begin(new ClusterLearningOptions().SplitBytes);
            var alone = await run();
            Assert.All(_calls, call => Assert.Equal(call.From.Here, call.To));

            Begin(0);
            Assert.Equal(alone, await run());
            var last = _calls.Where(call => call.Order.Number == _calls.Last().Order.Number).DistinctBy(call => call.To);
            Assert.Equal([1, 1, 2], last.CountBy(call => call.From).Select(sent => sent.Value).Order());
        }

        Begin(100_000);
        await new Ridge().FitAsync(table, "y", null, Token);
        Assert.Equal(3, SilosCalled);
    }

    [LongestFact]
    public async Task Model_WhenRelaysLoseAnswersOrSilosForget_HasTheSameBits()
    {
        var table = await ReadAsync();
        var expected = await BoostAsync(table);

        Begin(0);
        _afterCall = call => call.IsFromDriver ? Task.CompletedTask : throw new TimeoutException();
        Assert.Equal(expected, await BoostAsync(table));
        Assert.Equal(3, _calls.Where(call => !call.IsFromDriver).DistinctBy(call => call.Order.Number).Count());

        _afterCall = call => call.Order.Number == (call.IsFromDriver ? 15 : 25)
            ? call.From.Hosts.At(call.To).CloseAsync(call.Order.Training)
            : Task.CompletedTask;
        Assert.Equal(expected, await BoostAsync(table));

        // An order arrives after its successor.
        var late = new ConcurrentQueue<WorkAnswer>();
        _afterCall = async call =>
        {
            if (call.Order.Number == 20)
                late.Enqueue(await call.From.Hosts.At(call.To).RunAsync(call.Order with { Number = 19 }, TimeSpan.Zero));
        };
        Assert.Equal(expected, await BoostAsync(table));
        Assert.Equal([WorkState.Failed], late.Select(answer => answer.State).Distinct());
    }

    [LongestTheory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Model_WhenARelayOrItsChildDies_HasTheSameBits(bool isRelay)
    {
        var table = await ReadAsync();
        var expected = await BoostAsync(table);
        var (victim, dead) = (new TaskCompletionSource<SiloAddress>(), new TaskCompletionSource());
        _afterCall = call => call is { IsFromDriver: false, Order.Number: > 15 } && victim.TrySetResult(isRelay ? call.From.Here : call.To)
            ? dead.Task
            : Task.CompletedTask;

        var training = BoostAsync(table);
        await _cluster.Silos.KillSiloAsync(_cluster.Silos.GetSiloForAddress(await victim.Task.WaitAsync(Token))!, Token);
        dead.SetResult();

        Assert.Equal(expected, await training);
    }

    private static async Task<byte[]> BoostAsync(LearningTable table) => (await Boosting.FitAsync(table, "y", null, Token)).Bytes;

    // 320,000 bytes in memory.
    private Task<LearningTable> ReadAsync()
    {
        var rows = Enumerable.Range(0, 10_000).Select(i => $"{i % 997},{i * i % 601},{i % 13},{(i % 997 + i % 13 * 9) / 99 % 2}");
        return _cluster.Client.Learning.ReadAsync(_folder.Write("t.csv", string.Join('\n', rows.Prepend("src,dst,x,y"))), null, Token);
    }

    private void Begin(int splitBytes)
    {
        foreach (var silo in _cluster.Silos.Silos)
            silo.ServiceProvider.GetRequiredService<LearningServices>().Options.SplitBytes = splitBytes;
        _calls.Clear();
    }

    private sealed record Call(LearningServices From, SiloAddress To, WorkOrder Order)
    {
        public bool IsFromDriver { get; } = From.Driven > 0;
    }

    private sealed class Recorder(SpreadingTests test, IServiceProvider services) : IOutgoingGrainCallFilter
    {
        public async Task Invoke(IOutgoingGrainCallContext context)
        {
            var order = context.Request.GetArgumentCount() == 0 ? null : context.Request.GetArgument(0) as WorkOrder;
            await context.Invoke();
            if (order is null || !SystemTargetGrainId.TryParse(context.TargetId, out var target))
                return;
            var call = new Call(services.GetRequiredService<LearningServices>(), target.GetSiloAddress(), order);
            test._calls.Enqueue(call);
            await (test._afterCall?.Invoke(call) ?? Task.CompletedTask);
        }
    }
}
