using System.CommandLine;
using Cluster.Backup;
using Cluster.Cli.Json;

namespace Cluster.Cli.Backup;

/// <summary><c>cluster recover</c>: recovers from the surviving disks.</summary>
internal sealed class RecoverCommand : CliCommand
{
    private readonly Option<bool> _yes = new("--yes", "-y") { Description = "Do not ask for confirmation." };
    private readonly Option<bool> _dryRun = new("--dry-run") { Description = "Only report what may be lost." };
    private readonly RestartOptions _restart = new();

    private readonly Option<string> _from = new("--from")
    {
        Description = "If the silos hold registers of different clusters, recover the cluster whose registers this silo holds.",
        HelpName = "SILO",
    };

    public RecoverCommand()
        : base("recover", "Recovers from the disks of the running silos and abandons all other disks. All silos restart.")
    {
        Add(_yes);
        Add(_dryRun);
        Add(_from);
        _restart.AddTo(this);
    }

    public override IReadOnlyList<string> Examples => ["cluster recover --dry-run", "cluster recover"];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        RecoveryPlan plan;
        Guid? recovery = null;
        await using (var connection = await context.ConnectAsync(cancellationToken))
        {
            plan = await connection.Client.Backups.PlanRecoveryAsync(context.Arguments.GetValue(_from), cancellationToken);
            foreach (var line in context.Json ? [] : Describe(plan))
                context.WriteLine(line);

            if (!context.Arguments.GetValue(_dryRun))
            {
                Confirm(context);
                recovery = await connection.Client.Backups.RecoverAsync(plan, _restart.TokensAbove(context), cancellationToken);
            }
        }

        var isDone = recovery is { } ordered && await _restart.WaitAsync(context, ordered, cancellationToken);
        if (context.Json)
            context.WriteDocument(RecoverDocument.From(plan, recovery is not null, isDone), CliJson.Documents.RecoverDocument);
        else if (recovery is not null)
            context.WriteLine(isDone ? "Recovered. Versions and fencing tokens are above all earlier ones." : "Recovery requested.");

        return ExitCode.Ok;
    }

    private static IEnumerable<string> Describe(RecoveryPlan plan)
    {
        var all = plan.WholeShards + plan.MinorityShards + plan.LostShards;
        yield return $"The cluster continues from the disks of: {string.Join(", ", plan.Survivors)}.";
        if (plan.GivenUp.Count > 0)
            yield return $"These disks are permanently abandoned, even if they return later: {string.Join(", ", plan.GivenUp)}.";

        if (plan.WholeShards > 0)
        {
            yield return $"{plan.WholeShards} of {all} register shards have a majority. "
                + "They lose nothing, unless the disks are old copies.";
        }

        if (plan.MinorityShards > 0)
        {
            yield return $"{plan.MinorityShards} of {all} register shards have no majority. "
                + "Acknowledged writes that their remaining replicas had missed are lost.";
        }

        if (plan.LostShards > 0)
            yield return $"{plan.LostShards} of {all} register shards have no replica left. All their registers are lost.";

        if (plan.WholeShards < all)
            yield return "A transaction may be left half applied, and a saga may repeat steps or be gone. A backup has neither fault.";

        yield return "All silos restart. Registers in memory are lost; versions and fencing tokens rise.";
    }

    private void Confirm(CommandContext context)
    {
        if (context.Arguments.GetValue(_yes))
            return;

        if (context.Json || !context.Terminal.IsInputInteractive)
        {
            throw new CommandFailedException(
                ExitCode.Usage, "Cannot ask for confirmation with --json or without a terminal. Pass --yes to recover.");
        }

        context.Terminal.Error.Write("Recover? [y/N] ");
        if (context.Terminal.Input.ReadLine()?.Trim().ToLowerInvariant() is not ("y" or "yes"))
            throw new CommandFailedException(ExitCode.Cancelled, "Recovery canceled; nothing was changed.");
    }
}
