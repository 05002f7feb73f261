using System.CommandLine;
using System.Globalization;
using Cluster.Cli.Json;
using Cluster.Locks;
using Cluster.Shared;
using Spectre.Console;

namespace Cluster.Cli.Locks;

/// <summary><c>cluster lock list</c>: the locks in use.</summary>
internal sealed class LockListCommand : CliCommand
{
    private readonly Option<string> _prefix = new("--prefix")
    {
        Description = "List only names that start with this prefix.",
        HelpName = "TEXT",
        DefaultValueFactory = _ => "",
    };

    private readonly IntegerOption _limit = new(
        "--limit", "N", min: 1, max: 100_000, byDefault: 1000, "The maximum number of locks to list, 1 to 100000. Default: 1000.");

    public LockListCommand() : base("list", "Lists the locks and semaphores in use, sorted by name.")
    {
        Add(_prefix);
        Add(_limit);
    }

    public override IReadOnlyList<string> Examples =>
        ["cluster lock list --prefix orders/", "cluster lock list --json | jq -r '.[] | select(.waiters != []).name'"];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var limit = context.Arguments.GetValue(_limit);
        await using var connection = await context.ConnectAsync(cancellationToken);
        var locks = await connection.Client.Locks.ListAsync(context.Arguments.GetValue(_prefix) ?? "", limit, cancellationToken);
        if (context.Json)
            context.WriteDocument([.. locks.Select(LockInUse.From)], CliJson.Documents.IReadOnlyListLockInUse);
        else if (locks.Count == 0)
            context.WriteLine("No such lock is in use.");
        else
            context.Terminal.OutputConsole().Write(Table(locks));

        if (locks.Count == limit)
            context.WriteNote($"Showing the first {limit}; there may be more. Raise --limit or filter with --prefix.");

        return ExitCode.Ok;
    }

    /// <summary>One row per holder. A lock's first row shows the number of waiters.</summary>
    private static Table Table(IReadOnlyList<LockStatus> locks)
    {
        var table = PlainTable.Create("NAME", "MODE", "HOLDER", "TOKEN", "HELD FOR", "LEASE LEFT", "WAITERS");
        foreach (var status in locks)
        {
            var name = NameArgument.Display(status.Name);
            var waiters = status.Waiters.Count.ToString(CultureInfo.InvariantCulture);
            if (status.Holders.Count == 0)
                table.AddRow(new Text(name), new Text("-"), new Text("-"), new Text("-"), new Text("-"), new Text("-"), new Text(waiters));

            for (var i = 0; i < status.Holders.Count; i++)
            {
                var holder = status.Holders[i];
                table.AddRow(
                    new Text(name),
                    new Text(LockText.Mode(holder.Mode, holder.Permits)),
                    new Text(LockText.Client(holder.Client, holder.Owner)),
                    new Text(LockInUse.Token(holder.FencingToken)),
                    new Text(Duration.Format(holder.HeldFor)),
                    new Text(Duration.Format(holder.LeaseLeft)),
                    new Text(i == 0 ? waiters : ""));
            }
        }

        return table;
    }
}
