using System.CommandLine;
using Cluster.Schedules;

namespace Cluster.Cli.Schedules;

/// <summary><c>cluster schedule</c>: sagas and statements that run by a cron expression.</summary>
internal sealed class ScheduleCommand : Command
{
    private readonly TimeOption _tick =
        new("--tick", "Repeat this past tick, such as 2027-01-31T02:00+01:00. UTC unless it has an offset.");

    public ScheduleCommand() : base("schedule", "Sets, lists, pauses and triggers schedules.")
    {
        Add(new ScheduleSetCommand());
        Add(new ScheduleListCommand());
        Add(new ScheduleChangeCommand(
            "pause", "Pauses a schedule. Runs in progress continue.", "Paused", (all, name, _, stop) => all.PauseAsync(name, stop)));
        Add(new ScheduleChangeCommand(
            "resume", "Resumes a schedule with its next tick.", "Resumed", (all, name, _, stop) => all.ResumeAsync(name, stop)));
        Add(new ScheduleChangeCommand("trigger", "Adds a run now, and does not wait for it.", "Triggered", TriggerAsync) { _tick });
        Add(new ScheduleChangeCommand("delete", "Deletes a schedule.", "Deleted", (all, name, _, stop) => all.DeleteAsync(name, stop)));
    }

    private Task<ScheduleRun> TriggerAsync(ClusterSchedules all, string name, CommandContext context, CancellationToken stop) =>
        _tick.Of(context) is { } tick ? all.TriggerAsync(name, tick, stop) : all.TriggerAsync(name, stop);
}
