using Cluster.Sagas;

namespace Cluster.Silo.Sagas.Protocol;

/// <summary>
/// The messages between a parent saga and its children. The parent starts a child, and cancels it when the parent rolls back. The child
/// reports its outcome. Each message joins the outbox in the write that makes it necessary, and is repeated until its effect is durable.
/// </summary>
internal static class SagaChildren
{
    /// <summary>The ID of a step's child. The incarnation makes it unique; the parent's ID is cut to stay within 128 characters.</summary>
    public static string IdOf(string parentId, SagaRecord parent, int step) =>
        $"{parentId[..Math.Min(parentId.Length, 50)]}.{parent.Steps[step].Name}.{parent.Incarnation}";

    public static bool IsStarted(SagaRecord parent, int step) => parent.Steps[step].Child != ChildPhase.None
        && !parent.Outbox.Any(message => message.Step == step && message.Purpose == MessagePurpose.StartChild);

    /// <summary>Adds the messages that are due, and drops those that are obsolete. Returns the same object if nothing changes.</summary>
    public static SagaRecord Advance(SagaRecord record, SagaRules rules)
    {
        for (var step = 0; step < record.Steps.Count; step++)
        {
            if (record.Steps[step].Kind == SagaStepKind.Child)
                record = Advance(record, step);
        }

        return record is { IsFinal: true, Parent: not null, HasReported: false }
            && (record.State != SagaState.Terminated || rules.ReportsTermination)
                ? Send(record with { HasReported = true }, MessagePurpose.ReportToParent, null)
                : record;
    }

    private static SagaRecord Advance(SagaRecord record, int step)
    {
        var hasMessage = record.Outbox.Any(message => message.Step == step);
        return record.Steps[step] switch
        {
            { State: not SagaStepState.Running } or { Child: ChildPhase.Failed } =>
                hasMessage ? record with { Outbox = [.. record.Outbox.Where(message => message.Step != step)] } : record,

            // The step has a due time once the child's state could be computed.
            { Child: ChildPhase.None, DueAt: not null } =>
                Send(record.With(step, old => old with { Child = ChildPhase.Started }), MessagePurpose.StartChild, step),

            // The cancellation must not overtake the start.
            { Child: ChildPhase.Started } when record.State == SagaState.Compensating && !hasMessage =>
                Send(record.With(step, old => old with { Child = ChildPhase.Canceled }), MessagePurpose.CancelChild, step),
            _ => record,
        };
    }

    private static SagaRecord Send(SagaRecord record, MessagePurpose purpose, int? step) =>
        record with { Outbox = [.. record.Outbox, new OutboxMessage($"{purpose}{step}", []) { Purpose = purpose, Step = step }] };
}

/// <summary>A step's progress with its child saga.</summary>
internal enum ChildPhase
{
    None,

    /// <summary>The start is in the outbox, or was delivered.</summary>
    Started,

    /// <summary>The cancellation is in the outbox, or was delivered.</summary>
    Canceled,

    /// <summary>The child ended in a way that needs an operator.</summary>
    Failed,
}
