using System.CommandLine;
using Cluster.Transactions;

namespace Cluster.Cli.Transactions;

/// <summary><c>cluster tx resolve NAME</c>: makes the participants resolve a transaction immediately.</summary>
internal sealed class TransactionResolveCommand : CliCommand
{
    private readonly Argument<string> _name = TransactionShowCommand.NameArgument();

    private readonly IntegerOption _timeout = new(
        "--timeout", "SECONDS", min: 1, max: 600, byDefault: 10, "How many seconds to wait for the outcome, 1 to 600. Default: 10.");

    public TransactionResolveCommand()
        : base(
            "resolve",
            "Asks the participants of an undecided transaction to finish it now, and prints the outcome. Cannot force an outcome.")
    {
        Add(_name);
        Add(_timeout);
    }

    public override IReadOnlyList<string> Examples =>
        ["cluster tx resolve 5d2e41-17-1", "cluster tx list --state prepared --json | jq -r '.[].name' | xargs -n1 cluster tx resolve"];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var name = context.Arguments.GetRequiredValue(_name);
        var timeout = TimeSpan.FromSeconds(context.Arguments.GetValue(_timeout));
        await using var connection = await context.ConnectAsync(cancellationToken);
        var status = await connection.Client.Transactions.FinishAsync(name, timeout, cancellationToken)
            ?? throw TransactionShowCommand.NotRemembered(name);
        if (status.State == TransactionState.Active)
        {
            throw new CommandFailedException(
                ExitCode.Failed, $"Transaction {name} is still running: its code has not requested a commit yet. Nothing was done.");
        }

        if (!status.IsDecided)
        {
            throw new CommandFailedException(
                ExitCode.Failed,
                $"Transaction {name} is still undecided after {timeout.TotalSeconds:0} s. "
                + "It will be decided as soon as a majority of silos is reachable. See 'cluster status'.");
        }

        TransactionShowCommand.Write(context, status);
        return ExitCode.Ok;
    }
}
