using System.CommandLine;

namespace Cluster.Cli.Files;

/// <summary><c>cluster files put SOURCE... TARGET</c>: uploads files and folders.</summary>
internal sealed class FilesPutCommand : CliCommand
{
    private readonly Argument<string[]> _paths = new("PATH")
    {
        Description = "Local files or folders, and then the target in a store. For a folder, its contents go into the target.",
        Arity = ArgumentArity.OneOrMore,
    };

    public FilesPutCommand() : base("put", "Uploads files and folders to a store. Replaces files of the same name.")
    {
        Add(_paths);
        Add(new IfMatchOption());
    }

    public override IReadOnlyList<string> Examples =>
    [
        "cluster files put sales.csv store://main/raw/sales.csv",
        "cluster files put *.csv store://main/raw/",
        "cluster files put exports store://main/exports",
    ];

    public override async Task<int> RunAsync(CommandContext context, CancellationToken cancellationToken)
    {
        var paths = context.Arguments.GetRequiredValue(_paths);
        if (paths is not [.. { Length: > 0 } sources, var target] || !StorePaths.IsStorePath(target)
            || sources.Any(source => source.Length == 0 || StorePaths.IsStorePath(source)))
        {
            throw new CommandFailedException(ExitCode.Usage, $"Name local files first and a path in a store last, as in: {Examples[0]}");
        }

        var folder = target.EndsWith('/') ? target : target + "/";
        var transfers = sources.SelectMany(source => Expand(context.Terminal.FullPath(source), folder)).ToList();
        if (transfers.Count > 1 && context.IfMatch is not null)
            throw new CommandFailedException(ExitCode.Usage, "--if-match names the state of one file. Name only that file.");

        await using var connection = await context.ConnectAsync(cancellationToken);
        var files = connection.Client.Files.IfMatch(context.IfMatch);
        if (target != folder)
        {
            var existing = await files.FindAsync(target, cancellationToken);
            if (sources is [var only] && File.Exists(context.Terminal.FullPath(only)) && existing is not { IsFolder: true })
                transfers[0] = transfers[0] with { To = target };
            else if (existing is { IsFolder: false })
                throw new CommandFailedException(ExitCode.Usage, $"'{target}' is a file. Name a folder as the target of several files.");
        }

        return await Transfer.RunAsync(context, transfers, files.PutAsync, cancellationToken);
    }

    private static List<Transfer> Expand(string source, string target)
    {
        // The shells of Windows leave wildcards to the program.
        IEnumerable<FileSystemInfo> entries = File.Exists(source) ? [new FileInfo(source)]
            : Directory.Exists(source) ? new DirectoryInfo(source).GetFileSystemInfos()
            : Directory.GetParent(source) is { Exists: true } parent ? parent.GetFiles(Path.GetFileName(source))
            : Array.Empty<FileSystemInfo>();
        return Walk(entries, target).ToList() is { Count: > 0 } found
            ? found
            : throw new CommandFailedException(ExitCode.Usage, $"'{source}' does not exist or has no files. Nothing was uploaded.");
    }

    private static IEnumerable<Transfer> Walk(IEnumerable<FileSystemInfo> entries, string target) =>
        entries.OrderBy(entry => entry.Name, StringComparer.Ordinal).SelectMany(entry => entry switch
        {
            FileInfo file => [new Transfer(file.FullName, target + file.Name, file.Length)],

            // The local cluster's own folder holds its passwords, and the store itself.
            { Name: ".cluster" } => [],
            DirectoryInfo { LinkTarget: null } folder => Walk(folder.GetFileSystemInfos(), $"{target}{folder.Name}/"),
            _ => throw new CommandFailedException(
                ExitCode.Usage, $"'{entry.FullName}' is a link to a folder, which could form a loop. Upload the folders separately."),
        });
}
