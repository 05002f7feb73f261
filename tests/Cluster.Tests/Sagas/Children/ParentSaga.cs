using Cluster.Sagas;

namespace Cluster.Tests.Sagas;

/// <summary>A saga with a child before its pivot, and another after it.</summary>
public sealed class ParentSaga : Saga<Play>
{
    public override string Name => "parent";

    protected override void Define(SagaBuilder<Play> saga) => saga
        .Step("one", ScriptedSaga.Run, ScriptedSaga.Undo)
        .Child("early", "waiting", Start, Collect, ScriptedSaga.Undo)
        .Pivot("pivot", ScriptedSaga.Run)
        .Child("late", "waiting", Start, Collect);

    private static Waits Start(Play play) =>
        new() { StarsWithin = TimeSpan.FromDays(90), Notes = play.Filler is { } filler ? [filler + filler] : [] };

    private static Play Collect(Play play, Waits child) =>
        child.Stars > 0 ? play with { Notes = [.. play.Notes, $"{child.Stars} stars"] } : throw new InvalidOperationException("No stars.");
}
