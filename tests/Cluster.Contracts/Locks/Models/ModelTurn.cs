using Cluster.Locks.RabbitMq;

namespace Cluster.Contracts.Locks;

/// <summary>A simulated attempt to acquire a lock, with the current protocol or the one released in cb6f639.</summary>
/// <param name="Knock">The message that wakes the first consumer of a new queue.</param>
/// <param name="KnocksFirst">
/// Whether the knock is confirmed before the consumer registers, rather than after. It is then sent only if the queue is empty.
/// </param>
/// <param name="State">Returns the attempt's state.</param>
/// <param name="Token">Returns the fencing token.</param>
/// <param name="Deliver">Handles a delivery.</param>
/// <param name="Confirmed">Handles the confirm of a token.</param>
/// <param name="LookAgain">Handles a timeout without deliveries.</param>
/// <param name="WhileHeld">The holder's periodic actions.</param>
internal sealed record ModelTurn(
    TurnMessage Knock,
    bool KnocksFirst,
    Func<TurnState> State,
    Func<long> Token,
    Func<TurnMessage, ulong, bool, TurnStep> Deliver,
    Func<TurnMessage, TurnStep> Confirmed,
    Func<TurnStep> LookAgain,
    IReadOnlyList<Func<TurnStep>> WhileHeld)
{
    public static ModelTurn Today()
    {
        var turn = new TokenTurn(Guid.NewGuid());
        return new ModelTurn(
            turn.Knock, true, () => turn.State, () => turn.Token, turn.Deliver, turn.Confirmed, turn.RestartDraining,
            [() => turn.Ask(0), () => turn.Refresh(canPublish: true), () => turn.Ask(0), () => turn.Refresh(canPublish: false)]);
    }

    public static ModelTurn Released()
    {
        var turn = new ReleasedTokenTurn(Guid.NewGuid());
        return new ModelTurn(
            turn.Knock, false, () => turn.State, () => turn.Token, turn.Deliver, turn.Confirmed, () => TurnStep.None, [turn.Refresh]);
    }
}
