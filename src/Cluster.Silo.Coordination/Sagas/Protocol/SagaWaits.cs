using System.Globalization;
using System.Text;
using Cluster.Sagas;

namespace Cluster.Silo.Sagas.Protocol;

/// <summary>
/// Delays and signals, as pure functions of the record. A signal and its timeout both change the same step of the same record, so the
/// one that is written first wins.
/// </summary>
internal static class SagaWaits
{
    /// <summary>Gives new waits their due time, and ends those that are due. Returns the same object when nothing changes.</summary>
    public static SagaRecord Advance(SagaPlan plan, SagaRecord record, DateTimeOffset now)
    {
        for (var step = 0; step < record.Steps.Count; step++)
        {
            if (record.Steps[step] is { IsAsleep: true, DueAt: null })
                record = SetDueTime(plan, record, step, now);
            if (record.Steps[step] is { IsAsleep: true, DueAt: { } due } && (due <= now || record.Steps[step].IsOverdue))
                record = Expire(plan, record, step, now);
        }

        return record;
    }

    /// <summary>Stores a signal in its step. A duplicate succeeds without effect, even after the saga has ended.</summary>
    /// <returns>The record to store, and why the signal is refused, or null.</returns>
    public static (SagaRecord Record, string? Refusal) Accept(
        SagaRecord record, int step, SagaSignal signal, bool isUnchecked, SagaRules rules)
    {
        var waiting = record.Steps[step];
        if (waiting.Signal is { } first && rules.KeepsFirstSignal)
        {
            return (record, SagaPayload.AreEqual(first.Payload, signal.Payload)
                ? null
                : $"The saga already has the signal '{signal.Name}' with another payload, from {first.By}. A wait takes one signal.");
        }

        // A paused saga stores no timeouts, but its due times still apply.
        if (waiting is { IsAsleep: true, IsOverdue: false } && waiting.DueAt <= signal.At)
            record = record.With(step, old => old with { IsOverdue = true });

        if ((waiting.HasTimedOut || record.Steps[step].IsOverdue) && rules.RefusesLateSignals)
            return (record, $"The signal '{signal.Name}' comes too late: its wait timed out at {Text(waiting.DueAt!.Value)}.");
        if (record.State != SagaState.Running)
            return (record, record.IsFinal ? record.EndedText : $"The saga is compensating and accepts no more signals. {record.Failure}");
        if (waiting.State == SagaStepState.Skipped)
            return (record, $"The saga does not wait for '{signal.Name}' any more: an operator skipped that step.");
        var changed = record.With(step, old => old.WithSignal(signal, isUnchecked));
        if (changed.Steps.Sum(Bytes) is > SagaPayload.MaxBytes and var bytes)
            return (record, $"A saga's signals may have at most {SagaPayload.MaxBytes:N0} bytes together; this one makes it {bytes:N0}.");
        var isKept = rules.KeepsEarlySignals || waiting.State != SagaStepState.Waiting;
        return (isKept ? changed : record, null);
    }

    public static StepRecord WithSignal(this StepRecord step, SagaSignal signal, bool isUnchecked) =>
        step with { Signal = signal, IsSignalUnchecked = isUnchecked, UnreadableSignal = null, IsStuck = false, Error = null };

    /// <summary>Ends a wait that ran none of the user's code.</summary>
    public static SagaRecord EndWait(this SagaRecord record, int step, SagaStepState state, string? error, DateTimeOffset now) =>
        record.End(step, old => old with { State = state, Error = error, IsStuck = false }, now, new StepTrace(0, [], record.LastRun()));

    /// <summary>The size of the step's signal.</summary>
    public static int Bytes(StepRecord step) => (step.Signal ?? step.UnreadableSignal) is { } signal
        ? Encoding.UTF8.GetByteCount(signal.Name + signal.Payload + signal.By + signal.BaseTypes)
        : 0;

    private static SagaRecord SetDueTime(SagaPlan plan, SagaRecord record, int step, DateTimeOffset now)
    {
        try
        {
            var due = plan.Steps[step].DueAt!(record.Data, now);
            return record.With(step, old => old with { DueAt = due, IsStuck = false, Error = null });
        }
        catch (Exception e)
        {
            // The user's function may throw anything. It is the step's error; after the pivot an operator has to skip the step.
            var subject = record.Steps[step].Kind == SagaStepKind.Child ? "The child saga's state" : "Its time";
            var error = $"{subject} cannot be computed: {e.GetType().Name}: {e.Message[..Math.Min(e.Message.Length, 400)]}";
            if (!plan.MustSucceed(step))
                return record.EndWait(step, SagaStepState.Refused, error, now);
            return record.Steps[step].IsStuck ? record : record.With(step, old => old with { IsStuck = true, Error = error });
        }
    }

    private static SagaRecord Expire(SagaPlan plan, SagaRecord record, int step, DateTimeOffset now)
    {
        if (record.Steps[step].Kind == SagaStepKind.Delay)
            return record.EndWait(step, SagaStepState.Done, null, now);
        record = record.With(step, old => old with { HasTimedOut = true });
        return plan.Steps[step].HandlesTimeout
            ? record
            : record.EndWait(step, SagaStepState.Refused, $"Timed out: no signal came by {Text(record.Steps[step].DueAt!.Value)}.", now);
    }

    private static string Text(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture);
}
