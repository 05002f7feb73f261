using System.Collections.Concurrent;
using Cluster.Registers.Protocol;
using Cluster.Sagas;
using Cluster.Tests.Hosting;

namespace Cluster.Tests.Sagas;

public sealed class SagaShardTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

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
            shard.RecordAsync(new SagaEntry(id, "kind", 1, SagaState.Running, DateTimeOffset.UnixEpoch, null, false), Token))));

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
}
