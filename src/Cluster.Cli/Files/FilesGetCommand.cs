using System.CommandLine;
using Cluster.Files;
using Cluster.Shared;

namespace Cluster.Cli.Files;

/// <summary><c>cluster files get SOURCE... [TARGET]</c>: downloads files and folders.</summary>
internal sealed class FilesGetCommand : CliCommand
{
    private readonly Argument<string[]> _paths = new("PATH")
    {
        Description = "Files, folders or globs in a store, and then the local target. Without one, they go into the working directory.",
        Arity = ArgumentArity.OneOrMore,
    };

    public FilesGetCommand() : base("get", "Downloads files and folders from a store. Replaces files of the same name.") => Add(_paths);

    public override IReadOnlyList<string> Examples =>
    [
        "cluster files get store://main/raw/sales.csv",
        "cluster files get 'store://main/raw/*.csv' downloads/",
        "cluster files get store://main/exports exports",
    ];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var paths = context.Arguments.GetRequiredValue(_paths);
        var hasTarget = paths.Length > 1 && !StorePaths.IsStorePath(paths[^1]);
        var sources = Array.ConvertAll(hasTarget ? paths[..^1] : paths, FilesCommand.RequireStorePath);
        if (paths[^1] == "-")
            throw new CommandFailedException(ExitCode.Usage, "Downloading to standard output is not supported. Name a file or a folder.");

        var target = context.Terminal.FullPath(hasTarget ? paths[^1] : ".");
        var isFolder = sources.Length > 1 || Directory.Exists(target) || Path.EndsInDirectorySeparator(target);
        await using var connection = await context.ConnectAsync(cancellationToken);
        var transfers = new List<Transfer>();
        foreach (var source in sources)
        {
            var (named, files) = await FilesCommand.ExpandAsync(connection.Client.Files, source, cancellationToken);
            transfers.AddRange(files.Select(file => new Transfer(file.Path, TargetOf(file, named), file.Length)));
        }

        var clash = transfers.DistinctBy(transfer => transfer.From).GroupBy(transfer => transfer.To, StringComparer.OrdinalIgnoreCase)
            .FirstOrDefault(same => !OperatingSystem.IsLinux() && same.Count() > 1);
        if (clash is not null)
        {
            throw new CommandFailedException(
                ExitCode.Failed,
                $"{FilesCommand.Printable(string.Join(" and ", clash.Select(one => one.From)))} "
                + "would be the same file on this machine. Nothing was downloaded. Download them one by one, under different names.");
        }

        return await Transfer.RunAsync(context, transfers, connection.Client.Files.GetAsync, cancellationToken);

        string TargetOf(FileEntry file, FileEntry? named) => named switch
        {
            { IsFolder: true } => Below(hasTarget ? target : Below(target, named.Name), file.Path[named.Path.Length..]),
            not null when !isFolder => target,
            _ => Below(target, file.Name),
        };
    }

    /// <summary>Other programs can give an object any name, including one that leads out of the folder.</summary>
    private static string Below(string folder, string name) =>
        name.Split('/').Any(IsInvalid)
            ? throw new CommandFailedException(
                ExitCode.Failed, $"'{FilesCommand.Printable(name)}' is not a valid file name on this machine. Nothing was downloaded.")
            : Path.GetFullPath(name, folder);

    private static bool IsInvalid(string name) =>
        name is "" or "." or ".." || (Disk.HasWindowsRules ? WindowsNames.IsForbidden(name) : name.Contains('\0'));
}
