using System.CommandLine;

namespace Cluster.Cli.Schedules;

/// <summary><c>cluster schedule</c>: sagas and statements that run by a cron expression.</summary>
internal sealed class ScheduleCommand : Command
{
    public ScheduleCommand() : base("schedule", "Lists, pauses and triggers schedules.")
    {
        Add(new ScheduleListCommand());
        Add(new ScheduleChangeCommand(
            "pause", "Pauses a schedule. Runs in progress continue.", "Paused", (all, name, stop) => all.PauseAsync(name, stop)));
        Add(new ScheduleChangeCommand(
            "resume", "Resumes a schedule with its next tick.", "Resumed", (all, name, stop) => all.ResumeAsync(name, stop)));
        Add(new ScheduleChangeCommand(
            "trigger", "Adds a run now, and does not wait for it.", "Triggered", (all, name, stop) => all.TriggerAsync(name, stop)));
        Add(new ScheduleChangeCommand(
            "delete", "Deletes a schedule. Runs in progress continue.", "Deleted", (all, name, stop) => all.DeleteAsync(name, stop)));
    }
}
