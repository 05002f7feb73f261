using System.CommandLine;
using Cluster.Cli.Json;
using Cluster.Locks;
using Cluster.Shared;

namespace Cluster.Cli.Locks;

/// <summary><c>cluster lock break NAME --reason TEXT</c>: forces a lock open.</summary>
internal sealed class LockBreakCommand : CliCommand
{
    private readonly NameArgument _name = NameArgument.OfLock();
    private readonly Option<bool> _semaphore = NameArgument.SemaphoreOption();
    private readonly Option<bool> _yes = new("--yes", "-y") { Description = "Do not ask for confirmation." };

    private readonly Option<string> _reason = new("--reason")
    {
        Description = "The reason to record in the audit trail.",
        HelpName = "TEXT",
        Required = true,
    };

    public LockBreakCommand() : base("break", "Forcibly releases a lock, and records who broke it and why.")
    {
        _reason.Validators.Add(result =>
        {
            if (string.IsNullOrWhiteSpace(result.GetValueOrDefault<string?>()))
                result.AddError("--reason must not be empty.");
        });
        Add(_name);
        Add(_reason);
        Add(_semaphore);
        Add(_yes);
        Add(new IfMatchOption());
    }

    public override IReadOnlyList<string> Examples => ["cluster lock break orders/42 --reason 'the worker hangs, ticket 17'"];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var name = context.Arguments.GetRequiredValue(_name);
        var isSemaphore = context.Arguments.GetValue(_semaphore);
        await using var connection = await context.ConnectAsync(cancellationToken);
        var locks = connection.Client.Locks;
        var (reason, seen) = (context.Arguments.GetRequiredValue(_reason), context.IfMatch);
        if (!context.Arguments.GetValue(_yes))
        {
            if (await locks.DescribeAsync(name, isSemaphore, cancellationToken) is not { Holders.Count: > 0 } held)
                throw NotHeld(name);

            Confirm(context, held);
            seen ??= held.ETag;
        }

        var broken = await locks.IfMatch(seen).BreakAsync(name, reason, by: null, isSemaphore, cancellationToken)
            ?? throw NotHeld(name);
        if (context.Json)
        {
            context.WriteDocument(BrokenLock.From(broken), CliJson.Documents.BrokenLock);
        }
        else
        {
            context.WriteLine(
                $"Broke {NameArgument.Display(name)}, held by {string.Join(", ", broken.Holders)}: "
                + $"tokens up to {broken.Through} are revoked.");
        }

        return ExitCode.Ok;
    }

    private static CommandFailedException NotHeld(string name) =>
        new(ExitCode.Failed, $"No client holds {NameArgument.Display(name)}; nothing was broken.");

    private static void Confirm(CommandContext context, LockStatus held)
    {
        if (context.Json || !context.Terminal.IsInputInteractive)
        {
            throw new CommandFailedException(
                ExitCode.Usage, "Cannot ask for confirmation with --json or without a terminal. Pass --yes to break the lock.");
        }

        LockShowCommand.Write(context, held);
        context.Terminal.Error.Write(
            "Work these holders do without checking their fencing tokens may conflict with the next holder. Break it? [y/N] ");
        if (context.Terminal.Input.ReadLine()?.Trim().ToLowerInvariant() is not ("y" or "yes"))
            throw new CommandFailedException(ExitCode.Cancelled, "Canceled; the lock was not broken.");
    }
}
