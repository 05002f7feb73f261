using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;
using Cluster.Sagas;
using Cluster.Schedules;
using Cluster.Sql;

namespace Cluster.Silo.Schedules;

/// <summary>
/// Does the work of a run. After a crash, another silo does it again under the same ID, which sagas and tables recognize. Work that cannot
/// recognize it is marked in the schedule's record before it takes effect.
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
            _ when Ticks.Of(schedule).After(now) is null => $"would never run: no date matches '{schedule.Cron}'",
            _ when Encoding.UTF8.GetByteCount(schedule.Sql ?? schedule.SagaState) > MaxTextBytes =>
                $"may have {MaxTextBytes:N0} bytes of SQL or JSON. Move a long query to a view",
            { Saga: null } when !SqlQuery.FromText(schedule.Sql!).Writes => "needs a statement that writes, such as INSERT or MERGE",
            _ => null,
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

    /// <summary>Returns the run's final state and message. After an exception, calling this method again is safe.</summary>
    public async Task<(ScheduleRunState State, string? Message)> RunAsync(ScheduleRun run, string folder, CancellationToken stopping)
    {
        try
        {
            return run.Work!.Saga is null ? await RunStatementAsync(run, folder, stopping) : await RunSagaAsync(run, stopping);
        }
        catch (Exception refusal) when (refusal is SqlFailedException { IsTransient: false } or ArgumentException)
        {
            return (ScheduleRunState.Failed, refusal.Message);
        }
        catch (SagaNotFoundException)
        {
            return (ScheduleRunState.Unknown, "The saga was started, and has been deleted since.");
        }
    }

    [GeneratedRegex(@"\A[A-Za-z0-9_.-]{1,64}\z")]
    private static partial Regex ValidName();

    /// <summary>The parameter outside quotes and comments.</summary>
    [GeneratedRegex(@"'[^']*'|""[^""]*""|--.*|/\*[\s\S]*?\*/|(?<tick>\$tick\b)", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex TickOrText();

    private async Task<(ScheduleRunState, string?)> RunSagaAsync(ScheduleRun run, CancellationToken stopping)
    {
        // The mark keeps a saga that has ended and was purged from starting again.
        if (!run.IsLaunched)
        {
            await cluster.Sagas.StartFromJsonAsync(run.Work!.Saga!, run.Id, run.Work.SagaState, stopping);
            await TryMarkAsync(run, stopping);
        }

        var saga = await cluster.Sagas.Get(run.Id).WaitAsync(stopping);
        return saga.State == SagaState.Completed ? (ScheduleRunState.Succeeded, null) : (ScheduleRunState.Failed, saga.Failure);
    }

    private async Task<(ScheduleRunState, string?)> RunStatementAsync(ScheduleRun run, string folder, CancellationToken stopping)
    {
        if (run.IsLaunched)
            return (ScheduleRunState.Unknown, "The commit was interrupted, and this kind of statement cannot be repeated safely.");

        var usesTick = TickOrText().Matches(run.Work!.Sql!).Any(match => match.Groups["tick"].Success);
        var statement = SqlQuery.FromText(run.Work.Sql!, usesTick ? new Dictionary<string, object?> { ["tick"] = run.DueAt } : null);
        statement.Folder = folder;
        var id = new Guid(SHA256.HashData(Encoding.UTF8.GetBytes(run.Id)).AsSpan(0, 16));
        var result = await cluster.Sql.ExecuteOnceAsync(statement, id, MarkAsync, stopping);
        return (ScheduleRunState.Succeeded, string.Join(' ', [result.Message, .. result.Warnings]));

        async Task MarkAsync()
        {
            if (!await TryMarkAsync(run, stopping))
                throw new OutcomeUnknownException("Another silo is committing the statement, or its schedule was deleted.");
        }
    }

    /// <summary>Returns whether this call was the one that marked the run.</summary>
    private async Task<bool> TryMarkAsync(ScheduleRun run, CancellationToken stopping)
    {
        var isFirst = false;
        return await store.UpdateAsync(run.Work!.Name, Mark, stopping) is not null && isFirst;

        ScheduleRecord Mark(ScheduleRecord record)
        {
            isFirst = record.Find(run.Id) is { IsFinal: false, IsLaunched: false };
            return record.Update(run.Id, stored => stored with { IsLaunched = true, Message = null });
        }
    }
}
