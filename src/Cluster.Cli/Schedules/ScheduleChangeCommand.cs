using System.CommandLine;
using Cluster.Cli.Json;
using Cluster.Schedules;

namespace Cluster.Cli.Schedules;

/// <summary>The output of a command that changes a schedule. Only a trigger has a run.</summary>
internal sealed record ScheduleChangeDocument(string Schedule, string Action, string? Run);

/// <summary><c>cluster schedule pause</c>, <c>resume</c>, <c>trigger</c> and <c>delete</c>.</summary>
internal sealed class ScheduleChangeCommand : CliCommand
{
    private readonly Argument<string> _name = new("NAME") { Description = "The schedule's name." };
    private readonly string _done;
    private readonly Func<ClusterSchedules, string, CommandContext, CancellationToken, Task> _change;

    public ScheduleChangeCommand(
        string verb, string description, string done, Func<ClusterSchedules, string, CommandContext, CancellationToken, Task> change)
        : base(verb, description)
    {
        (_done, _change) = (done, change);
        Add(_name);
        Add(new IfMatchOption());
    }

    public override IReadOnlyList<string> Examples => [$"cluster schedule {Name} nightly"];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var name = context.Arguments.GetRequiredValue(_name);
        await using var connection = await context.ConnectAsync(cancellationToken);
        var changing = _change(connection.Client.Schedules.IfMatch(context.IfMatch), name, context, cancellationToken);
        await changing;
        var run = changing is Task<ScheduleRun> triggered ? (await triggered).Id : null;
        if (context.Json)
            context.WriteDocument(new ScheduleChangeDocument(name, Name, run), CliJson.Documents.ScheduleChangeDocument);
        else
            context.WriteLine($"{_done} {run ?? name}.");

        return ExitCode.Ok;
    }
}
