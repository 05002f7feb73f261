using System.CommandLine;

namespace Cluster.Cli.Jobs;

/// <summary><c>cluster jobs rerun ID</c>.</summary>
internal sealed class JobRerunCommand : CliCommand
{
    private readonly Argument<string> _id = new("ID") { Description = "The job ID." };
    private readonly JobRun _run = new();

    public JobRerunCommand() : base("rerun", "Runs a job again with the same arguments, as a new job. Overwrites its result file.")
    {
        Add(_id);
        _run.AddTo(this);
    }

    public override TimeSpan? TerminationTimeout => JobRun.TerminationTimeout;

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        await using var connection = await context.ConnectAsync(cancellationToken);
        var data = connection.Client.Data;
        var options = await data.Get(context.Arguments.GetRequiredValue(_id)).GetOptionsAsync(cancellationToken);
        return await _run.RunAsync(context, data, options, cancellationToken);
    }
}
