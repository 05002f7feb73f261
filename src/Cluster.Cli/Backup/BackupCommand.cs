using System.CommandLine;
using Cluster.Backup;
using Cluster.Cli.Json;
using static Cluster.Cli.Plural;

namespace Cluster.Cli.Backup;

/// <summary><c>cluster backup FILE</c>: saves the state of the running cluster.</summary>
internal sealed class BackupCommand : CliCommand
{
    private readonly Argument<string> _file = new("FILE") { Description = "A file on this machine or in a store, or - for a pipe." };
    private readonly Option<bool> _verify = new("--verify") { Description = "Only verify the file. A local one needs no cluster." };

    private readonly Option<BackupParts[]> _without = new("--without")
    {
        Description = "Leave out tables, reminders, or files: your own in the store main, and tables with a LOCATION. Can be repeated.",
        HelpName = "PART",
    };

    public BackupCommand() : base("backup", "Saves registers, grain storage, tables and reminders to a file, while the cluster runs.")
    {
        Add(_file);
        Add(_verify);
        Add(_without);

        // Scripts for 0.5.0 pass it.
        Add(new Option<bool>("--tables") { Description = "Include the managed tables, as is the default.", Hidden = true });
    }

    public override IReadOnlyList<string> Examples =>
    [
        "cluster backup monday.backup", "cluster backup monday.backup --verify", "cluster backup store://vault/monday.backup",
        "cluster backup monday.backup --without files", "cluster backup - | gzip > monday.backup.gz",
    ];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var file = PathOf(context, _file);
        var verifies = context.Arguments.GetValue(_verify);
        var without = (context.Arguments.GetValue(_without) ?? []).Aggregate(BackupParts.None, (all, part) => all | part);
        var takesOutput = !verifies && BackupPipe.IsStandard(file);
        if (takesOutput && context.Json)
            throw new CommandFailedException(ExitCode.Usage, "The backup and --json cannot share standard output. Omit --json.");

        var access = verifies ? FileAccess.Read : FileAccess.Write;
        using var pipe = await BackupPipe.OpenAsync(context.Terminal, file, access, cancellationToken);
        var summary = verifies
            ? await VerifyAsync(context, file, pipe, cancellationToken)
            : await CreateAsync(context, pipe?.File ?? file, without, cancellationToken);
        if (!verifies && pipe is not null)
            await pipe.SendAsync(cancellationToken);

        if (context.Json)
        {
            context.WriteDocument(BackupDocument.From(file, summary), CliJson.Documents.BackupDocument);
            return ExitCode.Ok;
        }

        Action<string> write = takesOutput ? context.WriteNote : context.WriteLine;
        write($"{file}: {Describe(summary)}");
        write($"{ByteSize.Format(summary.Bytes)}, checksum {summary.Checksum}");
        WriteOmitted(context, summary);
        foreach (var table in summary.Tables.Where(table => table.Warning is not null))
            context.WriteNote($"Warning: the table {table.Name}: {table.Warning}");

        if (summary.AbsentSilos.Count > 0)
            context.WriteNote($"The backup lacks any weaker writes that had reached only {string.Join(", ", summary.AbsentSilos)}.");

        return ExitCode.Ok;
    }

    public static async Task<BackupSummary> VerifyAsync(CommandContext context, string file, BackupPipe? pipe, CancellationToken token)
    {
        if (pipe is not null)
            await pipe.ReceiveAsync(token);
        if (!StorePaths.IsStorePath(file))
            return await ClusterBackups.VerifyAsync(pipe?.File ?? file, token);

        await using var connection = await context.ConnectAsync(token);
        return await connection.Client.Backups.VerifyInStoreAsync(file, token);
    }

    public static string PathOf(CommandContext context, Argument<string> file)
    {
        var path = context.Arguments.GetRequiredValue(file);
        return StorePaths.IsStorePath(path) || BackupPipe.IsStandard(path) ? path : context.Terminal.FullPath(path);
    }

    public static void WriteOmitted(CommandContext context, BackupSummary backup) =>
        context.WriteNote(string.Join($"{Environment.NewLine}  - ", ["Not in this file:", .. backup.Omitted]));

    public static string Describe(BackupSummary backup) =>
        $"the state of {backup.TakenAt:yyyy-MM-dd HH:mm:ss} UTC, with {Count(backup.Registers, "register")}, "
        + $"{Count(backup.TransactionalGrains, "transactional grain")}, {Count(backup.Sagas, "saga")}, "
        + $"{Count(backup.GrainStates, "grain state")} and {Count(backup.Tables.Count, "table")}";

    private static async Task<BackupSummary> CreateAsync(CommandContext context, string file, BackupParts without, CancellationToken token)
    {
        await using var connection = await context.ConnectAsync(token);
        var backups = connection.Client.Backups.Without(without);
        return StorePaths.IsStorePath(file)
            ? await backups.CreateInStoreAsync(file, withTables: true, token)
            : await backups.CreateAsync(file, new TransferProgress(context, "written"), token);
    }
}
