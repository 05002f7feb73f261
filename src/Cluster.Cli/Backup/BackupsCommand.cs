using System.CommandLine;
using System.CommandLine.Parsing;
using Cluster.Backup;
using Cluster.Cli.Json;

namespace Cluster.Cli.Backup;

/// <summary><c>cluster backups</c>: the backups in a store.</summary>
internal sealed class BackupsCommand : Command
{
    public BackupsCommand() : base("backups", "Lists and checks the backups in a store, and restores single tables.")
    {
        Add(new BackupsListCommand(checks: false));
        Add(new BackupsListCommand(checks: true));
        Add(new BackupsRestoreCommand());
    }

    /// <summary>
    /// Returns the arguments of <c>backups list</c> for <c>backup list</c>, and null for any other command line. The singular cannot be an
    /// alias, because <c>backup FILE</c> is a command of its own.
    /// </summary>
    public static string[]? FromSingular(ParseResult parsed)
    {
        var command = parsed.CommandResult;
        var file = command.Children.OfType<ArgumentResult>().SelectMany(argument => argument.Tokens).FirstOrDefault()?.Value;
        return command.Command is BackupCommand && new BackupsCommand().Subcommands.Any(verb => verb.Name == file)
            ? [.. parsed.Tokens.Select(token => token == command.IdentifierToken ? "backups" : token.Value)]
            : null;
    }
}

/// <summary><c>cluster backups list</c> and <c>check</c>.</summary>
internal sealed class BackupsListCommand : CliCommand
{
    private readonly bool _checks;

    private readonly Argument<string?> _path = new("PATH")
    {
        Description = "A folder or a backup in a store. The default is the folder of the automatic backups.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    public BackupsListCommand(bool checks) : base(
        checks ? "check" : "list",
        checks
            ? "Reads all copies of tables, repairs them from the tables where it can, and names what cannot be restored."
            : "Lists the backups, the newest first. It does not read the copies of their tables.")
    {
        _checks = checks;
        Add(_path);
    }

    public override IReadOnlyList<string> Examples => [$"cluster backups {Name}", $"cluster backups {Name} store://vault/prod"];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        await using var connection = await context.ConnectAsync(cancellationToken);
        var (path, stored) = (context.Arguments.GetValue(_path), connection.Client.Backups);
        var backups = await (_checks ? stored.CheckAsync(path, cancellationToken) : stored.ListAsync(path, cancellationToken));
        if (context.Json)
        {
            context.WriteDocument([.. backups.Select(StoredBackupDocument.From)], CliJson.Documents.IReadOnlyListStoredBackupDocument);
        }
        else
        {
            foreach (var backup in backups)
                Write(context, backup);

            context.WriteNote(backups.Count == 0 ? "There are no backups." : null);
        }

        var isSound = backups.Count > 0 && backups.All(backup => backup.IsWhole);
        return _checks && !isSound ? ExitCode.Failed : ExitCode.Ok;
    }

    private void Write(CommandContext context, StoredBackup backup)
    {
        if (backup.Summary is not { } summary)
        {
            context.WriteLine($"{backup.Path}  damaged");
            context.WriteLine($"  {backup.Problem}");
            return;
        }

        var state = (backup.IsWhole, _checks) switch
        {
            (false, _) => "incomplete",
            (_, true) => "verified",
            _ => "complete",
        };
        var size = ByteSize.Format(summary.Bytes + summary.Tables.Sum(table => table.Bytes));
        var tables = Plural.Count(summary.Tables.Count, "table");
        context.WriteLine($"{backup.Path}  {state}  {summary.TakenAt:yyyy-MM-dd HH:mm:ss} UTC  {tables}  {size}");
        foreach (var table in summary.Tables.Where(table => (table.Problem ?? table.Warning) is not null))
            context.WriteLine($"  {table.Name}: {table.Problem ?? table.Warning}");
    }
}

/// <summary><c>cluster backups restore FILE TABLE</c>.</summary>
internal sealed class BackupsRestoreCommand : CliCommand
{
    private readonly Argument<string> _file = new("FILE") { Description = "A backup with tables, in a store." };
    private readonly Argument<string> _table = new("TABLE") { Description = "The table's name in the backup." };
    private readonly Option<string?> _as = new("--as") { Description = "Another name for the restored table.", HelpName = "NAME" };

    public BackupsRestoreCommand() : base("restore", "Adds one table of a backup to the running cluster. Nothing else changes.")
    {
        Add(_file);
        Add(_table);
        Add(_as);
    }

    public override IReadOnlyList<string> Examples => ["cluster backups restore store://vault/monday.backup sales --as sales_monday"];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var (file, table) = (context.Arguments.GetRequiredValue(_file), context.Arguments.GetRequiredValue(_table));
        var name = context.Arguments.GetValue(_as) ?? table;
        await using var connection = await context.ConnectAsync(cancellationToken);
        await connection.Client.Backups.RestoreTableAsync(file, table, name, cancellationToken);
        if (context.Json)
            context.WriteDocument(new RestoredTableDocument(file, name), CliJson.Documents.RestoredTableDocument);
        else
            context.WriteLine($"Restored the table {name}.");

        return ExitCode.Ok;
    }
}
