using Cluster.Registers.Typing;
using Cluster.Sagas;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;

namespace Cluster.Tests.Sagas;

/// <summary>The messages that a parent or a child sends from a silo with another build of the child's state.</summary>
public sealed partial class SagaTests
{
    [Fact]
    public async Task Child_OnASiloThatWouldLoseAPropertyOfItsState_DoesNotStart()
    {
        var child = Sagas.Get(New().Id);
        var parent = new SagaParent(New().Id, ClusterSagas.NewRequest(), 0);

        await Refuses<ArgumentException>("Currency", SendAsync(Serialize(new NewerWaits { Stars = 4, Currency = "USD" })));
        await Assert.ThrowsAsync<SagaNotFoundException>(() => child.GetStatusAsync(Token));

        await SendAsync(Serialize(new OlderWaits { Stars = 4 }));
        await child.CancelAsync("not wanted", cancellationToken: Token);
        var state = (await child.WaitAsync<Waits>(Token)).Value;
        Assert.Equal((4, TimeSpan.FromDays(90)), (state.Stars, state.VerdictWithin));

        Task SendAsync(byte[] data) =>
            Grain(child).StartChildAsync(new SagaStart("waiting", ClusterSagas.NewRequest(), data, null), 1, parent, Token);
    }

    [Fact]
    public async Task Parent_ThatWouldLoseAPropertyOfAResult_NeedsAttention_AndAppliesAReadableResultOnce()
    {
        var (parent, child) = await StartParentAsync();
        var step = new SagaParent(parent.Id, child.Id.Split('.')[^1], 1);

        await Refuses<SagaInterventionException>("Currency", SendAsync(Serialize(new NewerWaits { Stars = 3, Currency = "USD" })));
        Assert.True((await AtAsync(parent, "early")).IsStuck);

        await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => SendAsync(Serialize(new OlderWaits { Stars = 4 }))));
        await CompleteAsync(child, stars: 1);
        await CompleteAsync(await ChildAsync(parent, "late"), stars: 5);
        Assert.Equal(["one", "4 stars", "pivot", "5 stars"], (await parent.WaitAsync<Play>(Token)).Value.Notes);

        Task SendAsync(byte[] data) => Grain(parent).ReportChildAsync(new ChildReport(step, SagaState.Completed, null, data), Token);
    }

    private byte[] Serialize<T>(T state) => TypedValue.Write(cluster.Silos[0].Services.GetRequiredService<Serializer>(), state);

    [GenerateSerializer]
    internal sealed record OlderWaits
    {
        [Id(5)]
        public int Stars { get; init; }
    }

    [GenerateSerializer]
    internal sealed record NewerWaits
    {
        [Id(5)]
        public int Stars { get; init; }

        [Id(6)]
        public string Currency { get; init; } = "EUR";
    }
}
