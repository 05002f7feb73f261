using System.CommandLine;
using Cluster.Backup;
using Cluster.Cli.Json;

namespace Cluster.Cli.Backup;

/// <summary><c>cluster restore FILE</c>: continues from a backup.</summary>
internal sealed class RestoreCommand : CliCommand
{
    private readonly Argument<string> _file = new("FILE") { Description = "A file on this machine, written by 'cluster backup'." };
    private readonly Option<bool> _replace = new("--replace") { Description = "Overwrite the cluster's existing data." };
    private readonly RestartOptions _restart = new();

    public RestoreCommand() : base("restore", "Replaces the cluster's state with a backup. All silos restart.")
    {
        Add(_file);
        Add(_replace);
        _restart.AddTo(this);
    }

    public override IReadOnlyList<string> Examples => ["cluster restore monday.backup", "cluster restore monday.backup --replace"];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var file = context.Terminal.FullPath(context.Arguments.GetRequiredValue(_file));
        var summary = await ClusterBackups.VerifyAsync(file, cancellationToken);
        context.WriteNote($"{file}: {BackupCommand.Describe(summary)}");
        Guid restore;
        await using (var connection = await context.ConnectAsync(cancellationToken))
        {
            var progress = new TransferProgress(context, $"of {ByteSize.Format(summary.Bytes)} sent");
            restore = await connection.Client.Backups.RestoreAsync(
                file, context.Arguments.GetValue(_replace), _restart.TokensAbove(context), progress, cancellationToken);
        }

        var isDone = await _restart.WaitAsync(context, restore, cancellationToken);
        if (context.Json)
        {
            context.WriteDocument(new RestoreDocument(BackupDocument.From(file, summary), isDone), CliJson.Documents.RestoreDocument);
        }
        else
        {
            context.WriteLine(isDone ? "Restored. Versions and fencing tokens are above all earlier ones." : "The restore is ordered.");
        }

        return ExitCode.Ok;
    }
}
