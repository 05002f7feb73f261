using System.CommandLine;
using Cluster.Cli.Json;
using Cluster.Data;

namespace Cluster.Cli.Jobs;

/// <summary>Starts a job, shows its progress, and shows its result; Ctrl+C cancels it.</summary>
internal sealed class JobRun
{
    /// <summary>How long after Ctrl+C the cluster may take to end the job.</summary>
    private static readonly TimeSpan CancelTimeout = TimeSpan.FromSeconds(10);

    private readonly Option<bool> _noWait = new("--no-wait")
    {
        Description = "Start the job, print its ID and return. Check it with 'cluster jobs show ID'.",
    };

    /// <summary>Exceeds a job's start plus <see cref="CancelTimeout"/>, so that the command can report the outcome.</summary>
    public static TimeSpan TerminationTimeout => CancelTimeout + TimeSpan.FromSeconds(15);

    public void AddTo(Command command) => command.Add(_noWait);

    public async Task<int> RunAsync(CommandContext context, JobOptions options, CancellationToken cancellationToken)
    {
        await using var connection = await context.ConnectAsync(cancellationToken);
        return await RunAsync(context, connection.Client.Data, options, cancellationToken);
    }

    public async Task<int> RunAsync(CommandContext context, ClusterData data, JobOptions options, CancellationToken cancellationToken)
    {
        if (await data.CheckAsync(options, CancellationToken.None) is { } problem)
            throw new CommandFailedException(ExitCode.Failed, problem.Message);

        // Canceling the start could leave an orphaned job. The call is short, and a Ctrl+C during it cancels the job as soon as it has an
        // ID.
        var job = await data.StartAsync(options, CancellationToken.None);
        if (context.Arguments.GetValue(_noWait))
        {
            Show(context, await job.GetStatusAsync(CancellationToken.None), started: true);
            return ExitCode.Ok;
        }

        var last = await FollowAsync(context, job, cancellationToken);
        if (last.State == JobState.Cancelled)
        {
            throw new CommandFailedException(
                cancellationToken.IsCancellationRequested ? ExitCode.Cancelled : ExitCode.Failed,
                $"Job {last.Id} was canceled; no result file was written.");
        }

        if (last.State == JobState.Failed)
            throw new CommandFailedException(ExitCode.Failed, $"Job {last.Id} failed: {last.Error}");

        if (cancellationToken.IsCancellationRequested)
            context.WriteNote("The job finished before it could be canceled.");

        Show(context, last, started: false);
        return ExitCode.Ok;
    }

    /// <summary>Shows the progress until the job has ended; on Ctrl+C cancels it and waits for its end.</summary>
    internal static Task<JobStatus> FollowAsync(CommandContext context, DataJob job, CancellationToken cancellationToken) =>
        JobProgress.ShowAsync(context, show => WatchAsync(job, show, cancellationToken));

    private static async Task<JobStatus> WatchAsync(DataJob job, Action<JobStatus> show, CancellationToken cancellationToken)
    {
        try
        {
            return await WatchToEndAsync(job, show, cancellationToken);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            using var deadline = new CancellationTokenSource(CancelTimeout);
            try
            {
                await job.CancelAsync(deadline.Token);
                return await WatchToEndAsync(job, show, deadline.Token);
            }
            catch (Exception e) when (e is OperationCanceledException or ClusterException)
            {
                throw new OutcomeUnknownException(
                    $"Cancellation of job {job.Id} was requested but not confirmed within {CancelTimeout.TotalSeconds:0} s. "
                    + $"See 'cluster jobs show {job.Id}'.",
                    e);
            }
        }
    }

    private static async Task<JobStatus> WatchToEndAsync(DataJob job, Action<JobStatus> show, CancellationToken cancellationToken)
    {
        await foreach (var status in job.WatchAsync(cancellationToken))
        {
            show(status);
            if (status.IsFinal)
                return status;
        }

        return await job.GetStatusAsync(cancellationToken);
    }

    private static void Show(CommandContext context, JobStatus status, bool started)
    {
        if (context.Json)
            context.WriteDocument(JobDocument.From(status), CliJson.Documents.JobDocument);
        else if (started)
            context.WriteLine(status.Id);
        else
            JobReport.Write(context.Terminal, status);
    }
}
