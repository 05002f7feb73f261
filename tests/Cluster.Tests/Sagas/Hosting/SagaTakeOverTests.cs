using Cluster.Sagas;
using Cluster.Tests.Hosting;

namespace Cluster.Tests.Sagas;

/// <summary>Tests saga failover, including to a silo on which the saga is not registered.</summary>
public sealed class SagaTakeOverTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongFact]
    public async Task Saga_WhoseSiloStops_GoesOnElsewhere_AndOneOfUnknownVersion_SaysSo()
    {
        await using var cluster = new EmbeddedCluster();
        var settings = new Dictionary<string, string?> { ["Cluster:Registers:Timeout"] = "00:01:00" };
        var first = await cluster.StartSiloAsync("silo-1", silo => SagaCluster.Configure(silo), settings);
        var client = await cluster.StartClientAsync(settings: settings);
        var (one, other) = ($"take-{Guid.NewGuid():N}"[..16], $"gone-{Guid.NewGuid():N}"[..16]);
        var gate = new TaskCompletionSource();
        Script.Of(one).On("two", (number, token) => number == 1 ? Task.Delay(Timeout.Infinite, token) : gate.Task.WaitAsync(token));
        Script.Of(other).On("one", (_, token) => Task.Delay(Timeout.Infinite, token));
        var saga = await client.Sagas.StartAsync("scripted", one, new Play { Script = one }, Token);
        var forgotten = await client.Sagas.StartAsync("forgotten", other, new Play { Script = other }, Token);
        await Eventually.TrueAsync(() => Script.Of(one).Count("two") > 0 && Script.Of(other).Count("one") > 0, "both sagas run");

        await cluster.StartSiloAsync("silo-2", silo => silo.AddSaga<ScriptedSaga>().AddOutboxHandler<Letter, LetterBox>(), settings);
        await Eventually.TrueAsync(() => IsHeldByTwoAsync(client), "both silos hold the registers");
        await cluster.StopAsync(first);
        await Eventually.TrueAsync(
            () => Script.Of(one).Count("two") > 1, "the other silo takes the saga over without anybody asking for it");
        gate.SetResult();
        Assert.Equal(SagaState.Completed, (await saga.WaitAsync(Token)).State);
        Assert.Equal(1, Script.Of(one).Count("one"));

        await Eventually.TrueAsync(
            async () => (await forgotten.GetStatusAsync(Token)).Problem is not null, "the unregistered saga reports a problem");
        Assert.Contains("No saga 'forgotten' is registered", (await forgotten.GetStatusAsync(Token)).Problem, StringComparison.Ordinal);

        await forgotten.TerminateAsync("its code is gone", "ada", Token);
        var end = await forgotten.GetStatusAsync(Token);
        Assert.Equal((SagaState.Terminated, false, 0), (end.State, end.NeedsAttention, Script.Of(other).Count("undo one")));
        Assert.Equal("Terminated by ada: its code is gone. Steps that stay done: none. Steps that may be in effect: one.", end.Failure);
        Assert.Equal(1, (await client.Sagas.FindAsync(new SagaFilter { State = SagaState.Terminated }, cancellationToken: Token)).Total);
    }

    private static async Task<bool> IsHeldByTwoAsync(ClusterClient client)
    {
        try
        {
            await client.Registers.Get<int>("held")
                .WriteAsync(1, Cluster.Registers.ConsistencyLevel.Replicas(read: 2, write: 2), cancellationToken: Token);
            return true;
        }
        catch (ClusterException)
        {
            return false;
        }
    }
}
