using System.CommandLine;
using Cluster.Cli.Json;
using Cluster.LocalHosting.Control;

namespace Cluster.Cli.Resources;

/// <summary><c>cluster logs RESOURCE</c>: the output of a resource, or of all replicas in a group.</summary>
internal sealed class LogsCommand : CliCommand
{
    private readonly Argument<string> _name = ResourceArgument.Create(
        "RESOURCE", "The resource, such as silo-2, or a group, such as silo.", r => [r.Name, r.Group]);
    private readonly Option<bool> _follow = new("--follow", "-f") { Description = "Keep printing new lines until Ctrl+C." };

    private readonly IntegerOption _tail = new(
        "--tail", "N", min: 0, max: 1_000_000, byDefault: 200, "How many lines to show from the end of the log.")
    {
        Aliases = { "-n" },
    };

    public LogsCommand() : base("logs", "Shows the log of a resource or of a group.")
    {
        Add(_name);
        Add(_tail);
        Add(_follow);
    }

    public override IReadOnlyList<string> Examples =>
        ["cluster logs silo-1", "cluster logs silo --tail 20 --follow", "cluster logs tour --json"];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var name = context.Arguments.GetRequiredValue(_name);
        using var control = context.OpenControl();
        return await ResourceArgument.UseAsync(
            control, name, () => ShowAsync(context, control, name, cancellationToken), cancellationToken);
    }

    private async Task<int> ShowAsync(CommandContext context, ControlClient control, string name, CancellationToken cancellationToken)
    {
        var follow = context.Arguments.GetValue(_follow);
        var lines = control.GetLogsAsync(name, context.Arguments.GetValue(_tail), follow, cancellationToken);
        if (context.Json && !follow)
        {
            context.WriteDocument(await lines.ToListAsync(cancellationToken), CliJson.Documents.IReadOnlyListLogLine);
            return ExitCode.Ok;
        }

        try
        {
            await foreach (var line in lines)
                Write(context, name, line);
        }
        catch (OperationCanceledException) when (follow && cancellationToken.IsCancellationRequested)
        {
            // Ctrl+C is the normal way to stop following.
            return ExitCode.Cancelled;
        }

        return ExitCode.Ok;
    }

    private static void Write(CommandContext context, string name, LogLine line)
    {
        if (context.Json)
            context.WriteJsonLine(line, CliJson.Lines.LogLine);
        else
            context.WriteLine(line.Resource == name ? line.Text : $"{line.Resource} | {line.Text}");
    }
}
