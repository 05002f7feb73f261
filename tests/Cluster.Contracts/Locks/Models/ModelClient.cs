using Cluster.Contracts.Interleaving;
using Cluster.Locks.RabbitMq;

namespace Cluster.Contracts.Locks;

/// <summary>
/// A simulated client. Like <see cref="LockChannel"/>, it waits for a publisher confirm before it handles the next delivery.
/// </summary>
/// <param name="consuming">The connection that receives deliveries.</param>
/// <param name="publishing">The connection for publishing, which outlives the attempt.</param>
/// <param name="turn">The attempt.</param>
/// <param name="strand">The process.</param>
/// <param name="hasMessages">Whether the queue had messages when it was declared.</param>
/// <param name="timeoutSteps">The number of steps to wait before probing again. Like leases, it differs among clients.</param>
internal sealed class ModelClient(
    ModelConnection consuming, ModelConnection publishing, TokenTurn turn, Strand strand, bool hasMessages, int timeoutSteps)
{
    private const int StepsOfHolding = 12;
    private readonly Queue<(TurnMessage Message, ulong Tag, bool IsRedelivered)> _deliveries = new();

    /// <summary>Acquires the lock. Returns false if a connection closes first.</summary>
    public bool Take()
    {
        if (!hasMessages && !Publish(turn.Knock))
            return false;
        consuming.Requests.Enqueue(new ModelRequest(Consume: true));
        for (var waited = 0; turn.State != TurnState.Held; waited++)
        {
            if (!Read())
                return false;
            var step = _deliveries.TryDequeue(out var delivery) ? turn.Deliver(delivery.Message, delivery.Tag, delivery.IsRedelivered)
                : waited > timeoutSteps ? turn.RestartDraining()
                : TurnStep.None;
            if (!Do(step))
                return false;
            if (step.Publish is not null)
                waited = 0;
        }

        return true;
    }

    /// <summary>Holds the lock for a few steps, or until it is lost.</summary>
    public void Hold()
    {
        for (var step = 1; step <= StepsOfHolding; step++)
        {
            // A failed publish alone does not lose the lock.
            if (step % 3 == 0 && !Do(WhileHeld(step / 3)) && consuming.IsCut)
                return;
            if (!Read()
                || (_deliveries.TryDequeue(out var delivery) && !Do(turn.Deliver(delivery.Message, delivery.Tag, delivery.IsRedelivered))))
            {
                return;
            }
            if (turn.State == TurnState.Overtaken)
                return;
        }
    }

    /// <summary>The holder's periodic actions: it asks, and in between refreshes the token in both ways.</summary>
    private TurnStep WhileHeld(int round) => round % 2 == 0 ? turn.Ask(0) : turn.Refresh(canPublish: round % 4 == 1);

    private bool Do(TurnStep step)
    {
        if (step.Publish is { } message)
        {
            if (!Publish(message))
                return false;
            if (message.Kind == TurnMessageKind.Token)
                step = turn.Confirmed(message);
        }

        foreach (var tag in step.Acknowledge ?? [])
        {
            strand.Step();
            consuming.Requests.Enqueue(new ModelRequest(Acknowledge: tag));
        }

        if (step.Return is { } returned)
        {
            strand.Step();
            consuming.Requests.Enqueue(new ModelRequest(Return: returned));
        }

        return true;
    }

    private bool Publish(TurnMessage message)
    {
        if (publishing.IsCut)
            return false;
        publishing.Requests.Enqueue(new ModelRequest(Publish: message));
        for (var number = ++publishing.Published; publishing.Confirmed < number;)
        {
            if (!Read() || (publishing.IsCut && publishing.Answers.Count == 0))
                return false;
        }

        return true;
    }

    /// <summary>
    /// Reads one delivery or confirm, if there is one. Returns false once the consuming connection is closed and drained.
    /// </summary>
    private bool Read()
    {
        ModelConnection[] ways = strand.Step() % 2 == 0 ? [consuming, publishing] : [publishing, consuming];
        if (ways.FirstOrDefault(way => way.Answers.Count > 0) is { } from)
        {
            if (from.Answers.Dequeue() is { } delivery)
                _deliveries.Enqueue(delivery);
            else
                from.Confirmed++;
        }

        return !consuming.IsCut || consuming.Answers.Count > 0;
    }
}
