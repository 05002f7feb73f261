using Cluster.Registers;
using Cluster.Sagas;

namespace Cluster.Tests.Sagas;

/// <summary>Takes a seat in the register that its script names, and then waits for the signal "go".</summary>
public sealed class SeatSaga : Saga<Play>
{
    public override string Name => "seat";

    public static Register<Guarded<Seats>> Register(ClusterClient cluster, string script) =>
        cluster.Registers.Get<Guarded<Seats>>($"tests/{script}/seats");

    protected override void Define(SagaBuilder<Play> saga) => saga
        .Step("seat", TakeAsync, (step, token) => AddAsync(step, -1, token), ScriptedSaga.Quick)
        .WaitForSignal("go", Timeout.InfiniteTimeSpan);

    private static async Task TakeAsync(SagaStep<Play> step, CancellationToken cancellationToken)
    {
        await AddAsync(step, 1, cancellationToken);
        if (step.State.Notes.Contains("twice"))
            await AddAsync(step, 1, cancellationToken);
    }

    internal static Task<LedgerVerdict> AddAsync(SagaStep<Play> step, int count, CancellationToken cancellationToken) => step.ApplyAsync(
        Register(step.Cluster, step.State.Script), seats => new((seats?.Taken ?? 0) + count, seats?.Filler), cancellationToken);
}

/// <summary>The first attempt outlives its timeout, and takes a seat when the script lets it.</summary>
public sealed class LateSeatSaga : Saga<Play>
{
    public override string Name => "late-seat";

    protected override void Define(SagaBuilder<Play> saga) => saga.Step("seat", TakeAsync, configure: options =>
    {
        ScriptedSaga.Quick(options);
        (options.Timeout, options.Attempts) = (TimeSpan.FromSeconds(1), 100);
    });

    private static async Task TakeAsync(SagaStep<Play> step, CancellationToken cancellationToken)
    {
        var script = Script.Of(step.State.Script);
        await script.PlayAsync($"attempt {step.Attempt}", CancellationToken.None);
        var failure = await Record.ExceptionAsync(() => SeatSaga.AddAsync(step, 1, CancellationToken.None));
        await script.PlayAsync($"attempt {step.Attempt}: {failure?.GetType().Name ?? "applied"}", CancellationToken.None);
    }
}

/// <summary>Adds its ID to a guest list in place, and only then finds out whether there is room.</summary>
public sealed class GuestSaga : Saga<Play>
{
    public const int MaxGuests = 50;

    public override string Name => "guest";

    public static Register<Guarded<List<string>>> Register(ClusterClient cluster, string script) =>
        cluster.Registers.Get<Guarded<List<string>>>($"tests/{script}/guests");

    protected override void Define(SagaBuilder<Play> saga) => saga.Step("guest", (step, token) => step.ApplyAsync(
        Register(step.Cluster, step.State.Script),
        guests =>
        {
            (guests ??= []).Add(step.SagaId);
            return guests.Count <= MaxGuests ? guests : throw new SagaStepRefusedException("The list is full.");
        },
        token));
}

[GenerateSerializer]
public sealed record Seats([property: Id(0)] int Taken, [property: Id(1)] string? Filler);
