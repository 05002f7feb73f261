using Cluster.Sagas;

namespace Cluster.Tests.Sagas;

/// <summary>A saga with every kind of wait, before and after its pivot.</summary>
public sealed class WaitingSaga : Saga<Waits>
{
    public override string Name => "waiting";

    protected override void Define(SagaBuilder<Waits> saga) => saga
        .Step("one", (step, token) => PlayAsync(step, "one", token), (step, token) => PlayAsync(step, "undo one", token))
        .Delay("nap", waits => waits.Nap)
        .Parallel(stage => stage
            .WaitForSignal<Verdict>("verdict", waits => waits.VerdictWithin, Judge)
            .WaitForSignal("go", Timeout.InfiniteTimeSpan))
        .Pivot("pivot", (step, token) => PlayAsync(step, "pivot", token))
        .DelayUntil("later", waits => waits.Later ?? throw new InvalidOperationException("No date."))
        .WaitForSignal<int>(
            "stars", waits => waits.StarsWithin, (waits, stars) => waits with { Stars = stars }, waits => waits with { Stars = -1 });

    private static Task PlayAsync(SagaStep<Waits> step, string act, CancellationToken token) =>
        Script.Of(step.SagaId).PlayAsync(act, token);

    private static Waits Judge(Waits waits, Verdict verdict) =>
        verdict.Agrees ? waits with { Notes = [.. waits.Notes, verdict.Note] } : throw new SagaStepRefusedException(verdict.Note);
}

public record Verdict(bool Agrees, string Note);

[GenerateSerializer, Alias("Cluster.Tests.Waits")]
public sealed record Waits
{
    [Id(0)]
    public TimeSpan Nap { get; init; }

    [Id(1)]
    public TimeSpan VerdictWithin { get; init; } = TimeSpan.FromDays(90);

    [Id(2)]
    public DateTimeOffset? Later { get; init; } = DateTimeOffset.UnixEpoch;

    [Id(3)]
    public TimeSpan StarsWithin { get; init; }

    [Id(4)]
    public IReadOnlyList<string> Notes { get; init; } = [];

    [Id(5)]
    public int Stars { get; init; }
}
