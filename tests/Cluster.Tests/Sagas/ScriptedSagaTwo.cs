using Cluster.Sagas;

namespace Cluster.Tests.Sagas;

/// <summary>A saga whose middle step has a short timeout.</summary>
public sealed class ScriptedSagaTwo : Saga<Play>
{
    public override string Name => "impatient";

    protected override void Define(SagaBuilder<Play> saga) => saga
        .Step("one", ScriptedSaga.Run, ScriptedSaga.Undo, ScriptedSaga.Quick)
        .Step("slow", ScriptedSaga.Run, ScriptedSaga.Undo, options =>
        {
            ScriptedSaga.Quick(options);
            options.Attempts = 2;
            options.Timeout = TimeSpan.FromMilliseconds(500);
        });
}

/// <summary>A saga whose step has the default options.</summary>
public sealed class PlainSaga : Saga<Play>
{
    public override string Name => "plain";

    protected override void Define(SagaBuilder<Play> saga) => saga.Step("one", ScriptedSaga.Run);
}
