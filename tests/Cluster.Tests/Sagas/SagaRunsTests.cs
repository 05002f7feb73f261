using Cluster.Registers;
using Cluster.Registers.Typing;
using Cluster.Sagas;
using Cluster.Silo.Sagas.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;

namespace Cluster.Tests.Sagas;

/// <summary>A saga's run history never makes its record too large.</summary>
public sealed class SagaRunsTests
{
    private static readonly DateTimeOffset Now = new(2026, 1, 31, 12, 0, 0, TimeSpan.Zero);

    private static readonly Serializer Serializer = new ServiceCollection().AddSerializer().BuildServiceProvider()
        .GetRequiredService<Serializer>();

    [Theory]
    [InlineData(100, "a state", 10)]
    [InlineData(30_000, "a longer text of a state", 200)]
    [InlineData(32_000, "世界", 400)]
    [InlineData(32_000, "", 500)]
    public void Record_WithEverythingThatASagaCanHave_FitsIntoARegister(int dataBytes, string text, int errorLength)
    {
        var record = Full(dataBytes, errorLength);
        for (var step = 0; step < record.Steps.Count; step++)
        {
            record = End(record, step, SagaStepState.Done, string.Concat(Enumerable.Repeat(text, 100)), new string('e', errorLength))
                .Fitted();
            record = record.With(step, old => old with { State = SagaStepState.Compensating });
            record = End(record, step, SagaStepState.Compensated, text, new string('e', errorLength)).Fitted();
            Assert.InRange(TypedValue.LengthOf(TypedValue.Write(Serializer, record)), 1, ClusterRegisters.MaxValueBytes);
        }

        Assert.Equal(2 * SagaBuilder<Play>.MostSteps, record.LastRun());
    }

    [Fact]
    public void Record_WithTheLongestTextsAndSignals_CanStillBeTerminated()
    {
        var (who, why) = (new string('世', 100), new string('界', 500));
        var full = Full(32 << 10, 0);
        var record = full with
        {
            Steps =
            [
                .. full.Steps.Select((step, index) => step with
                {
                    Name = step.Name.PadRight(64, 'x'),
                    Error = new string('世', 500),
                    Kind = index == 0 ? SagaStepKind.Signal : SagaStepKind.Action,
                    Signal = index == 0 ? new SagaSignal("signal", new string('1', SagaPayload.MaxBytes - 10), "ada", Now) : null,
                }),
            ],
            Failure = why,
            Interventions = [.. full.Interventions.Select(done => done with { By = who, Reason = why })],
        };
        var driver = new SagaDriver(Guid.NewGuid(), SagaPlan.Missing, record, isNew: false);

        Assert.Null(driver.Terminate(who, why, Now));

        var saved = Assert.IsType<SagaEffect.Save>(Assert.Single(driver.Advance(Now))).Record;
        Assert.InRange(TypedValue.Write(Serializer, saved).Length, 1, ClusterRegisters.MaxValueBytes);
        Assert.Equal(("terminate", why), (saved.Interventions[^1].Action, saved.Interventions[^1].Reason));
    }

    [Fact]
    public void Record_WhoseStepsHaveAllEnded_FitsIntoARegister() => Assert.All(Enumerable.Range(100, 150), length =>
    {
        var record = Full(32 << 10, 0) with { Interventions = [], Parent = new SagaParent("parent", "cba987654321", 0) };
        for (var step = 0; step < record.Steps.Count; step++)
        {
            record = record.End(
                step, old => old with { State = SagaStepState.Compensated, CanCompensate = true, Error = new string('世', length) }, Now);
        }

        Assert.InRange(TypedValue.LengthOf(TypedValue.Write(Serializer, record.Fitted())), 1, ClusterRegisters.MaxValueBytes);
    });

    [Fact]
    public void Runs_ThatFit_AreLeftAlone_AndOfMoreTheLongestTextGoesFirst()
    {
        var record = End(End(Full(100, 10), 0, SagaStepState.Done, "short", null), 1, SagaStepState.Done, "short", null);
        Assert.Same(record, record.Fitted());

        record = End(record, 2, SagaStepState.Done, new string('x', SagaRuns.MaxBytes), null).Fitted();

        Assert.Equal([false, false, true], record.Runs.Select(run => run.HasLostChange));
        var history = HistoryView.Of(record, """{"text":"last"}""", _ => SagaOperation.Run, _ => null);
        Assert.All(history, run => Assert.Null(run.Output));
        Assert.All(history, run => Assert.Null(run.Input));
    }

    [Fact]
    public void History_OfARecordWithoutRuns_AsTheFirstReleaseWroteIt_HasItsStates()
    {
        var record = Full(100, 10) with
        {
            Steps =
            [
                new StepRecord { Name = "flight", State = SagaStepState.Compensated, StartedAt = Now, EndedAt = Now.AddSeconds(1) },
                new StepRecord
                {
                    Name = "hotel",
                    State = SagaStepState.Refused,
                    StartedAt = Now.AddSeconds(-1),
                    EndedAt = Now,
                    Error = "Full.",
                },
                new StepRecord { Name = "payment" },
            ],
        };

        var history = HistoryView.Of(record, "{}", _ => SagaOperation.Run, _ => null);

        Assert.Equal(
            [("hotel", SagaOperation.Run, "Full."), ("flight", SagaOperation.Compensate, null)],
            history.Select(run => (run.Step, run.Operation, run.Error)));
        Assert.All(history, run => Assert.Equal((0, null, null), (run.Attempts, run.Input, run.Output)));
    }

    private static SagaRecord End(SagaRecord record, int step, SagaStepState state, string changed, string? error) => record.End(
        step,
        old => old with { State = state },
        Now,
        new StepTrace(3, [.. Enumerable.Range(1, 3).Select(number => new SagaAttempt(number, Now, Now, error))], record.LastRun()),
        new StateDelta($$"""{"text":"{{changed}}"}""", []));

    /// <summary>Creates a record of maximum size, not counting its runs.</summary>
    private static SagaRecord Full(int dataBytes, int errorLength) => new()
    {
        Kind = new string('k', 64),
        Version = 1,
        Incarnation = "123456789abc",
        Steps =
        [
            .. Enumerable.Range(0, SagaBuilder<Play>.MostSteps).Select(number => new StepRecord
            {
                Name = $"step-{number}",
                Stage = number,
                State = SagaStepState.Running,
                StartedAt = Now,
                Error = new string('e', errorLength),
            }),
        ],
        Data = new byte[dataBytes],
        StartedAt = Now,
        Interventions = [.. Enumerable.Range(0, 20).Select(_ => new SagaIntervention(Now, "retry", "step-1", "ada", new string('r', 20)))],
    };
}
