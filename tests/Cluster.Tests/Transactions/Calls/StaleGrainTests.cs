using Cluster.Tests.Registers;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;

namespace Cluster.Tests.Transactions;

/// <summary>A grain whose stored state has changed behind it is deactivated in a transaction too.</summary>
[Collection(SharedTransactions.Name)]
public sealed class StaleGrainTests(RegisterCluster cluster)
{
    [LongFact]
    public async Task Grain_WithALostETag_IsDeactivated_AndItsCallerIsNot()
    {
        var (stale, caller) = (Tally("stale"), Tally("caller"));
        await stale.AddAsync();
        var activation = await caller.GetActivationAsync();
        var (storage, row) = (cluster.Silos[0].Services.GetRequiredKeyedService<IGrainStorage>("Default"), new GrainState<int>());
        await storage.ReadStateAsync("tally", stale.GetGrainId(), row);
        row.State = 10;
        await storage.WriteStateAsync("tally", stale.GetGrainId(), row);

        await Assert.ThrowsAnyAsync<InconsistentStateException>(() => caller.AddInTransactionAsync(stale));

        Assert.Equal(11, await caller.AddInTransactionAsync(stale));
        Assert.Equal(activation, await caller.GetActivationAsync());
    }

    private ITallyGrain Tally(string name) => cluster.Client.Grains.GetGrain<ITallyGrain>(name);
}

public interface ITallyGrain : IGrainWithStringKey
{
    Task<int> AddAsync();

    Task<int> AddInTransactionAsync(ITallyGrain other);

    Task<Guid> GetActivationAsync();
}

internal sealed class TallyGrain([PersistentState("tally", "Default")] IPersistentState<int> tally, ClusterClient cluster)
    : Grain, ITallyGrain
{
    private readonly Guid _activation = Guid.NewGuid();

    public async Task<int> AddAsync()
    {
        tally.State++;
        await tally.WriteStateAsync();
        return tally.State;
    }

    public Task<int> AddInTransactionAsync(ITallyGrain other) => cluster.Transactions.RunAsync(_ => other.AddAsync());

    public Task<Guid> GetActivationAsync() => Task.FromResult(_activation);
}
