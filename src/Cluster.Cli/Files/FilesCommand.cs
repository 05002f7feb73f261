using System.CommandLine;
using Cluster.Files;

namespace Cluster.Cli.Files;

/// <summary><c>cluster files</c>: the files in the cluster's stores.</summary>
internal sealed class FilesCommand : Command
{
    public FilesCommand() : base("files", "Uploads, lists, downloads and deletes the files in the cluster's stores.")
    {
        Add(new FilesPutCommand());
        Add(new FilesListCommand());
        Add(new FilesGetCommand());
        Add(new FilesRemoveCommand());
    }

    /// <summary>Returns the file or folder at a path (null for a glob), and the files that the path matches.</summary>
    public static async Task<(FileEntry? Named, IReadOnlyList<FileEntry> Files)> ExpandAsync(
        ClusterFiles files, string path, CancellationToken cancellationToken)
    {
        var named = await files.FindAsync(path, cancellationToken);
        var all = await files.ListAsync(path, recursive: true, cancellationToken);
        return named is null && all.Count == 0 ? throw NothingAt(path) : (named, all);
    }

    public static CommandFailedException NothingAt(string path) =>
        new(ExitCode.Failed, $"No file matches '{path}'. Run 'cluster files ls' on a folder to see its files.");

    public static string RequireStorePath(string path) => StorePaths.IsStorePath(path)
        ? path
        : throw new CommandFailedException(ExitCode.Usage, $"'{path}' is not in a store. Use a path such as store://main/raw/.");

    /// <summary>Replaces the control characters in a name, which a terminal would execute.</summary>
    public static string Printable(string path) => string.Concat(path.Select(letter => char.IsControl(letter) ? '?' : letter));
}
