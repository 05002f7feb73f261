using System.CommandLine;
using System.Globalization;
using Cluster.Locks;

namespace Cluster.Cli.Locks;

/// <summary><c>cluster lock run</c>: runs a command for as long as a lock is held, and no longer.</summary>
internal sealed class LockRunCommand : CliCommand
{
    /// <summary>The variables that pass the lock's name and fencing token to COMMAND.</summary>
    internal const string NameVariable = "CLUSTER_LOCK_NAME";
    internal const string TokenVariable = "CLUSTER_FENCING_TOKEN";

    private readonly NameArgument _name = NameArgument.OfLock();

    private readonly Argument<string[]> _command = new("COMMAND")
    {
        Description = "The command to run and its arguments. Put -- before it.",
        Arity = ArgumentArity.OneOrMore,
    };

    private readonly NullableIntegerOption _timeout = new(
        "--timeout", "SECONDS", min: 0, max: 86_400,
        "How long to wait for the lock, 0 to 86400; 0 acquires it only if it is free. Default: no limit.");

    private readonly Option<bool> _shared = new("--shared") { Description = "Acquire a shared (read) lock instead of an exclusive one." };

    private readonly NullableIntegerOption _limit = new(
        "--limit", "N", min: 1, max: 1_000_000,
        "Treat NAME as a semaphore with N permits in total. All its users must specify the same N.");

    private readonly NullableIntegerOption _permits = new(
        "--permits", "N", min: 1, max: 1_000_000, "How many of the semaphore's permits to acquire. Default: 1.");

    private readonly IntegerOption _killAfter = new(
        "--kill-after", "SECONDS", min: 0, max: 3600, byDefault: 5,
        "The time between SIGTERM and SIGKILL for a COMMAND that has lost its lock, 0 to 3600. Default: 5.");

    public LockRunCommand() : base("run", "Runs a command under a lock, and stops it if the lock is lost.")
    {
        Validators.Add(result =>
        {
            var limit = result.GetValue(_limit);
            var permits = result.GetValue(_permits);
            if (permits is not null && limit is null)
                result.AddError("--permits needs --limit, the semaphore's total number of permits.");
            else if (permits > limit)
                result.AddError($"--permits {permits} exceeds --limit {limit}. Request at most {limit}.");
            else if (limit is not null && result.GetValue(_shared))
                result.AddError("--shared is for locks and --limit is for semaphores. Use only one of them.");
        });
        Add(_name);
        Add(_command);
        Add(_timeout);
        Add(_shared);
        Add(_limit);
        Add(_permits);
        Add(_killAfter);
    }

    public override IReadOnlyList<string> Examples =>
    [
        "cluster lock run nightly --timeout 0 -- ./report.sh",
        "cluster lock run schema --shared -- psql -f query.sql",
        "cluster lock run gpu --limit 4 --permits 2 -- python train.py",
        $"cluster lock run deploy -- sh -c 'deploy --fence \"${TokenVariable}\"'",
    ];

    /// <summary>COMMAND handles signals, without a time limit.</summary>
    public override TimeSpan? TerminationTimeout => null;

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        using var interruption = new Interruption(terminalAttached: !Console.IsInputRedirected, cancellationToken);
        await using var connection = await context.ConnectAsync(interruption.Token);
        await using var held = await AcquireAsync(context, connection.Client.Locks, interruption.Token);
        var command = context.Arguments.GetRequiredValue(_command);
        using var guarded = GuardedProcess.Start(command, context.Terminal.WorkingDirectory, new Dictionary<string, string>
        {
            [NameVariable] = held.Name,
            [TokenVariable] = held.FencingToken.ToString(CultureInfo.InvariantCulture),
        });
        interruption.ForwardTo(guarded.Id);
        var exitCode = await guarded.WaitAsync(TimeSpan.FromSeconds(context.Arguments.GetValue(_killAfter)), held.Lost);
        return held.Lost.IsCancellationRequested
            ? throw new CommandFailedException(
                ExitCode.LockLost,
                $"The lock {NameArgument.Display(held.Name)} with token {held.FencingToken} was lost, "
                + $"so {command[0]} was stopped (exit code {exitCode}).")
            : exitCode;
    }

    private async Task<LockHandle> AcquireAsync(CommandContext context, ClusterLocks locks, CancellationToken cancellationToken)
    {
        var name = context.Arguments.GetRequiredValue(_name);
        var seconds = context.Arguments.GetValue(_timeout);
        var timeout = seconds is { } limited ? TimeSpan.FromSeconds(limited) : Timeout.InfiniteTimeSpan;
        var handle = context.Arguments.GetValue(_limit) is { } limit
            ? await locks.Semaphore(name, limit).TryAcquireAsync(timeout, context.Arguments.GetValue(_permits) ?? 1, cancellationToken)
            : context.Arguments.GetValue(_shared)
                ? await locks.ReaderWriterLock(name).TryAcquireReadLockAsync(timeout, cancellationToken)
                : await locks.TryAcquireAsync(name, timeout, cancellationToken);
        return handle ?? throw new CommandFailedException(
            ExitCode.LockTimeout,
            $"The lock {NameArgument.Display(name)} could not be acquired "
            + $"{(seconds == 0 ? "immediately" : $"within {seconds} s")}; the command was not started. "
            + "Run 'cluster lock show' to see who holds it.");
    }
}
