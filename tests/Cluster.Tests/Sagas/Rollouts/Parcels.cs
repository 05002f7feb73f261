using Cluster.Sagas;

namespace Cluster.Tests.Sagas;

public interface IShipment
{
    string Script { get; }
}

[GenerateSerializer]
public record Parcel([property: Id(0)] string Script) : IShipment;

[GenerateSerializer]
public sealed record FragileParcel(string Script) : Parcel(Script);

/// <summary>A message that only one silo has a handler for.</summary>
[GenerateSerializer]
public sealed record Telegram([property: Id(0)] string Script) : IRare;

public interface IRare
{
    string Script { get; }
}

/// <summary>Plays an act that has the name of its class.</summary>
public abstract class Desk : IOutboxHandler<IShipment>
{
    public Task HandleAsync(IShipment message, string key, CancellationToken cancellationToken) =>
        Script.Of(message.Script).PlayAsync(GetType().Name, cancellationToken);
}

public sealed class BaseDesk : Desk;

public sealed class InterfaceDesk : Desk;

public sealed class ContainerDesk : Desk;

public sealed class RemoteDesk : Desk;

public sealed class TelegramDesk : IOutboxHandler<IRare>
{
    public Task HandleAsync(IRare message, string key, CancellationToken cancellationToken) =>
        Script.Of(message.Script).PlayAsync(nameof(TelegramDesk), cancellationToken);
}

/// <summary>A saga that only one silo has.</summary>
public sealed class NewcomerSaga : Saga<Play>
{
    protected override void Define(SagaBuilder<Play> saga) => saga.Step("one", ScriptedSaga.Run).Child("child", "newborn", play => play);
}

public sealed class NewbornSaga : Saga<Play>
{
    public override string Name => "newborn";

    protected override void Define(SagaBuilder<Play> saga) => saga.Step("born", ScriptedSaga.Run);
}
