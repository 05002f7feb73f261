using System.CommandLine;
using Cluster.Cli.Json;
using Cluster.Schedules;

namespace Cluster.Cli.Schedules;

/// <summary><c>cluster schedule set NAME SQL</c>.</summary>
internal sealed class ScheduleSetCommand : CliCommand
{
    private readonly Argument<string> _name = new("NAME") { Description = "The schedule's name." };

    private readonly Argument<string> _sql = new("SQL")
    {
        Description = "The statements, separated by semicolons, or @FILE. They run in order, and can use the tick's time as $tick.",
    };

    private readonly Option<string> _cron = new("--cron")
    {
        Description = "When to run: a cron expression, such as '0 2 * * *' or @daily.",
        HelpName = "EXPRESSION",
        Required = true,
    };

    private readonly Option<string?> _zone = new("--time-zone")
    {
        Description = "The zone in which the expression is read, such as Europe/Berlin. Default: UTC.",
        HelpName = "ZONE",
    };

    private readonly EnumOption<MissedTicks> _missed = new("--missed", "Which ticks run after an outage. Default: runlast.");

    private readonly EnumOption<OverlappingTicks> _overlapping =
        new("--overlapping", "What a tick does while an earlier run has not ended. Default: skip.");

    public ScheduleSetCommand() : base("set", "Creates a schedule of SQL statements, or replaces its whole definition.")
    {
        Add(_name);
        Add(_sql);
        Add(_cron);
        Add(_zone);
        Add(_missed);
        Add(_overlapping);
        Add(new IfMatchOption());
    }

    public override IReadOnlyList<string> Examples =>
    [
        "cluster schedule set upkeep --cron @daily 'OPTIMIZE sales; VACUUM sales'",
        "cluster schedule set nightly --cron '0 2 * * *' --time-zone Europe/Berlin @nightly.sql",
    ];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var arguments = context.Arguments;
        var schedule = new ScheduleDefinition(arguments.GetRequiredValue(_name), arguments.GetRequiredValue(_cron))
        {
            Sql = await TextOrFile.ReadAsync("SQL", arguments.GetRequiredValue(_sql), context.Terminal, cancellationToken),
            TimeZone = arguments.GetValue(_zone) ?? "UTC",
            Missed = _missed.Of(context) ?? default,
            Overlapping = _overlapping.Of(context) ?? default,
        };
        await using var connection = await context.ConnectAsync(cancellationToken);
        await connection.Client.Schedules.IfMatch(context.IfMatch).SetAsync(schedule, cancellationToken);
        if (context.Json)
            context.WriteDocument(new ScheduleChangeDocument(schedule.Name, Name, null), CliJson.Documents.ScheduleChangeDocument);
        else
            context.WriteLine($"Set {schedule.Name}.");

        return ExitCode.Ok;
    }
}
