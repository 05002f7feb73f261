using System.CommandLine;
using Cluster.Cli.Json;

namespace Cluster.Cli.Jobs;

/// <summary><c>cluster jobs cancel ID</c>.</summary>
internal sealed class JobCancelCommand : CliCommand
{
    private readonly Argument<string> _id = new("ID") { Description = "The job ID." };

    public JobCancelCommand() : base("cancel", "Requests cancellation of a job. Has no effect on a finished job.") => Add(_id);

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        await using var connection = await context.ConnectAsync(cancellationToken);
        var job = connection.Client.Data.Get(context.Arguments.GetRequiredValue(_id));

        // Read the status first, to distinguish an unknown ID from a finished job.
        await job.GetStatusAsync(cancellationToken);
        await job.CancelAsync(cancellationToken);
        var status = await job.GetStatusAsync(cancellationToken);
        if (context.Json)
        {
            context.WriteDocument(JobDocument.From(status), CliJson.Documents.JobDocument);
        }
        else
        {
            context.WriteLine(
                status.IsFinal ? $"Job {status.Id}: {status.State}" : $"Job {status.Id} was asked to stop; it is {status.State}.");
        }

        return ExitCode.Ok;
    }
}
