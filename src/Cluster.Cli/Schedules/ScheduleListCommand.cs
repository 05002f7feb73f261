using System.CommandLine;
using Cluster.Cli.Json;
using Cluster.Schedules;
using Spectre.Console;

namespace Cluster.Cli.Schedules;

/// <summary><c>cluster schedule list [NAME]</c>.</summary>
internal sealed class ScheduleListCommand : CliCommand
{
    private readonly Argument<string?> _name = new("NAME")
    {
        Description = "A schedule, to list its recent runs too.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    public ScheduleListCommand() : base("list", "Lists the schedules with their next tick and their last run.") => Add(_name);

    public override IReadOnlyList<string> Examples => ["cluster schedule list", "cluster schedule list nightly"];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var name = context.Arguments.GetValue(_name);
        await using var connection = await context.ConnectAsync(cancellationToken);
        var all = await connection.Client.Schedules.ListAsync(cancellationToken);
        var schedules = all.Where(schedule => name is null || schedule.Definition.Name == name).ToList();
        if (name is not null && schedules.Count == 0)
            throw new ArgumentException($"There is no schedule '{name}'. 'cluster schedule list' shows them.");

        if (context.Json)
            context.WriteDocument(schedules, CliJson.Documents.IReadOnlyListScheduleStatus);
        else if (schedules.Count == 0)
            context.WriteNote("There are no schedules. Add one with 'cluster schedule set'.");
        else
            Write(context, schedules, hasRuns: name is not null);

        return ExitCode.Ok;
    }

    private static void Write(CommandContext context, List<ScheduleStatus> schedules, bool hasRuns)
    {
        var table = PlainTable.Create("NAME", "CRON", "ZONE", "NEXT (UTC)", "LAST RUN", "WORK");
        foreach (var (schedule, isPaused, nextAt, runs) in schedules)
        {
            var last = runs.FirstOrDefault(run => run.State is not (ScheduleRunState.Skipped or ScheduleRunState.Waiting));
            var work = KeyText.Display(schedule.Sql?.ReplaceLineEndings(" ") ?? $"saga {schedule.Saga}", 40);
            table.AddTexts(schedule.Name, schedule.Cron, schedule.TimeZone, isPaused ? "paused" : Text(nextAt), Text(last), work);
        }

        context.Terminal.OutputConsole().Write(table);
        foreach (var run in hasRuns ? schedules[0].Runs : [])
            context.WriteLine($"  {run.Id}  {Text(run),-9}  {KeyText.Display(run.Message?.ReplaceLineEndings(" ") ?? "", 400)}".TrimEnd());
    }

    private static string Text(DateTimeOffset? moment) => $"{moment:yyyy-MM-dd HH:mm:ss}";

    private static string Text(ScheduleRun? run) => run?.State.ToString().ToLowerInvariant() ?? "-";
}
