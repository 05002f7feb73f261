using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Sagas;
using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Sagas.Protocol;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Sagas;

[Collection(nameof(SharedSagas))]
public sealed class SagaHostingTests(SagaCluster cluster)
{
    private readonly TaskCompletionSource _gate = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private IServiceProvider Services => cluster.Silos[0].Services;

    [Fact]
    public async Task Sagas_RunOnTheHomesOfTheirRecords()
    {
        // Homes move for a while after a silo was slow. By chance, twelve sagas are all at home once in half a million times.
        await Eventually.GivesAsync(
            () => Task.WhenAll(Enumerable.Range(0, 12).Select(_ => IsAtHomeAsync())), found => Array.TrueForAll(found, isThere => isThere));
        _gate.SetResult();

        async Task<bool> IsAtHomeAsync()
        {
            var status = await (await StartAsync()).GetStatusAsync(Token);
            return status.Silo == Services.GetRequiredService<RegisterHomes>().All()[RegisterShards.Of(ReservedNames.Sagas + status.Id)];
        }
    }

    [Fact]
    public async Task Wait_WhileAnotherDriverWritesTheRecord_GivesTheResult()
    {
        var saga = await StartAsync();
        var record = Services.GetRequiredService<ClusterRegisters>().GetReserved<SagaRecord>(ReservedNames.Sagas + saga.Id);
        await record.UpdateAsync(stored => stored.Value! with { Stamp = new WriteStamp(Guid.NewGuid(), 1) }, cancellationToken: Token);
        var waiting = saga.WaitAsync(Token);
        await saga.GetStatusAsync(Token);

        _gate.SetResult();

        Assert.Equal(SagaState.Completed, (await waiting).State);
        Assert.True(Script.Of(saga.Id).Count("one") > 1, "No other driver took over.");
    }

    private Task<SagaHandle> StartAsync()
    {
        var id = $"{Guid.NewGuid():N}";
        Script.Of(id).On("one", (_, token) => _gate.Task.WaitAsync(token));
        return cluster.Sagas.StartAsync("scripted", id, new Play { Script = id }, Token);
    }
}
