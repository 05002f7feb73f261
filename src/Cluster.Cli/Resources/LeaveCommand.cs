using System.CommandLine;
using Cluster.Cli.Json;

namespace Cluster.Cli.Resources;

/// <summary><c>cluster leave SILO</c>: moves a silo's replicas away, so that it can be removed for good.</summary>
internal sealed class LeaveCommand : CliCommand
{
    private readonly Argument<string> _silo = new("SILO") { Description = "The name of the silo; see 'cluster status'." };

    public LeaveCommand() : base("leave", "Moves a silo's replicas to the other silos. You can then stop it and delete its disk.") =>
        Add(_silo);

    public override IReadOnlyList<string> Examples => ["cluster leave silo-4"];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var silo = context.Arguments.GetRequiredValue(_silo);
        await using var connection = await context.ConnectAsync(cancellationToken);
        await connection.Client.Silos.LeaveAsync(silo, cancellationToken);
        if (context.Json)
            context.WriteDocument(new ActionDocument("leave", silo, []), CliJson.Documents.ActionDocument);
        else
            context.WriteLine($"{silo} holds no replicas. Stop it now; if it starts again, it rejoins.");

        return ExitCode.Ok;
    }
}
