using System.Text.Json;
using Cluster.Sagas;

namespace Cluster.Tests.Sagas;

/// <summary>Tests a saga's step history on three silos.</summary>
[Collection(nameof(SharedSagas))]
public sealed class SagaHistoryTests(SagaCluster cluster)
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongFact]
    public async Task History_OfACompletedSaga_HasInputOutputAttemptsAndTimesOfEachStep()
    {
        var (id, script) = New();
        script.On("one", number => _ = number < 3 ? throw new InvalidOperationException($"not yet, {number}") : 0);
        var saga = await cluster.Sagas.StartAsync("scripted", id, new Play { Script = id, Filler = "Grüße, <b>世界</b>" }, Token);
        await saga.WaitAsync(Token);

        var history = await saga.GetHistoryAsync(Token);

        Assert.Equal(
            ["one", "three", "two", "pivot", "last"],
            [history[0].Step, .. history.Skip(1).Take(2).Select(run => run.Step).Order(), .. history.Skip(3).Select(run => run.Step)]);
        Assert.All(history, run => Assert.Equal((SagaOperation.Run, SagaStepState.Done, null), (run.Operation, run.State, run.Error)));
        Assert.All(history, run => Assert.True(run.StartedAt <= run.EndedAt));
        var one = history[0];
        Assert.Equal((3, 3), (one.Attempts, one.LastAttempts.Count));
        Assert.Equal(
            ["InvalidOperationException: not yet, 1", "InvalidOperationException: not yet, 2", null],
            one.LastAttempts.Select(attempt => attempt.Error));
        Assert.Equal($$"""{"script":"{{id}}","notes":[],"filler":"Grüße, <b>世界</b>"}""", one.Input);
        Assert.Equal("""{"notes":["one"]}""", one.Output);
        Assert.All(history.Skip(1).Take(2), run => Assert.Equal("one", Notes(run.Input!)[0]));
        Assert.Equal("pivot", Notes(history[3].Output!)[^1]);
        Assert.Equal(4, Notes(history[4].Input!).Count);
        Assert.Equal(3, (await saga.GetStatusAsync(Token)).Steps[0].Attempts);
    }

    [LongFact]
    public async Task History_OfACompensatedSaga_HasTheRefusalAndTheCompensations()
    {
        var (id, script) = New();
        script.On("pivot", _ => throw new SagaStepRefusedException("No money."));
        var saga = await cluster.Sagas.StartAsync("scripted", id, new Play { Script = id }, Token);
        await saga.WaitAsync(Token);

        var history = await saga.GetHistoryAsync(Token);

        var refused = Assert.Single(history, run => run.Step == "pivot");
        Assert.Equal((SagaStepState.Refused, "No money.", null, 1), (refused.State, refused.Error, refused.Output, refused.Attempts));
        Assert.Equal(3, Notes(refused.Input!).Count);
        Assert.Equal(2, history.Count(run => run.Step == "two"));
        var undone = history[^1];
        Assert.Equal(
            ("one", SagaOperation.Compensate, SagaStepState.Compensated, "{}"),
            (undone.Step, undone.Operation, undone.State, undone.Output));
        Assert.Equal(SagaStepState.Done, history[0].State);
    }

    [LongFact]
    public async Task History_OfARunningSaga_HasTheAttemptThatFailedAndTheOneUnderWay()
    {
        var (id, script) = New();
        var gate = new TaskCompletionSource();
        script.On("one", (number, token) => number == 1 ? throw new InvalidOperationException("lost") : gate.Task.WaitAsync(token));
        var saga = await cluster.Sagas.StartAsync("scripted", id, new Play { Script = id }, Token);
        await Eventually.TrueAsync(() => script.Count("one") == 2, "the second attempt is under way");

        var run = Assert.Single(await saga.GetHistoryAsync(Token));
        gate.SetResult();

        Assert.Equal(
            (SagaStepState.Running, null, 2, "InvalidOperationException: lost"), (run.State, run.EndedAt, run.Attempts, run.Error));
        Assert.Equal([false, true], run.LastAttempts.Select(attempt => attempt.EndedAt is null));
        await Assert.ThrowsAsync<SagaNotFoundException>(() => cluster.Sagas.Get("nobody").GetHistoryAsync(Token));
    }

    private static List<string?> Notes(string json) =>
        [.. JsonElement.Parse(json).GetProperty("notes").EnumerateArray().Select(note => note.GetString())];

    private static (string Id, Script Script) New()
    {
        var id = $"test-{Guid.NewGuid():N}"[..16];
        return (id, Script.Of(id));
    }
}
