using System.Collections.Concurrent;
using Cluster.Registers.Protocol;
using Cluster.Sagas;
using Cluster.Silo.Sagas.Hosting;
using Cluster.Tests.Hosting;

namespace Cluster.Tests.Sagas;

public sealed class SagaIndexTests
{
    private static readonly DateTimeOffset Start = TimeProvider.System.GetUtcNow();

    private readonly SagaIndex _index = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public void Saga_ThatHasSettled_StaysSo_UntilItsIdentityIsUsedAgain()
    {
        _index.Record(Entry("a", 1, isSettled: false));
        _index.Record(Entry("a", 1, isSettled: true));
        Assert.Empty(_index.Record(Entry("a", 1, isSettled: false)));
        Assert.False(_index.IsUnsettled("a"));

        Assert.Equal([0], _index.Record(Entry("a", 2, isSettled: false)));

        Assert.True(_index.IsUnsettled("a"));
        Assert.Single(_index.All);
    }

    [Fact]
    public void Settled_BeyondThePage_DropTheEarliest_AndSaySinceWhenAllAreListed()
    {
        for (var number = 1; number < SagaIndex.PageEntries; number++)
            _index.Record(Entry($"{number}", number, isSettled: true));
        Assert.Null(_index.SettledSince);

        for (var number = SagaIndex.PageEntries; number <= 1000; number++)
            _index.Record(Entry($"{number}", number, isSettled: true));

        Assert.Equal(SagaIndex.PageEntries, _index.All.Count());
        Assert.Equal(Time(1000 - SagaIndex.PageEntries + 1), _index.SettledSince);
    }

    /// <summary>The stored pages get only what the index asks to write, and a crash may follow each write.</summary>
    [Fact]
    public void Pages_AsTheyAreWritten_NeverLoseARunningSaga_AndTheLargeOneIsSeldomWritten()
    {
        var (stored, random, running) = (new SagaIndex(), new Random(1), new HashSet<int>());
        var (settled, largeWrites) = (0, 0);
        for (var number = 0; number < 1000; number++)
        {
            Record(number, isSettled: false);
            running.Add(number);
            foreach (var ended in running.Where(_ => random.Next(40) == 0).ToList())
            {
                running.Remove(ended);
                Record(ended, isSettled: true);
                settled++;
            }
        }

        Assert.Equal(running.Select(number => $"{number}").Order(), stored.Unsettled.Select(entry => entry.Id).Order());
        Assert.Equal(_index.All.OrderBy(entry => entry.Id), stored.All.OrderBy(entry => entry.Id));
        Assert.InRange(stored.All.Count(entry => entry.IsSettled), SagaIndex.PageEntries, SagaIndex.PageEntries + SagaIndex.MovedTogether);
        Assert.Equal(settled / SagaIndex.MovedTogether, largeWrites);

        var oldest = stored.Page(SagaIndex.Settled)[0];
        Assert.Equal([SagaIndex.Settled, 0], _index.Record(Entry(oldest.Id, 1000, isSettled: false)));

        void Record(int number, bool isSettled)
        {
            foreach (var page in _index.Record(Entry($"{number}", number, isSettled)))
            {
                stored.Load(page, _index.Page(page));
                largeWrites += page == SagaIndex.Settled ? 1 : 0;
                Assert.All(running, other => Assert.True(stored.IsUnsettled($"{other}")));
            }
        }
    }

    /// <summary>A second read could end during a write, and pair the old pages with the new versions.</summary>
    [LongFact]
    public async Task Index_NeededByManyCallsAtOnce_IsReadOnce()
    {
        // No periodic check visits this shard.
        const int Shard = SagaShards.Count;
        string[] sagas = ["a", "b", "c", "d"];
        var (reads, called) = (new ConcurrentBag<RegisterOpId>(), new ConcurrentDictionary<object, bool>());
        var allCalled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var settings = new Dictionary<string, string?> { ["Cluster:Silo:Links"] = "false", ["Cluster:Registers:Timeout"] = "00:01:00" };
        await using var cluster = new EmbeddedCluster();
        await cluster.StartSiloAsync("silo-1", silo => silo.AddIncomingGrainCallFilter(HoldReadsAsync), settings);
        var shard = (await cluster.StartClientAsync()).Grains.GetGrain<ISagaShardGrain>(Shard);

        await Task.WhenAll(sagas.Select((id, number) => Task.WhenAll(
            shard.ListAsync(limit: number + 1, Token),
            shard.RecordAsync([Entry(id, number, isSettled: false)], Token))));

        Assert.Equal(sagas, (await shard.ListAsync(100, Token)).Select(entry => entry.Id).Order(StringComparer.Ordinal));
        Assert.Single(reads.Distinct());

        async Task HoldReadsAsync(IIncomingGrainCallContext call)
        {
            if (call is { Grain: IRegisterGateway, MethodName: nameof(IRegisterGateway.ExecuteAsync) })
            {
                var ops = (RegisterOp[])call.Request.GetArgument(0)!;
                foreach (var op in ops.Where(op => op.Name == $"{ReservedNames.SagaIndex}{Shard}/1"))
                {
                    reads.Add(op.Id);
                    await allCalled.Task;
                }
            }

            var running = call.Invoke();
            if (call is { Grain: ISagaShardGrain, MethodName: nameof(ISagaShardGrain.ListAsync) or nameof(ISagaShardGrain.RecordAsync) }
                && called.TryAdd(call.Request.GetArgument(0)!, true) && called.Count == 2 * sagas.Length)
            {
                allCalled.SetResult();
            }

            await running;
        }
    }

    [LongFact]
    public async Task Index_ThatIsFull_RejectsOnlyTheStartsOfABatch()
    {
        await using var cluster = new EmbeddedCluster();
        await cluster.StartSiloAsync("silo-1", settings: new() { ["Cluster:Registers:Timeout"] = "00:01:00" });
        var shard = (await cluster.StartClientAsync()).Grains.GetGrain<ISagaShardGrain>(SagaShards.Count);
        foreach (var page in Enumerable.Range(0, SagaIndex.Pages * SagaIndex.PageEntries).Chunk(SagaIndex.PageEntries))
            await Task.WhenAll(page.Select(number => RecordAsync($"{number}", isSettled: false)));

        var calls = Enumerable.Range(0, 50).Select(number => (
            Settlement: RecordAsync($"{number}", isSettled: true),
            Starts: Task.WhenAll(RecordAsync($"a{number}", isSettled: false), RecordAsync($"b{number}", isSettled: false)))).ToList();

        await Assert.ThrowsAsync<ClusterException>(() => Task.WhenAll(calls.Select(call => call.Starts)));
        await Task.WhenAll(calls.Select(call => call.Settlement));
        Assert.Equal(50, (await shard.ListAsync(int.MaxValue, Token)).Count(entry => entry.IsSettled));

        Task RecordAsync(string id, bool isSettled) => shard.RecordAsync([Entry(id, 1, isSettled)], Token);
    }

    private static SagaEntry Entry(string id, int minute, bool isSettled) =>
        new(id, "kind", 1, isSettled ? SagaState.Completed : SagaState.Running, Time(minute), isSettled ? Time(minute) : null, isSettled);

    private static DateTimeOffset Time(int minute) => Start.AddMinutes(minute);
}
