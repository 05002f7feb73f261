using System.Text.Json.Serialization;
using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Sagas;
using Cluster.Silo.Sagas.Protocol;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Sagas;

/// <summary>Delays, signals and termination.</summary>
public sealed partial class SagaTests
{
    private static readonly TimeSpan Months = TimeSpan.FromDays(200);
    private static readonly Verdict Yes = new(true, "fine");

    [Fact]
    public async Task Signals_BeforeTheirWaitAndRepeated_CountOnce()
    {
        var saga = await StartWaitingAsync(new Waits { Nap = Months });
        await AtAsync(saga, "nap");
        await Task.WhenAll(Enumerable.Range(0, 5).Select(_ => saga.SignalAsync("verdict", Yes, "ada", Token)));
        await saga.SignalAsync("stars", 5, cancellationToken: Token);
        await Refuses<SagaInterventionException>("payload, from ada", saga.SignalAsync("verdict", new Verdict(true, ""), null, Token));
        await Refuses<SagaInterventionException>("nothing to retry", saga.RetryAsync("now", cancellationToken: Token));
        await saga.SkipAsync("nap", "no need to wait", cancellationToken: Token);
        Assert.Null((await AtAsync(saga, "go")).DueAt);
        await saga.SignalAsync("go", cancellationToken: Token);

        var result = await saga.WaitAsync<Waits>(Token);

        // The stars signal arrived early, so it beats even a timeout of zero.
        Assert.Equal((SagaState.Completed, "fine", 5), (result.State, Assert.Single(result.Value.Notes), result.Value.Stars));
        await saga.SignalFromJsonAsync("verdict", """{ "note": "fine", "agrees": true }""", cancellationToken: Token);
        var signal = (await saga.GetStatusAsync(Token)).Steps.Single(step => step.Name == "verdict").Signal!;
        Assert.Equal(("ada", """{"agrees":true,"note":"fine"}"""), (signal.By, signal.Payload));
    }

    [Fact]
    public async Task Waits_ThatAreDue_EndOnTheirOwn_AndATimeOutWithAFunctionGoesOn()
    {
        var nap = TimeSpan.FromMilliseconds(200);
        var saga = await StartWaitingAsync(new Waits { Nap = nap, StarsWithin = nap });
        await Task.WhenAll(saga.SignalAsync("verdict", Yes, cancellationToken: Token), saga.SignalAsync("go", cancellationToken: Token));

        var result = await saga.WaitAsync<Waits>(Token);

        Assert.Equal((SagaState.Completed, -1), (result.State, result.Value.Stars));
        var delay = (await saga.GetStatusAsync(Token)).Steps.Single(step => step.Name == "nap");
        Assert.Equal((SagaStepKind.Delay, delay.StartedAt + nap), (delay.Kind, delay.DueAt));
        Assert.True(delay.EndedAt >= delay.DueAt);
        await Refuses<SagaInterventionException>("timed out", saga.SignalAsync("stars", 5, cancellationToken: Token));
    }

    [Fact]
    public async Task Saga_WhoseSignalTimesOutOrSaysNo_OrThatIsCancelledInItsSleep_Compensates()
    {
        var late = await StartWaitingAsync(new Waits { VerdictWithin = TimeSpan.FromMilliseconds(50) });
        var refused = await StartWaitingAsync(new Waits());
        var cancelled = await StartWaitingAsync(new Waits { Nap = Months });
        var overdue = await StartWaitingAsync(new Waits { VerdictWithin = TimeSpan.MinValue });
        await refused.SignalAsync("verdict", new Verdict(false, "Too dear."), cancellationToken: Token);
        await AtAsync(cancelled, "nap");
        await cancelled.CancelAsync("not wanted", "ada", Token);

        foreach (var (saga, failure) in new[]
        {
            (late, "verdict: Timed out"), (refused, "verdict: Too dear."),
            (cancelled, "Canceled by ada"), (overdue, "verdict: Timed out"),
        })
        {
            var end = await saga.WaitAsync(Token);
            Assert.Equal((SagaState.Compensated, 1), (end.State, Script.Of(saga.Id).Count("undo one")));
            Assert.StartsWith(failure, end.Failure, StringComparison.Ordinal);
            await Refuses<SagaInterventionException>("has ended: it is compensated", saga.SignalAsync("go", cancellationToken: Token));
        }
    }

    [Fact]
    public async Task ComputedWait_ThatIsOver_DoesNotWait_AndBeyond100Years_HasNoDueTime()
    {
        var saga = await StartWaitingAsync(new Waits { Nap = TimeSpan.FromSeconds(-5), VerdictWithin = TimeSpan.MaxValue });

        var status = await Eventually.GivesAsync(() => saga.GetStatusAsync(Token), status => status.Steps[1].EndedAt is not null);

        Assert.Equal((SagaStepState.Done, status.Steps[1].StartedAt), (status.Steps[1].State, status.Steps[1].EndedAt));
        Assert.Equal((SagaStepState.Running, null), (status.Steps[2].State, status.Steps[2].DueAt));
    }

    [Fact]
    public async Task Signal_WithADerivedValue_IsNotTakenForItsBase()
    {
        var saga = await StartWaitingAsync(new Waits());

        await Refuses<ArgumentException>("derived from Verdict", saga.SignalAsync("verdict", new Veto(), cancellationToken: Token));
        var nested = Assert.Throws<ArgumentException>(() => SagaPayload.Write(new List<Verdict> { new Veto() }));

        Assert.Contains("Veto would become its base type Verdict", nested.Message, StringComparison.Ordinal);
        Assert.IsType<Card>(SagaPayload.Read<Payment>(SagaPayload.Write(new Card())));
        Assert.IsType<Card>(Assert.Single(SagaPayload.Read<Payment[]>(SagaPayload.Write(new Payment[] { new Card() }))));
    }

    [Fact]
    public async Task Delay_AfterThePivot_WhoseTimeCannotBeComputed_NeedsAttentionUntilItIsSkipped()
    {
        var saga = await StartWaitingAsync(new Waits { Later = null });
        await Task.WhenAll(saga.SignalAsync("verdict", Yes, cancellationToken: Token), saga.SignalAsync("go", cancellationToken: Token));

        Assert.Contains("No date.", (await AtAsync(saga, "later")).Error, StringComparison.Ordinal);
        Assert.True((await saga.GetStatusAsync(Token)).NeedsAttention);
        await saga.SkipAsync("later", "no date", cancellationToken: Token);
        Assert.Equal(SagaState.Completed, (await saga.WaitAsync(Token)).State);
    }

    [Fact]
    public async Task Signal_ThatDoesNotFit_IsRefusedAndChangesNothing()
    {
        var saga = await StartWaitingAsync(new Waits());
        foreach (var (name, payload, error) in new[]
        {
            ("nap", "null", "It takes 'verdict', 'go', 'stars'."),
            ("no name", "null", "1 to 64 letters"),
            ("verdict", "null", "The payload is missing."),
            ("verdict", "{}", """An example: {"agrees":false,"note":""}"""),
            ("verdict", """{"agrees":"yes","note":""}""", "$.agrees"),
            ("verdict", """{"agrees":true,"note":null}""", "null"),
            ("verdict", """{"agrees":true,"note":"","more":1}""", "'more'"),
            ("verdict", """{"agrees":true,"agrees":false,"note":""}""", "not JSON"),
            ("verdict", """{"agrees":true,"note":"\ud800"}""", "not JSON"),
            ("verdict", "{", "not JSON"),
            ("verdict", $$"""{"agrees":true,"note":"{{new string('x', 9000)}}"}""", "8,192"),
            ("go", "1", "It takes no payload."),
            ("stars", "1.5", "does not fit"),
        })
        {
            var refusal = await Assert.ThrowsAsync<ArgumentException>(() => saga.SignalFromJsonAsync(name, payload, null, Token));
            Assert.Contains(error, refusal.Message, StringComparison.Ordinal);
        }

        Assert.All((await saga.GetStatusAsync(Token)).Steps, step => Assert.Null(step.Signal));
        await Refuses<SagaNotFoundException>("has no saga", Sagas.Get("nobody").SignalAsync("go", cancellationToken: Token));
        await saga.SignalAsync("verdict", Yes with { Note = new string('x', 8100) }, "ada", Token);
        await Refuses<SagaInterventionException>("8,192 bytes together", saga.SignalAsync("go", null, new string('x', 100), Token));
    }

    [Fact]
    public async Task Terminate_EndsWithoutCompensation_AndNoClientTakesThatForAResult()
    {
        var (id, script) = New();
        var hangs = new TaskCompletionSource();
        script.On("two", (_, _) => hangs.Task);
        var saga = await Sagas.StartAsync("scripted", id, new Play { Script = id }, Token);
        await Eventually.GivesAsync(() => saga.GetStatusAsync(Token), status => status.Steps[2].State == SagaStepState.Done);
        var waiting = saga.WaitAsync<Play>(Token);

        await saga.TerminateAsync("it hangs", "ada", Token);

        const string Said = "Terminated by ada: it hangs. Steps that stay done: one, three. Steps that may be in effect: two.";
        await Refuses<SagaTerminatedException>(Said, waiting);
        hangs.SetResult();
        var end = await saga.WatchAsync(Token).LastAsync(Token);
        Assert.Equal((SagaState.Terminated, Said, "terminate"), (end.State, end.Failure, Assert.Single(end.Interventions).Action));
        Assert.Equal("Terminated by ada: it hangs.", (await saga.GetHistoryAsync(Token)).Single(run => run.Step == "two").Error);
        await Refuses<SagaInterventionException>("it is terminated", saga.TerminateAsync("again", cancellationToken: Token));
        var filter = new SagaFilter { Text = id, State = SagaState.Terminated };
        await Eventually.TrueAsync(async () => (await Sagas.FindAsync(filter, cancellationToken: Token)).Total == 1, "it is listed");
        Assert.DoesNotContain(script.Events, act => act is "pivot" or "undo one");
    }

    [Fact]
    public async Task Terminate_AfterAStepWasSkipped_SaysThatItMayBeInEffect()
    {
        var (id, script) = New();
        script.On("one", (_, token) => Task.Delay(Timeout.Infinite, token)).On("pivot", (_, token) => Task.Delay(Timeout.Infinite, token));
        var saga = await Sagas.StartAsync("scripted", id, new Play { Script = id }, Token);
        await saga.SkipAsync("one", "done by hand", cancellationToken: Token);
        await AtAsync(saga, "pivot");

        await saga.TerminateAsync("it hangs", cancellationToken: Token);

        Assert.EndsWith("may be in effect: one, pivot.", (await saga.GetStatusAsync(Token)).Failure, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Terminate_OfACompletedSagaWithAnUndeliverableMessage_DropsOnlyTheMessage()
    {
        var (id, script) = New();
        script.On("letter last/run/letter", _ => throw new InvalidOperationException("no such address"));
        var saga = await Sagas.StartAsync("scripted", id, new Play { Script = id }, Token);
        await Eventually.GivesAsync(() => saga.GetStatusAsync(Token), status => status is { IsFinal: true, NeedsAttention: true });

        await saga.TerminateAsync("undeliverable", cancellationToken: Token);

        var end = await saga.WaitAsync(Token);
        Assert.Equal((SagaState.Completed, 0, false), (end.State, end.PendingMessages, end.NeedsAttention));
        Assert.EndsWith("confirmed them: 1.", Assert.Single(end.Interventions).Reason, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Saga_ThatSleeps_IsDeactivated_AndComesBackWithoutAWrite()
    {
        var saga = await StartWaitingAsync(new Waits { Nap = Months });
        var due = (await AtAsync(saga, "nap")).DueAt;
        var stored = await StoredAsync(saga);
        var management = cluster.Client.Grains.GetGrain<IManagementGrain>(0);

        await Eventually.GivesAsync(() => management.GetGrainActivationCount((GrainReference)Grain(saga)), count => count == 0);

        Assert.InRange((await Grain(saga).ResumeAsync(Token))!.Value, due!.Value.AddHours(-1), due.Value.AddMinutes(-1));
        Assert.Equal((due, stored.Version), ((await AtAsync(saga, "nap")).DueAt, (await StoredAsync(saga)).Version));
        await saga.CancelAsync("not wanted", cancellationToken: Token);
        Assert.Equal(SagaState.Compensated, (await saga.WaitAsync(Token)).State);
    }

    [Fact]
    public async Task Saga_ThatASecondActivationWoke_IsNoticedByTheSleepingOne()
    {
        var saga = await StartWaitingAsync(new Waits { Nap = Months });
        await AtAsync(saga, "nap");
        var skipped = (await StoredAsync(saga)).Value!.With(1, step => step with { State = SagaStepState.Skipped });
        await Record(saga).WriteAsync(skipped with { Stamp = new WriteStamp(Guid.NewGuid(), 1) }, cancellationToken: Token);

        await Grain(saga).ResumeAsync(Token);

        await AtAsync(saga, "verdict");
    }

    [Fact]
    public async Task Start_RepeatedAfterACrashBeforeTheIndexListedASleepingSaga_ListsItFirst()
    {
        var saga = await StoreUnlistedSleeperAsync();

        await Sagas.StartAsync("waiting", saga.Id, new Waits(), Token);

        Assert.True(await IsListedAsync(saga));
    }

    [Fact]
    public async Task Status_OfASleepingSagaThatACrashLeftUnlisted_ListsIt()
    {
        var saga = await StoreUnlistedSleeperAsync();

        await AtAsync(saga, "nap");

        await Eventually.TrueAsync(() => IsListedAsync(saga), "its shard knows the saga, and so will wake it");
    }

    /// <summary>Stores a saga that begins with a wait, as if its silo had crashed right after the first write.</summary>
    private async Task<SagaHandle> StoreUnlistedSleeperAsync()
    {
        var (model, saga) = (await StartWaitingAsync(new Waits { Nap = Months }), Sagas.Get(New().Id));
        await AtAsync(model, "nap");
        await Record(saga).WriteAsync((await StoredAsync(model)).Value!, cancellationToken: Token);
        return saga;
    }

    private async Task<bool> IsListedAsync(SagaHandle saga) =>
        (await Sagas.FindAsync(new SagaFilter { Text = saga.Id, State = SagaState.Running }, cancellationToken: Token)).Total == 1;

    private static async Task Refuses<TException>(string text, Task call)
        where TException : Exception =>
        Assert.Contains(text, (await Assert.ThrowsAsync<TException>(() => call)).Message, StringComparison.Ordinal);

    /// <summary>Waits until a step runs.</summary>
    private static Task<SagaStepStatus> AtAsync(SagaHandle saga, string name) => Eventually.GivesAsync(
        async () => (await saga.GetStatusAsync(Token)).Steps.Single(step => step.Name == name),
        step => step.State == SagaStepState.Running);

    private Task<SagaHandle> StartWaitingAsync(Waits waits) => Sagas.StartAsync("waiting", New().Id, waits, Token);

    [Fact]
    public async Task Action_ThatNamesAnEarlierState_IsRefused()
    {
        var (id, script) = New();
        script.On("pivot", _ => throw new SagaStepRefusedException("No money."))
            .On("undo two", _ => throw new InvalidOperationException("hotel closed"));
        var saga = await Sagas.StartAsync("scripted", id, new Play { Script = id }, Token);
        var seen = await Eventually.GivesAsync(() => saga.GetStatusAsync(Token), status => status.NeedsAttention);
        var asSeen = saga.IfMatch(seen.ETag);

        await asSeen.RetryAsync("first", cancellationToken: Token);

        await Assert.ThrowsAsync<StateChangedException>(() => asSeen.SkipAsync("two", "second", cancellationToken: Token));
        await Assert.ThrowsAsync<StateChangedException>(() => asSeen.TerminateAsync("third", cancellationToken: Token));
        await saga.IfMatch((await saga.GetStatusAsync(Token)).ETag).SkipAsync("two", "fourth", cancellationToken: Token);
        Assert.Equal(["first", "fourth"], (await saga.WaitAsync(Token)).Interventions.Select(done => done.Reason));
        await Assert.ThrowsAsync<StateChangedException>(() => asSeen.PurgeAsync(Token));
    }

    private ISagaGrain Grain(SagaHandle saga) => cluster.Client.Grains.GetGrain<ISagaGrain>(saga.Id);

    private Register<SagaRecord> Record(SagaHandle saga) =>
        cluster.Silos[0].Services.GetRequiredService<ClusterRegisters>().GetReserved<SagaRecord>(ReservedNames.Sagas + saga.Id);

    private async Task<RegisterValue<SagaRecord>> StoredAsync(SagaHandle saga) => await Record(saga).ReadAsync(cancellationToken: Token);

    private sealed record Veto() : Verdict(true, "");

    [JsonDerivedType(typeof(Card), "card")]
    private record Payment;

    private sealed record Card : Payment;
}
