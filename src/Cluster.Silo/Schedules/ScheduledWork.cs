using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Cluster.Sagas;
using Cluster.Schedules;
using Cluster.Sql;

namespace Cluster.Silo.Schedules;

/// <summary>
/// Does a step of a run: its saga, or one statement. After a crash, another silo does it again under the same ID, which sagas and tables
/// recognize. Work that cannot recognize it is marked in the schedule's record before it takes effect.
/// </summary>
internal sealed partial class ScheduledWork(ClusterClient cluster, ScheduleStore store)
{
    private const int MaxTextBytes = 12 << 10;

    /// <exception cref="ArgumentException">No schedule can have this name.</exception>
    public static string CheckName(string name) => ValidName().IsMatch(name ?? "")
        ? name!
        : throw new ArgumentException($"'{name}' cannot be the name of a schedule. Use 1 to 64 letters, digits, '-', '_' or '.'.");

    /// <exception cref="ArgumentException">The schedule could never run, or its expression is ambiguous.</exception>
    public async Task CheckAsync(ScheduleDefinition schedule, DateTimeOffset now, CancellationToken cancellationToken)
    {
        CheckName(schedule.Name);
        var problem = schedule switch
        {
            { Cron: null } or { TimeZone: null } => "needs a cron expression and a time zone",
            { Saga: null, Sql: null } or { Saga: not null, Sql: not null } => "needs either a Saga or a Sql statement",
            _ when !Enum.IsDefined(schedule.Missed) || !Enum.IsDefined(schedule.Overlapping) =>
                "has an unknown rule for missed or overlapping ticks. Give the rule by its name",
            _ when Ticks.Of(schedule).After(now) is null => $"would never run: no date matches '{schedule.Cron}'",
            _ when Encoding.UTF8.GetByteCount(schedule.Sql ?? schedule.SagaState) > MaxTextBytes =>
                $"may have {MaxTextBytes:N0} bytes of SQL or JSON. Move a long query to a view",
            _ => schedule.Sql is { } sql ? new ScheduleScript(sql).FindProblem() : null,
        };
        if (problem is not null)
            throw new ArgumentException($"The schedule {schedule.Name} {problem}.");

        // A host sets its schedules at each start, so a stored expression must pass again.
        if (CronDialects.FindAmbiguity(schedule.Cron!) is { } meanings
            && (await store.UpdateAsync(schedule.Name, record => record, cancellationToken))?.Definition.Cron != schedule.Cron)
        {
            throw new ArgumentException($"The schedule {schedule.Name} is ambiguous: {meanings}");
        }

        if (schedule.Saga is { } kind)
        {
            var saga = cluster.Grains.GetGrain<ISagaGrain>($"{schedule.Name}@check");
            var start = new SagaStart(kind, ClusterSagas.NewRequest(), null, schedule.SagaState);
            await SagaMoves.FollowAsync(() => saga.CheckStartAsync(start, cancellationToken));
        }
    }

    /// <summary>Returns the run as it is after its present step. After an exception, calling this method again is safe.</summary>
    public async Task<ScheduleRun> RunAsync(ScheduleRun run, string folder, CancellationToken stopping)
    {
        var script = run.Work!.Sql is { } sql ? new ScheduleScript(sql) : null;
        var subject = script is { Count: > 1 } ? $"Statement {script.TitleOf(run.Step)} ended the run: " : "";
        if (script is not null && run.IsLaunched)
            return End(ScheduleRunState.Unknown, "The commit was interrupted, and this kind of statement cannot be repeated safely.");

        try
        {
            return script is null ? await RunSagaAsync(run, stopping) : await RunStatementAsync(run, script, folder, stopping);
        }
        catch (Exception refusal) when (refusal is SqlFailedException { IsTransient: false } or ArgumentException)
        {
            return End(ScheduleRunState.Failed, refusal.Message);
        }
        catch (SagaNotFoundException)
        {
            return End(ScheduleRunState.Unknown, "The saga was started, and has been deleted since.");
        }

        ScheduleRun End(ScheduleRunState state, string reason) => run with { State = state, Message = subject + reason };
    }

    [GeneratedRegex(@"\A[A-Za-z0-9_.-]{1,64}\z")]
    private static partial Regex ValidName();

    private async Task<ScheduleRun> RunSagaAsync(ScheduleRun run, CancellationToken stopping)
    {
        // The mark keeps a saga that has ended and was purged from starting again.
        if (!run.IsLaunched)
        {
            await cluster.Sagas.StartFromJsonAsync(run.Work!.Saga!, run.Id, run.Work.SagaState, stopping);
            await TryClaimAsync(run, marks: true, stopping);
        }

        var saga = await cluster.Sagas.Get(run.Id).WaitAsync(stopping);
        return saga.State == SagaState.Completed
            ? run with { State = ScheduleRunState.Succeeded, Message = null }
            : run with { State = ScheduleRunState.Failed, Message = saga.Failure };
    }

    private async Task<ScheduleRun> RunStatementAsync(ScheduleRun run, ScheduleScript script, string folder, CancellationToken stopping)
    {
        var statement = script.QueryOf(run.Step, run.DueAt);
        statement.Folder = folder;
        var id = new Guid(SHA256.HashData(Encoding.UTF8.GetBytes(run.Step == 0 ? run.Id : $"{run.Id}#{run.Step}")).AsSpan(0, 16));
        var result = await cluster.Sql.ExecuteOnceAsync(statement, id, BeforeCommitAsync, stopping);
        var warnings = string.Join(' ', [run.Warnings, .. result.Warnings]).Trim();
        if (run.Step + 1 < script.Count)
            return run with { Step = run.Step + 1, IsLaunched = false, Message = null, Warnings = warnings };

        var summary = script.Count == 1 ? result.Message : $"Ran {script.Count} statements.";
        return run with { State = ScheduleRunState.Succeeded, Message = $"{summary} {warnings}".Trim() };

        // A table recognizes a repeat only while it exists. Another silo may have run this statement, and a later one that replaces it.
        async Task BeforeCommitAsync(bool isIdempotent)
        {
            var needsClaim = !isIdempotent || script.Count > 1;
            if (needsClaim && !await TryClaimAsync(run, marks: !isIdempotent, stopping))
                throw new OutcomeUnknownException("Another silo is committing the statement, or its schedule was deleted.");
        }
    }

    /// <summary>Returns whether the stored run is still at this step, and unmarked. Only one call can mark a step.</summary>
    private async Task<bool> TryClaimAsync(ScheduleRun run, bool marks, CancellationToken stopping)
    {
        var isOpen = false;
        return await store.UpdateAsync(run.Work!.Name, Claim, stopping) is not null && isOpen;

        ScheduleRecord Claim(ScheduleRecord record)
        {
            isOpen = record.FindAtStepOf(run) is { IsLaunched: false };
            return isOpen && marks ? record.Update(run.Id, stored => stored with { IsLaunched = true, Message = null }) : record;
        }
    }
}
