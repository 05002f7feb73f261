using System.Text;
using Cluster.Sagas;

namespace Cluster.Silo.Sagas.Protocol;

/// <summary>Maintains the step history in a saga's record. The history is trimmed first to fit the record into a register.</summary>
internal static class SagaRuns
{
    /// <summary>The maximum size of the history.</summary>
    public const int MaxBytes = 16 << 10;

    /// <summary>The maximum size of a record with its history: 2 KiB below a register's limit.</summary>
    private const int MaxRecordBytes = 62 << 10;

    /// <summary>An upper bound on the serialized size of an object, excluding its strings.</summary>
    private const int PartBytes = 48;

    /// <summary>Ends a step or its compensation, and appends the run to the history.</summary>
    /// <param name="record">The saga.</param>
    /// <param name="step">The step.</param>
    /// <param name="change">Computes the record of the ended step.</param>
    /// <param name="now">The time.</param>
    /// <param name="trace">The step's attempts, if known.</param>
    /// <param name="delta">The change to the user's state.</param>
    /// <param name="hasLostChange">Whether the state changed although there is no <paramref name="delta"/>.</param>
    public static SagaRecord End(
        this SagaRecord record, int step, Func<StepRecord, StepRecord> change, DateTimeOffset now, StepTrace? trace = null,
        StateDelta? delta = null, bool hasLostChange = false)
    {
        var before = record.Steps[step];
        var ended = record.With(step, old => change(old) with { EndedAt = now });
        var (end, error) = (ended.Steps[step].State, ended.Steps[step].Error);
        return ended with
        {
            Runs =
            [
                .. record.Runs,
                new StepRunRecord
                {
                    Number = record.LastRun() + 1,
                    Step = step,
                    IsCompensation = before.State == SagaStepState.Compensating,
                    End = end,
                    StartedAt = before.StartedAt ?? now,
                    EndedAt = now,
                    Trace = trace ?? StepTrace.None,
                    Change = delta,
                    HasLostChange = hasLostChange,
                    Error = end is SagaStepState.Done or SagaStepState.Compensated || error == trace?.LastError ? null : error,
                },
            ],
        };
    }

    /// <summary>The number of the last finished run, or 0 if there is none.</summary>
    public static int LastRun(this SagaRecord record) => record.Runs.Count == 0 ? 0 : record.Runs[^1].Number;

    /// <summary>
    /// Trims the history to fit the size limits. Drops the longest strings first, then the oldest runs. The last run is always kept,
    /// because the next run's number derives from it.
    /// </summary>
    public static SagaRecord Fitted(this SagaRecord record)
    {
        if (BytesWithoutRuns(record) > MaxRecordBytes)
            record = WithShorterTexts(record);
        var room = Math.Min(MaxBytes, MaxRecordBytes - BytesWithoutRuns(record));
        var bytes = record.Runs.Sum(Bytes);
        if (bytes <= room || record.Runs.Count == 0)
            return record;
        var runs = record.Runs.ToList();
        while (bytes > room && runs.Max(Texts) > 0)
        {
            var longest = runs.FindIndex(run => Texts(run) == runs.Max(Texts));
            var run = runs[longest];
            runs[longest] = run.Change is null
                ? run with { Trace = run.Trace with { Last = [] }, Error = null }
                : run with { Change = null, HasLostChange = true };
            bytes -= Bytes(run) - Bytes(runs[longest]);
        }

        while (bytes > room && runs.Count > 1)
        {
            bytes -= Bytes(runs[0]);
            runs.RemoveAt(0);
        }

        return record with { Runs = runs };
    }

    /// <summary>A record that is too large even without runs could not be written, not even to terminate the saga.</summary>
    private static SagaRecord WithShorterTexts(SagaRecord record)
    {
        for (var step = 0; step < record.Steps.Count && BytesWithoutRuns(record) > MaxRecordBytes; step++)
            record = record.With(step, old => old.Error is { Length: > 30 } error ? old with { Error = $"{error[..27]}..." } : old);
        while (record.Interventions.Count > 1 && BytesWithoutRuns(record) > MaxRecordBytes)
            record = record with { Interventions = [.. record.Interventions.Skip(1)] };
        return record;
    }

    private static int BytesWithoutRuns(SagaRecord record) =>
        (8 * PartBytes) + Bytes(record.Kind) + Bytes(record.Incarnation) + Bytes(record.Failure) + Bytes(record.TraceParent)
            + record.Data.Length
        + record.Steps.Sum(step => PartBytes + Bytes(step.Name) + Bytes(step.Error))
        + record.Steps.Sum(step => step.Kind == SagaStepKind.Action ? 0 : PartBytes + SagaWaits.Bytes(step) + Bytes(step.ChildKind))
        + (record.Parent is { } parent ? PartBytes + Bytes(parent.Id) : 0)
        + record.Outbox.Sum(message => PartBytes + Bytes(message.Key) + message.Content.Length)
        + record.Interventions.Sum(done => PartBytes + Bytes(done.Action) + Bytes(done.Step) + Bytes(done.By) + Bytes(done.Reason));

    private static int Bytes(StepRunRecord run) => (2 * PartBytes) + Texts(run) + (PartBytes * run.Trace.Last.Count);

    private static int Texts(StepRunRecord run) =>
        Bytes(run.Error) + Bytes(run.Change?.Before) + (run.Change?.Added?.Sum(Bytes) ?? 0)
            + run.Trace.Last.Sum(attempt => Bytes(attempt.Error));

    private static int Bytes(string? text) => text is null ? 0 : Encoding.UTF8.GetByteCount(text);
}
