using Cluster.Sagas;
using Cluster.Tests.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Cluster.Tests.Sagas.Builds;

/// <summary>Tests waiting sagas across an upgrade of the application and a rollback.</summary>
public sealed partial class SagaBuildTests : IAsyncDisposable
{
    private static readonly Invoice<int> Initial = new(42, TimeSpan.FromDays(90), "");
    private static readonly Verdict Yes = new(true, "fine");
    private static readonly Dictionary<string, string> Differences = new()
    {
        [nameof(MovedPivot)] = "the step 'a' is no longer the pivot",
        [nameof(RemovedCompensation)] = "the step 'a' has lost its compensation",
        [nameof(RemovedTimedOut)] = "the step 'first' has lost its timedOut function",
        [nameof(ChangedPayload)] = "'department'",
        [nameof(MergedStages)] = "the step 'c' has moved from stage 5 to stage 4",
        [nameof(RenamedStep)] = "b, c and are now a, first (signal), go (signal), b, d",
        [nameof(RemovedClass)] = "No saga 'RemovedClass' is registered",
        ["ChangedState"] = "was Int32 and is String",
    };

    private readonly EmbeddedCluster _cluster = new();
    private IHost? _silo;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ClusterSagas Sagas => _silo!.Services.GetRequiredService<ClusterClient>().Sagas;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [LongestFact]
    public async Task Saga_UnderABuildThatDiffers_PausesAndStoresSignals_UntilTheOldBuildReturns()
    {
        await DeployAsync(isNew: false, AddChangingSagas);
        await Task.WhenAll(Differences.Keys.Select(kind => StartAsync(kind, kind)));
        await StartAsync(nameof(RemovedClass), "mistyped");

        await DeployAsync(isNew: true, AddChangingSagas);
        await Assert.AllAsync(Differences, async difference =>
        {
            var saga = Sagas.Get(difference.Key);
            await Task.WhenAll(Enumerable.Range(0, 10).Select(_ => saga.SignalAsync("first", 1, cancellationToken: Token)));
            Assert.Contains(difference.Value, (await saga.GetStatusAsync(Token)).Problem, StringComparison.Ordinal);
            await Assert.ThrowsAsync<SagaInterventionException>(() => saga.SignalAsync("first", 2, cancellationToken: Token));
            await Assert.ThrowsAsync<SagaInterventionException>(() => saga.CancelAsync("not wanted", cancellationToken: Token));
        });
        await Sagas.Get("mistyped").SignalAsync("first", "one", "ada", Token);
        await Eventually.GivesAsync(
            () => Sagas.FindAsync(new SagaFilter { NeedsAttention = true }, cancellationToken: Token),
            found => found.Total == Differences.Count + 1);

        await DeployAsync(isNew: false, AddChangingSagas);
        var mistyped = await Eventually.GivesAsync(() => Sagas.Get("mistyped").GetStatusAsync(Token), status => status.NeedsAttention);
        Assert.Equal((SagaState.Running, null), (mistyped.State, mistyped.Steps[1].DueAt));
        Assert.Contains("from ada", mistyped.Steps[1].Error, StringComparison.Ordinal);
        await Sagas.Get("mistyped").SignalAsync("first", 1, cancellationToken: Token);
        await Assert.AllAsync(Differences.Keys.Append("mistyped"), async id =>
        {
            var result = await Sagas.Get(id).WaitAsync<Invoice<int>>(Token);
            Assert.Equal((SagaState.Completed, Initial with { Log = "a;1;fine;b;c;" }), (result.State, result.Value));
        });
    }

    [LongestFact]
    public async Task ParentAndChild_OfWhichOneIsPaused_LoseNoMessage()
    {
        await DeployAsync(isNew: false, AddChangingSagas);
        var completing = await StartParentAsync(nameof(ChangedChild), "paused");
        var terminated = await StartParentAsync(nameof(ParentOfPausedChild), "stuck");
        await StartParentAsync(nameof(ParentOfPausedChild), "canceled");

        await DeployAsync(isNew: true, AddChangingSagas);
        await Sagas.Get(completing).SignalAsync("first", 1, cancellationToken: Token);
        await Sagas.Get(completing).SignalAsync("go", Yes, cancellationToken: Token);
        await Sagas.Get(terminated).TerminateAsync("its code is gone", cancellationToken: Token);
        await Sagas.Get("canceled").CancelAsync("not wanted", cancellationToken: Token);
        await ShowsAsync(completing, "ran the child saga 'Unchanged' and now runs 'MovedPivot'");
        await ShowsAsync("stuck", "The child saga was terminated");
        await ShowsAsync("canceled", "cannot be canceled now");

        await DeployAsync(isNew: false, AddChangingSagas);
        Assert.Equal("a;1;fine;b;c;", (await Sagas.Get("paused").WaitAsync<Invoice<int>>(Token)).Value.Log);
        Assert.Equal(SagaState.Compensated, (await Sagas.Get("canceled").WaitAsync(Token)).State);

        async Task<string> StartParentAsync(string kind, string id)
        {
            var saga = await Sagas.StartAsync(kind, id, Initial, Token);
            return (await Eventually.GivesAsync(async () => (await saga.GetStatusAsync(Token)).Steps[0].ChildId, id => id is not null))!;
        }

        Task<SagaStatus> ShowsAsync(string id, string text) => Eventually.GivesAsync(
            () => Sagas.Get(id).GetStatusAsync(Token),
            status => status.NeedsAttention && $"{status.Problem}{status.Steps[0].Error}".Contains(text, StringComparison.Ordinal));
    }

    private static void AddChangingSagas(ISiloBuilder silo, bool isNew)
    {
        silo.AddSaga<MovedPivot>().AddSaga<RemovedCompensation>().AddSaga<RemovedTimedOut>().AddSaga<ChangedPayload>()
            .AddSaga<MergedStages>().AddSaga<RenamedStep>().AddSaga<Unchanged>().AddSaga<ChangedChild>().AddSaga<ParentOfPausedChild>();
        _ = isNew ? silo.AddSaga<ChangedState<string>>() : silo.AddSaga<ChangedState<int>>().AddSaga<RemovedClass>();
    }

    /// <summary>Leaves a saga waiting for its first signal, with its second one stored.</summary>
    private async Task StartAsync(string kind, string id)
    {
        var saga = await Sagas.StartAsync(kind, id, Initial, Token);
        await saga.SignalAsync("go", Yes, cancellationToken: Token);
        await Eventually.GivesAsync(() => saga.GetStatusAsync(Token), status => status.Steps[1].DueAt is not null);
    }

    private async Task DeployAsync(bool isNew, Action<ISiloBuilder, bool> addSagas)
    {
        if (_silo is not null)
            await _cluster.StopAsync(_silo);

        _silo = await _cluster.StartSiloAsync(
            "silo-1",
            silo => addSagas(silo.ConfigureServices(services => services.AddSingleton(new Deployment(isNew))), isNew),
            new() { ["Cluster:Registers:Timeout"] = "00:01:00" });
    }
}
