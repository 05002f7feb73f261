using System.CommandLine;
using Cluster.Backup;
using Cluster.Cli.Json;

namespace Cluster.Cli.Backup;

/// <summary><c>cluster backup FILE</c>: saves the state of the running cluster.</summary>
internal sealed class BackupCommand : CliCommand
{
    private readonly Argument<string> _file = new("FILE") { Description = "The backup file on this machine. Replaces an existing backup." };
    private readonly Option<bool> _verify = new("--verify") { Description = "Only verify the file. Needs no cluster." };

    public BackupCommand() : base("backup", "Saves registers, transactions, sagas and grain storage to a file, while the cluster runs.")
    {
        Add(_file);
        Add(_verify);
    }

    public override IReadOnlyList<string> Examples => ["cluster backup monday.backup", "cluster backup monday.backup --verify"];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var file = PathOf(context, _file);
        var summary = context.Arguments.GetValue(_verify)
            ? await ClusterBackups.VerifyAsync(file, cancellationToken)
            : await CreateAsync(context, file, cancellationToken);
        if (context.Json)
        {
            context.WriteDocument(BackupDocument.From(file, summary), CliJson.Documents.BackupDocument);
            return ExitCode.Ok;
        }

        context.WriteLine($"{file}: {Describe(summary)}");
        context.WriteLine($"{ByteSize.Format(summary.Bytes)}, checksum {summary.Checksum}");
        WriteOmitted(context, summary);
        if (summary.AbsentSilos.Count > 0)
            context.WriteNote($"The backup lacks any weaker writes that had reached only {string.Join(", ", summary.AbsentSilos)}.");

        return ExitCode.Ok;
    }

    /// <summary>Leaves a store path unchanged, so that the client's error shows it as typed.</summary>
    public static string PathOf(CommandContext context, Argument<string> file)
    {
        var path = context.Arguments.GetRequiredValue(file);
        return StorePaths.IsStorePath(path) ? path : context.Terminal.FullPath(path);
    }

    public static void WriteOmitted(CommandContext context, BackupSummary backup) =>
        context.WriteNote(string.Join($"{Environment.NewLine}  - ", ["Not in this file:", .. backup.Omitted]));

    public static string Describe(BackupSummary backup) =>
        $"the state of {backup.TakenAt:yyyy-MM-dd HH:mm:ss} UTC, with {Count(backup.Registers, "register")}, "
        + $"{Count(backup.TransactionalGrains, "transactional grain")}, {Count(backup.Sagas, "saga")} "
        + $"and {Count(backup.GrainStates, "grain state")}";

    private static string Count(long number, string what) => $"{number:N0} {what}{(number == 1 ? "" : "s")}";

    private static async Task<BackupSummary> CreateAsync(CommandContext context, string file, CancellationToken cancellationToken)
    {
        await using var connection = await context.ConnectAsync(cancellationToken);
        return await connection.Client.Backups.CreateAsync(file, new TransferProgress(context, "written"), cancellationToken);
    }
}
