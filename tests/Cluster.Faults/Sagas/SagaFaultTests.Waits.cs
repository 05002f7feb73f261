using System.Diagnostics;
using Cluster.Sagas;
using Trips;

namespace Cluster.Faults.Sagas;

/// <summary>Delays, signals and termination while silos are killed.</summary>
public sealed partial class SagaFaultTests
{
    private const string Place = "waiting-place";
    private const string OtherPlace = "unlisted-place";
    private const int OfEach = 12;
    private static readonly TimeSpan Months = TimeSpan.FromDays(90);

    [LongestFact]
    public async Task AllSilosKilled_DelaysKeepTheirTime_AndSignalsAndTerminationsHoldAsAcknowledged()
    {
        var cluster = await silos.StandAsync();
        var client = await cluster.ConnectAsync();
        await Eventually.TrueAsync(() => OpenAsync(client, Place), "the shelves are filled");
        var cooling = await StartAsync(client, "cooling", _ => Months, TimeSpan.FromSeconds(8));
        var patient = await StartAsync(client, "patient", _ => Months, TimeSpan.FromSeconds(3));
        var cancelled = await StartAsync(client, "cancelled", _ => Months, Months);
        var terminated = await StartAsync(client, "terminated", _ => Months, Months);
        Assert.DoesNotContain(false, await Task.WhenAll(cooling.Concat(cancelled).Select(ApproveAsync)));
        var dueTimes = await Task.WhenAll(cooling.Concat(cancelled).Select(saga => DueAsync(saga, "cooling-off")));
        await Task.WhenAll(terminated.Concat(patient).Select(saga => DueAsync(saga, "approval")));

        // Signals race against timeouts. The silos are killed once a third of the signals have been answered.
        var racing = await StartAsync(client, "racing", number => TimeSpan.FromMilliseconds(number % 2 * 500 * number), TimeSpan.Zero);
        var races = racing.Select(async (saga, number) =>
        {
            await DueAsync(saga, "approval");
            await Task.Delay(TimeSpan.FromMilliseconds(100 * number), Token);
            return await ApproveAsync(saga);
        }).ToList();
        await Task.WhenAll(races.Take(OfEach / 3));
        var terminating = Task.WhenAll(terminated.Select(TerminateAsync));
        await Eventually.TrueAsync(async () => (await terminated[0].GetStatusAsync(Token)).IsFinal, "the first saga is terminated");
        foreach (var node in cluster.Nodes)
            node.Kill();
        await Task.WhenAll(cluster.Nodes.Select(node => cluster.StartAsync(node.Name)));
        var restarted = Stopwatch.StartNew();

        // Read only the tickets, because calling the sagas would wake them.
        await TicketsAreSentAsync(client, cooling);
        output.WriteLine($"The delays had ended {restarted.Elapsed.TotalSeconds:0.0} s after the silos were ready again.");
        var isAccepted = await Task.WhenAll(races);
        await terminating;
        Assert.Equal(dueTimes, await Task.WhenAll(cooling.Concat(cancelled).Select(saga => DueAsync(saga, "cooling-off"))));

        // The shards record these sagas as asleep. The test then wakes the sagas and kills their silo.
        await silos.StandAsync();
        await Task.WhenAll(Enumerable.Range(0, SagaShards.Count).Select(n => client.Grains.GetGrain<ISagaShardGrain>(n).CheckAsync(Token)));
        await Task.WhenAll(cancelled.Select(saga => saga.CancelAsync("not wanted", cancellationToken: Token)));
        Assert.DoesNotContain(false, await Task.WhenAll(patient.Select(ApproveAsync)));
        cluster.Node((await patient[0].GetStatusAsync(Token)).Silo ?? "silo-1").Kill();
        await TicketsAreSentAsync(client, patient);

        foreach (var end in await EndsAsync(cooling.Concat(patient)))
            Assert.True(end.State == SagaState.Completed && end.Steps[2].EndedAt >= end.Steps[2].DueAt, $"{end} {end.Steps[2]}");
        Assert.All(await EndsAsync(cancelled), end => Assert.Equal(SagaState.Compensated, end.State));
        Assert.All(await EndsAsync(terminated), end => Assert.Equal("Terminated by ada: test. Steps that stay done: flight.", end.Failure));
        Assert.Equal(
            isAccepted.Select(accepted => (accepted ? SagaState.Completed : SagaState.Compensated, !accepted)),
            (await EndsAsync(racing)).Select(end => (end.State, end.Steps[1].HasTimedOut)));
        var winners = racing.Where((_, number) => isAccepted[number]).ToList();
        output.WriteLine($"{winners.Count} of {OfEach} signals won against their time-outs.");
        await TicketsAreSentAsync(client, winners);
        Assert.Equal((2 * OfEach) + winners.Count, (await TicketsAsync(client, Place)).Count());
        Assert.Equal(Stock - (3 * OfEach) - winners.Count, await Trips.Stock.LeftAsync(client, "flight", Place, Token));
    }

    [LongestTheory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task SilosKilled_BeforeTheyListTheirSagas_TheIndexStillGetsThem(int killed)
    {
        var cluster = await silos.StandAsync();
        var client = await cluster.ConnectAsync();
        await Eventually.TrueAsync(() => OpenAsync(client, OtherPlace), "the shelves are filled");
        await EndsAsync(await StartAsync(client, "warm-up", _ => TimeSpan.Zero, Months, OtherPlace));
        var group = $"unlisted{killed}";
        await EndsAsync(await StartAsync(client, $"{group}-ended", _ => TimeSpan.Zero, Months, OtherPlace));
        await StartAsync(client, $"{group}-waiting", _ => Months, Months, OtherPlace);

        var victims = cluster.Nodes.Take(killed).ToList();
        victims.ForEach(node => node.Kill());
        await Task.WhenAll(victims.Select(node => cluster.StartAsync(node.Name)));

        // A search calls only the sagas that the index has.
        var found = await Eventually.GivesAsync(
            () => AnsweredAsync(() => client.Sagas.FindAsync(new SagaFilter { Text = group }, cancellationToken: Token)),
            list => list.Total == 2 * OfEach);
        Assert.Equal(OfEach, found.Sagas.Count(saga => saga.State == SagaState.Compensated));
        await client.Sagas.TerminateAsync(new SagaFilter { Text = group }, "test", cancellationToken: Token);
    }

    private static Task<SagaHandle[]> StartAsync(
        ClusterClient client, string group, Func<int, TimeSpan> timeout, TimeSpan coolingOff, string place = Place) =>
        Task.WhenAll(Enumerable.Range(0, OfEach).Select(number =>
        {
            var id = $"{group}-{number}";
            var request = new TripRequest { Traveller = id, Destination = place, DecideWithin = timeout(number), CoolingOff = coolingOff };
            return client.Sagas.StartAsync(nameof(TripWithApprovalSaga), id, request, Token);
        }));

    private static Task<DateTimeOffset?> DueAsync(SagaHandle saga, string step) => Eventually.GivesAsync(
        () => AnsweredAsync(async () => (await saga.GetStatusAsync(Token)).Steps.Single(one => one.Name == step).DueAt),
        due => due is not null);

    /// <summary>Returns whether the saga accepted the signal.</summary>
    private static Task<bool> ApproveAsync(SagaHandle saga) =>
        IsAcceptedAsync(() => saga.SignalAsync("approval", new Approval(true, "Grace"), cancellationToken: Token));

    private static Task<bool> TerminateAsync(SagaHandle saga) => IsAcceptedAsync(() => saga.TerminateAsync("test", "ada", Token));

    private static Task<bool> IsAcceptedAsync(Func<Task> call) => AnsweredAsync(async () =>
    {
        try
        {
            await call();
            return true;
        }
        catch (SagaInterventionException)
        {
            return false;
        }
    });

    private static Task<SagaStatus[]> EndsAsync(IEnumerable<SagaHandle> sagas) => Task.WhenAll(
        sagas.Select(saga => Eventually.GivesAsync(() => AnsweredAsync(() => saga.GetStatusAsync(Token)), status => status.IsFinal)));

    private static Task TicketsAreSentAsync(ClusterClient client, IEnumerable<SagaHandle> sagas) => Eventually.TrueAsync(
        async () => !sagas.Select(saga => saga.Id).Except(await AnsweredAsync(() => TicketsAsync(client, Place))).Any(),
        "the tickets are sent");

    private static async Task<T> AnsweredAsync<T>(Func<Task<T>> call)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(3));
        T answer = default!;
        await RepeatAsync(async () => answer = await call(), limit.Token);
        return answer;
    }
}
