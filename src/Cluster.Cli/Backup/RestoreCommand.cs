using System.CommandLine;
using Cluster.Backup;
using Cluster.Cli.Json;
using Cluster.Sql;

namespace Cluster.Cli.Backup;

/// <summary><c>cluster restore FILE</c>: restores a backup.</summary>
internal sealed class RestoreCommand : CliCommand
{
    private readonly Argument<string> _file = new("FILE") { Description = "A backup on this machine or in a store, or - for a pipe." };
    private readonly Option<bool> _replace = new("--replace") { Description = "Overwrite the cluster's existing data." };
    private readonly Option<bool> _skipDamaged = new("--skip-damaged") { Description = "Restore without the tables that are damaged." };
    private readonly RestartOptions _restart = new();

    public RestoreCommand() : base("restore", "Replaces the cluster's state with a backup. All silos restart.")
    {
        Add(_file);
        Add(_replace);
        Add(_skipDamaged);
        _restart.AddTo(this);
    }

    public override IReadOnlyList<string> Examples => ["cluster restore monday.backup", "cluster restore monday.backup --replace"];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var file = BackupCommand.PathOf(context, _file);
        using var pipe = await BackupPipe.OpenAsync(context.Terminal, file, FileAccess.Read, cancellationToken);
        var skipsDamaged = context.Arguments.GetValue(_skipDamaged) && StorePaths.IsStorePath(file);
        var summary = skipsDamaged
            ? await CheckAsync(context, file, cancellationToken)
            : await BackupCommand.VerifyAsync(context, file, pipe, cancellationToken);
        context.WriteNote($"{file}: {BackupCommand.Describe(summary)}");
        BackupCommand.WriteOmitted(context, summary);
        Guid restore;
        await using (var connection = await context.ConnectAsync(cancellationToken))
        {
            var progress = new TransferProgress(context, $"of {ByteSize.Format(summary.Bytes)} sent");
            var backups = connection.Client.Backups;
            var (replace, tokensAbove) = (context.Arguments.GetValue(_replace), _restart.TokensAbove(context));
            restore = skipsDamaged
                ? await backups.RestoreIntactAsync(file, replace, tokensAbove, cancellationToken)
                : await backups.RestoreAsync(pipe?.File ?? file, replace, tokensAbove, progress, cancellationToken);
        }

        var isDone = await _restart.WaitAsync(context, restore, cancellationToken);
        var unreadable = isDone ? await CheckTablesAsync(context, cancellationToken) : null;
        if (context.Json)
        {
            context.WriteDocument(
                new RestoreDocument(BackupDocument.From(file, summary), isDone, unreadable), CliJson.Documents.RestoreDocument);
        }
        else
        {
            context.WriteLine(isDone ? "Restored. Versions and fencing tokens are above all earlier ones." : "Restore requested.");
        }

        return ExitCode.Ok;
    }

    private static async Task<BackupSummary> CheckAsync(CommandContext context, string file, CancellationToken cancellationToken)
    {
        await using var connection = await context.ConnectAsync(cancellationToken);
        var found = (await connection.Client.Backups.CheckAsync(file, cancellationToken)).FirstOrDefault(backup => backup.Path == file);
        var summary = found?.Summary ?? await connection.Client.Backups.VerifyInStoreAsync(file, cancellationToken);
        foreach (var table in summary.Tables.Where(table => table.Problem is not null))
            context.WriteNote($"Warning: the table {table.Name} is left out. {table.Problem}");

        return summary;
    }

    /// <summary>Warns of the restored tables that cannot be read, and returns their names. Returns null if the check fails.</summary>
    private static async Task<IReadOnlyList<string>?> CheckTablesAsync(CommandContext context, CancellationToken cancellationToken)
    {
        try
        {
            await using var connection = await context.ConnectAsync(cancellationToken);
            var tables = await connection.Client.Tables.ListAsync(cancellationToken);
            var unreadable = tables.Where(table => table is { Kind: SqlTableKind.Table, Error: not null }).ToList();
            unreadable.ForEach(table => context.WriteNote($"Warning: the table {table.Name} cannot be read. {table.Error}"));
            return [.. unreadable.Select(table => table.Name)];
        }
        catch (Exception e) when (e is ClusterException or CommandFailedException { ExitCode: ExitCode.NoCluster })
        {
            // The restore has taken effect, so the command must not fail.
            context.WriteNote($"Warning: the files of tables were not checked. {e.Message}");
            return null;
        }
    }
}
