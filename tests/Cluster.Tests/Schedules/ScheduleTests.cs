using System.Collections.Concurrent;
using System.Globalization;
using Cluster.Sagas;
using Cluster.Schedules;
using Cluster.Silo.Schedules;
using Cluster.Testing;
using Cluster.Tests.Sql;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Schedules;

[GenerateSerializer]
public sealed record Chore([property: Id(0)] string Room);

/// <summary>Reports the ID of each saga that runs, and refuses the cellar.</summary>
public sealed class ChoreSaga(ConcurrentDictionary<string, string> done) : Saga<Chore>
{
    protected override void Define(SagaBuilder<Chore> saga) => saga.Step(
        "clean",
        (step, _) => step.State.Room == "cellar"
            ? throw new SagaStepRefusedException("Too dark.")
            : Task.FromResult(done[step.SagaId] = step.State.Room),
        (_, _) => Task.CompletedTask);
}

public sealed class ScheduleTests : IAsyncDisposable
{
    private const string Never = "0 0 29 2 *";

    private readonly ConcurrentDictionary<string, string> _done = new();
    private LocalCluster? _cluster;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ClusterSchedules Schedules => _cluster!.Client.Schedules;

    public ValueTask DisposeAsync() => _cluster?.DisposeAsync() ?? ValueTask.CompletedTask;

    [LongestFact]
    public async Task EachSiloKilledInTurn_EveryTickRunsOnce()
    {
        var everySecond = new ScheduleDefinition("sweep", "* * * * * *")
        {
            Overlapping = OverlappingTicks.Allow,
            Missed = MissedTicks.RunAll,
        };
        await StartAsync(3, silo => silo.Services.AddSchedule(everySecond with { Saga = "ChoreSaga", SagaState = """{"room":"hall"}""" }));
        await _cluster!.Client.Sql.ExecuteAsync($"CREATE TABLE ticks (due TIMESTAMPTZ)", Token);
        await _cluster.Client.Sql.ExecuteAsync($"CREATE TABLE copied (due TIMESTAMPTZ)", Token);
        var script = "INSERT INTO ticks VALUES ($tick); INSERT INTO copied FROM ticks WHERE due = $tick -- '$tick'";
        await Schedules.SetAsync(everySecond with { Name = "log", Sql = script }, Token);

        foreach (var silo in _cluster.Silos)
        {
            await TicksAsync();
            await _cluster.KillSiloAsync(silo);
            await TicksAsync();
            await _cluster.StartSiloAsync(silo, Token);
        }

        await Task.WhenAll(Schedules.PauseAsync("log", Token), Schedules.PauseAsync("sweep", Token));
        var all = await Eventually.GivesAsync(
            () => Schedules.ListAsync(Token), now => now.SelectMany(one => one.Runs).All(run => run.State != ScheduleRunState.Running));
        Assert.All(all.SelectMany(one => one.Runs).Where(run => run.IsFinal), run => Assert.Equal(ScheduleRunState.Succeeded, run.State));
        var logged = await _cluster.Client.Sql.QueryAsync<DateTimeOffset>($"SELECT due FROM ticks ORDER BY due", Token);
        AssertEverySecond(logged);
        Assert.Equal(logged, await _cluster.Client.Sql.QueryAsync<DateTimeOffset>($"SELECT due FROM copied ORDER BY due", Token));
        AssertEverySecond(
            _done.Keys.Select(id => DateTimeOffset.ParseExact(id, "'sweep@'yyyyMMdd'T'HHmmssK", CultureInfo.InvariantCulture)));

        Task TicksAsync()
        {
            var before = _done.Count;
            return Eventually.TrueAsync(() => _done.Count > before + 1, "more ticks have run");
        }

        static void AssertEverySecond(IEnumerable<DateTimeOffset> ticks)
        {
            var sorted = ticks.Order().ToList();
            Assert.Equal(Enumerable.Range(0, Math.Max(6, sorted.Count)).Select(second => sorted[0].AddSeconds(second)), sorted);
        }
    }

    /// <summary>A second call of the work stands for the silo that takes over after a crash between the commit and its record.</summary>
    [LongFact]
    public async Task Run_ThatIsRepeatedAfterItsCommit_TakesEffectOnce()
    {
        IServiceProvider silo = null!;
        await StartAsync(1, builder => builder.AddStartupTask((services, _) => Task.FromResult(silo = services)));
        await _cluster!.Client.Sql.ExecuteAsync($"CREATE TABLE counts AS SELECT 0 AS n", Token);
        var (work, store) = (silo.GetRequiredService<ScheduledWork>(), silo.GetRequiredService<ScheduleStore>());
        async Task<ScheduleRunState> RunTwiceAsync(string name, string sql)
        {
            var definition = new ScheduleDefinition(name, Never) { Sql = sql };
            var run = new ScheduleRun($"{name}@1", default, ScheduleRunState.Waiting) { Work = definition };
            await store.SetAsync(definition, "/", null, Token);
            await store.UpdateAsync(name, record => record with { IsPaused = true, Runs = [run] }, Token);
            Assert.Equal(ScheduleRunState.Succeeded, (await work.RunAsync(run, "/", Token)).State);
            return (await work.RunAsync((await store.UpdateAsync(name, record => record, Token))!.Runs[0], "/", Token)).State;
        }

        Assert.Equal(ScheduleRunState.Succeeded, await RunTwiceAsync("update", "UPDATE counts SET n = n + 1"));
        Assert.Equal(ScheduleRunState.Unknown, await RunTwiceAsync("copy", "COPY counts TO 'store://main/counts.csv'"));
        Assert.Equal([1], await _cluster.Client.Sql.QueryAsync<int>($"SELECT n FROM counts", Token));
    }

    /// <summary>Each repeated call stands for a silo that takes over, or for one that was replaced and does not know it.</summary>
    [LongestFact]
    public async Task Statements_ThatAreRepeatedAtOnceOrLate_TakeEffectOnceAndInOrder()
    {
        IServiceProvider silo = null!;
        await StartAsync(1, builder => builder.AddStartupTask((services, _) => Task.FromResult(silo = services)));
        var (work, store) = (silo.GetRequiredService<ScheduledWork>(), silo.GetRequiredService<ScheduleStore>());
        var definition = new ScheduleDefinition("job", Never)
        {
            Sql = """
                CREATE TABLE notes AS SELECT 'a;' AS note; -- not yet; later
                UPDATE notes SET note = note || $$b;$tick$$;
                COPY notes TO 'store://main/notes.csv';;
                DROP TABLE notes;
                CREATE TABLE notes AS FROM read_csv('store://main/notes.csv', header = true, delim = ',');
                UPDATE notes SET note = note || 'c'; /* done; */
                """,
        };

        // The scheduler leaves the waiting run of a paused schedule alone.
        List<ScheduleRun> steps = [new("job@1", default, ScheduleRunState.Waiting) { Work = definition }];
        await store.SetAsync(definition, "/", null, Token);
        await store.UpdateAsync("job", record => record with { IsPaused = true, Runs = [steps[0]] }, Token);
        while (steps[^1] is { IsFinal: false } run)
        {
            var next = await work.RunAsync(run, "/", Token);
            if (run.Step != 2)
                next = await work.RunAsync(run, "/", Token);
            if (run.Step == 5)
                await Assert.ThrowsAsync<OutcomeUnknownException>(() => work.RunAsync(steps[1], "/", Token));
            steps.Add((await store.UpdateAsync("job", record => record.EndStep(run, next, default), Token))!.Runs[0]);
        }

        Assert.Equal((ScheduleRunState.Succeeded, "Ran 6 statements."), (steps[^1].State, steps[^1].Message));
        Assert.Equal(["a;b;$tickc"], await _cluster!.Client.Sql.QueryAsync<string>($"SELECT note FROM notes", Token));
    }

    [LongFact]
    public async Task Failures_AreRefusedWhenSet_OrReportedByTheRun()
    {
        await StartAsync(1);
        var valid = new ScheduleDefinition("job", Never) { Sql = "DELETE FROM missing" };
        foreach (var (wrong, reason) in new[]
        {
            (valid with { Name = "a b" }, "cannot be the name"),
            (valid with { Cron = "61 * * * *" }, "is not a cron expression"),
            (valid with { Cron = "0 9 1 * MON" }, "crontab"),
            (valid with { Cron = "0 0 9 ? * 2" }, "Quartz"),
            (valid with { Cron = "H 9 * * *" }, "is not a cron expression"),
            (valid with { Cron = "0 0 30 2 *" }, "would never run"),
            (valid with { TimeZone = "Mars/Olympus" }, "is unknown"),
            (valid with { Sql = null }, "either a Saga or"),
            (valid with { Sql = "SELECT 1" }, "a statement that writes"),
            (valid with { Sql = " ; -- DELETE FROM missing" }, "a statement that writes"),
            (valid with { Sql = "DELETE FROM missing; COMMIT" }, "in place of its statement 2 of 2 (COMMIT)"),
            (valid with { Sql = "DELETE FROM missing WHERE a = 'b; VACUUM missing" }, "never closes a quote"),
            (valid with { Sql = "DELETE FROM missing WHERE day = $today" }, "no value for $today"),
            (valid with { Missed = (MissedTicks)7 }, "unknown rule"),
            (valid with { Sql = null, Saga = "Nothing" }, "Nothing"),
            (valid with { Sql = null, Saga = "ChoreSaga", SagaState = "[" }, "JSON"),
        })
        {
            var refusal = await Assert.ThrowsAsync<ArgumentException>(() => Schedules.SetAsync(wrong, Token));
            Assert.Contains(reason, refusal.Message, StringComparison.Ordinal);
        }

        await Schedules.SetAsync(valid, Token);
        await Schedules.SetAsync(new("saga", Never) { Saga = "ChoreSaga", SagaState = """{"room":"cellar"}""" }, Token);
        await Task.WhenAll(Schedules.TriggerAsync("job", Token), Schedules.TriggerAsync("saga", Token));

        var all = await Eventually.GivesAsync(() => Schedules.ListAsync(Token), now => now.All(one => one.Runs[0].IsFinal));
        Assert.All(all, one => Assert.Equal(ScheduleRunState.Failed, one.Runs[0].State));
        Assert.Contains("missing", all[0].Runs[0].Message, StringComparison.Ordinal);
        Assert.Contains("Too dark.", all[1].Runs[0].Message, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task AmbiguousExpression_ThatIsStored_KeepsItsMeaning_AndCanBeSetAgain()
    {
        IServiceProvider silo = null!;
        await StartAsync(1, builder => builder.AddStartupTask((services, _) => Task.FromResult(silo = services)));
        var stored = new ScheduleDefinition("old", "0 9 1 * MON") { Sql = "DELETE FROM missing" };
        await silo.GetRequiredService<ScheduleStore>().SetAsync(stored, "/", null, Token);

        await Schedules.SetAsync(stored, Token);

        var next = Assert.Single(await Schedules.ListAsync(Token)).NextAt!.Value;
        Assert.Equal((1, DayOfWeek.Monday), (next.Day, next.DayOfWeek));
        await Assert.ThrowsAsync<ArgumentException>(() => Schedules.SetAsync(stored with { Cron = "0 9 2 * MON" }, Token));
    }

    private async Task StartAsync(int silos, Action<ISiloBuilder>? configure = null) => _cluster = await LocalCluster.StartAsync(
        options =>
        {
            options.Silos = silos;
            options.ConfigureSilo = silo =>
            {
                silo.AddSaga<ChoreSaga>().Services.AddSingleton(_done);
                silo.Configuration["Cluster:Sql:Worker"] = QueryFiles.Worker;
                configure?.Invoke(silo);
            };
        },
        Token);
}
