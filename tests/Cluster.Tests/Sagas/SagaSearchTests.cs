using Cluster.Sagas;
using Cluster.Silo.Sagas.Hosting;

namespace Cluster.Tests.Sagas;

/// <summary>Tests saga search on three silos.</summary>
public sealed class SagaSearchTests(SagaCluster cluster) : IClassFixture<SagaCluster>
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongFact]
    public async Task Find_WithEachFilter_FindsThoseOnly_AndCountsMoreThanItLists()
    {
        var name = Guid.NewGuid().ToString("N")[..8];
        var begun = DateTimeOffset.UtcNow;
        foreach (var number in Enumerable.Range(1, 5))
            await (await StartAsync("scripted", $"{name}-done-{number}")).WaitAsync(Token);
        Script.Of($"{name}-back").On("one", _ => throw new SagaStepRefusedException("No."));
        await (await StartAsync("scripted", $"{name}-back")).WaitAsync(Token);
        await (await StartAsync("impatient", $"{name}-other")).WaitAsync(Token);
        Script.Of($"{name}-stuck").On("pivot", _ => throw new SagaStepRefusedException("No money."))
            .On("undo one", _ => throw new InvalidOperationException("closed"));
        var stuck = await StartAsync("scripted", $"{name}-stuck");
        await Eventually.TrueAsync(
            async () => (await IdsAsync(new SagaFilter { Text = $"{name}-back", State = SagaState.Compensated })).Count == 1,
            "the index knows how the saga ended");

        Assert.Equal(8, (await FindAsync(new SagaFilter { Text = name.ToUpperInvariant() })).Total);
        Assert.Equal([$"{name}-other"], await IdsAsync(new SagaFilter { Text = name, Kind = "impatient" }));
        Assert.Equal([$"{name}-back"], await IdsAsync(new SagaFilter { Text = name, State = SagaState.Compensated }));
        Assert.Empty(await IdsAsync(new SagaFilter { Text = name, From = DateTimeOffset.UtcNow.AddMinutes(1) }));
        Assert.Equal(8, (await IdsAsync(new SagaFilter { Text = name, From = begun.AddSeconds(-1) })).Count);
        Assert.Empty(await IdsAsync(new SagaFilter { Text = name, To = begun.AddSeconds(-1) }));
        await Eventually.TrueAsync(
            async () => (await IdsAsync(new SagaFilter { Text = name, NeedsAttention = true })).SequenceEqual([stuck.Id]),
            "the stuck saga is found by that");
        Assert.Equal([stuck.Id], await IdsAsync(new SagaFilter { Text = name, State = SagaState.Compensating }));
        Assert.Empty(await IdsAsync(new SagaFilter { Text = name, State = SagaState.Running }));

        var cut = await cluster.Sagas.FindAsync(new SagaFilter { Text = $"{name}-done" }, 2, Token);
        Assert.Equal(5, cut.Total);
        Assert.Equal([$"{name}-done-5", $"{name}-done-4"], cut.Sagas.Select(saga => saga.Id));

        await stuck.SkipAsync("one", "settled by phone", cancellationToken: Token);
        await stuck.WaitAsync(Token);
        await Eventually.TrueAsync(
            async () => (await IdsAsync(new SagaFilter { Text = name, NeedsAttention = true })).Count == 0, "nothing is stuck any more");
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => cluster.Sagas.FindAsync(new SagaFilter(), 0, Token));
    }

    [LongestFact]
    public async Task Find_WhenMoreHaveEndedThanAShardLists_SaysSo_AndFindsTheOthersByTheirWholeId()
    {
        var name = Guid.NewGuid().ToString("N")[..8];
        var ids = Enumerable.Range(0, int.MaxValue).Select(number => $"{name}-{number}").Where(id => SagaShards.Of(id) == 7)
            .Take(SagaIndex.PageEntries + (2 * SagaIndex.MovedTogether)).ToList();
        Assert.Null((await cluster.Sagas.FindAsync(new SagaFilter { Text = name }, 1, Token)).EndedSince);
        foreach (var some in ids.Chunk(20))
            await Task.WhenAll(some.Select(async id => await (await StartAsync("scripted", id)).WaitAsync(Token)));

        // A saga leaves the list of running sagas shortly after it ends.
        SagaList found = null!;
        await Eventually.TrueAsync(
            async () => (found = await cluster.Sagas.FindAsync(
                new SagaFilter { Text = $"{name}-" }, 1000, Token)) is { EndedSince: not null } && found.Total < ids.Count,
            "the shard lists as many as it can");
        var dropped = ids.Except(found.Sagas.Select(saga => saga.Id)).First();

        var one = await cluster.Sagas.FindAsync(new SagaFilter { Text = dropped, State = SagaState.Completed }, cancellationToken: Token);
        Assert.Contains(dropped, one.Sagas.Select(saga => saga.Id));
        Assert.DoesNotContain(dropped, await IdsAsync(new SagaFilter { Text = dropped, State = SagaState.Compensated }));
        Assert.Null((await FindAsync(new SagaFilter { Text = name, State = SagaState.Running })).EndedSince);
    }

    private Task<SagaHandle> StartAsync(string kind, string id) => cluster.Sagas.StartAsync(kind, id, new Play { Script = id }, Token);

    private Task<SagaList> FindAsync(SagaFilter filter) => cluster.Sagas.FindAsync(filter, cancellationToken: Token);

    private async Task<List<string>> IdsAsync(SagaFilter filter) => [.. (await FindAsync(filter)).Sagas.Select(saga => saga.Id)];
}
