using Cluster.Locks.RabbitMq;

namespace Cluster.Contracts.Locks;

/// <summary>An attempt to take a lock in the model: of today's programs, or of those of cb6f639.</summary>
/// <param name="Knock">What wakes the first who ever comes.</param>
/// <param name="KnocksFirst">
/// The knock is confirmed before the consumer is registered, if the queue is empty, and not sent after it in any case.
/// </param>
/// <param name="State">How far it is.</param>
/// <param name="Token">Its token.</param>
/// <param name="Deliver">Something was delivered.</param>
/// <param name="Confirmed">A token was confirmed.</param>
/// <param name="LookAgain">Nothing has come for a while.</param>
/// <param name="WhileHeld">What the holder does from time to time.</param>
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
