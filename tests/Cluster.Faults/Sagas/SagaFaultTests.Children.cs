using Cluster.Sagas;
using Trips;

namespace Cluster.Faults.Sagas;

/// <summary>Child sagas while silos are killed.</summary>
public sealed partial class SagaFaultTests
{
    [LongestFact]
    public async Task AllSilosKilled_ParentsEndAsTheirChildrenDo_AndEachChildRunsOnce()
    {
        const string Destination = "place-for-two";
        var cluster = await silos.StandAsync();
        var client = await cluster.ConnectAsync();
        await Eventually.TrueAsync(() => OpenAsync(client, Destination), "the shelves are filled");
        var (approved, canceled, waiting) = (await StartAsync("approved"), await StartAsync("canceled"), await StartAsync("waiting"));
        await ChildrenAsync([.. canceled, .. waiting]);

        // The silos are killed while reports, cancellations and starts are in flight.
        await Task.WhenAll((await ChildrenAsync(approved)).Select(ApproveAsync));
        await Task.WhenAll(canceled.Select(saga => IsAcceptedAsync(() => saga.CancelAsync("not wanted", cancellationToken: Token))));
        var starting = await StartAsync("starting");
        foreach (var node in cluster.Nodes)
            node.Kill();

        await Task.WhenAll(cluster.Nodes.Select(node => cluster.StartAsync(node.Name)));
        await Task.WhenAll((await ChildrenAsync([.. waiting, .. starting])).Select(ApproveAsync));

        var completed = await EndsAsync([.. approved, .. waiting, .. starting]);
        Assert.All(completed, end => Assert.Equal(SagaState.Completed, end.State));
        Assert.All(completed, end => Assert.Contains("Grace", end.Data, StringComparison.Ordinal));
        Assert.All(await EndsAsync([.. canceled, .. await ChildrenAsync(canceled)]), end => Assert.Equal(SagaState.Compensated, end.State));
        Assert.Equal(Stock - (2 * completed.Length), await Trips.Stock.LeftAsync(client, "flight", Destination, Token));

        Task<SagaHandle[]> StartAsync(string group) => Task.WhenAll(Enumerable.Range(0, 3).Select(number =>
        {
            var request = new TripRequest { Traveller = $"two-{group}-{number}", Destination = Destination, CoolingOff = TimeSpan.Zero };
            return AnsweredAsync(() => client.Sagas.StartAsync(nameof(TripWithCompanionSaga), request.Traveller, request, Token));
        }));

        async Task<IEnumerable<SagaHandle>> ChildrenAsync(SagaHandle[] parents)
        {
            var statuses = await Task.WhenAll(parents.Select(parent => Eventually.GivesAsync(
                () => AnsweredAsync(() => parent.GetStatusAsync(Token)), status => status.Steps.All(step => step.ChildId is not null))));
            return statuses.SelectMany(status => status.Steps).Select(step => client.Sagas.Get(step.ChildId!));
        }
    }
}
