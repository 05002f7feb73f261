using System.CommandLine;
using System.Globalization;
using Cluster.Backup;

namespace Cluster.Cli.Backup;

/// <summary>The options of <c>restore</c> and <c>recover</c>, and their wait for the silos to restart.</summary>
internal sealed class RestartOptions
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private readonly Option<bool> _noWait = new("--no-wait") { Description = "Return without waiting for the silos to restart." };

    private readonly IntegerOption _timeout = new(
        "--timeout", "SECONDS", min: 1, max: 86_400, byDefault: 600,
        "How long to wait for the restart. On timeout, the exit code is 4 and the restart continues.");

    private readonly Option<long> _tokensAbove = new("--tokens-above")
    {
        Description = "A fencing token that all later ones must exceed, such as the highest that a resource has seen.",
        HelpName = "TOKEN",
        CustomParser = result =>
        {
            if (!long.TryParse(result.Tokens[0].Value, NumberStyles.None, CultureInfo.InvariantCulture, out var token))
                result.AddError($"--tokens-above {result.Tokens[0].Value} is not a fencing token. Use a number such as 1099511627777.");

            return token;
        },
    };

    public void AddTo(Command command)
    {
        command.Add(_tokensAbove);
        command.Add(_noWait);
        command.Add(_timeout);
    }

    public long TokensAbove(CommandContext context) => context.Arguments.GetValue(_tokensAbove);

    /// <summary>Waits for a requested restore to complete. Returns false only with <c>--no-wait</c>.</summary>
    /// <exception cref="CommandFailedException">The restore was abandoned (exit code 1), or timed out (exit code 4).</exception>
    public async Task<bool> WaitAsync(CommandContext context, Guid restore, CancellationToken cancellationToken)
    {
        context.WriteNote("All silos are stopping. Start them again unless a supervisor restarts them.");
        if (context.Arguments.GetValue(_noWait))
            return false;

        var seconds = context.Arguments.GetValue(_timeout);
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(seconds), context.Terminal.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, deadline.Token);
        var lastStatus = "No silo has responded yet.";
        try
        {
            while (true)
            {
                await Task.Delay(PollInterval, context.Terminal.Time, either.Token);
                switch (await TryAskAsync(context, restore, either.Token))
                {
                    case { Stage: RestoreStage.Done }:
                        return true;
                    case { Stage: RestoreStage.Abandoned } abandoned:
                        throw new CommandFailedException(ExitCode.Failed, $"The new state did not take effect. {abandoned.Reason}");
                    case { Reason: { } reason } when reason != lastStatus:
                        context.WriteNote(lastStatus = reason);
                        break;
                }
            }
        }
        catch (OperationCanceledException) when (either.IsCancellationRequested)
        {
            throw cancellationToken.IsCancellationRequested
                ? new CommandFailedException(ExitCode.Cancelled, "Stopped waiting. The silos will still restart with the new state.")
                : new CommandFailedException(
                    ExitCode.Unknown, $"Timed out after {seconds} s; the restart continues. {lastStatus} See 'cluster logs silo'.");
        }
    }

    /// <summary>Reconnects each time, because the silos of an earlier connection have restarted.</summary>
    private static async Task<RestoreStatus?> TryAskAsync(CommandContext context, Guid restore, CancellationToken cancellationToken)
    {
        try
        {
            await using var connection = await context.ConnectAsync(cancellationToken);
            return await connection.Client.Backups.GetStatusAsync(restore, cancellationToken);
        }
        catch (Exception restarting) when (restarting is ClusterException or CommandFailedException { ExitCode: ExitCode.NoCluster })
        {
            return null;
        }
    }
}
