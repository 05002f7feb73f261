namespace Cluster.Cli.Jobs;

/// <summary>Makes a job's paths absolute for the silos, and rejects missing ones before the job starts.</summary>
internal static class InputPaths
{
    private static readonly char[] GlobCharacters = ['*', '?', '['];

    /// <summary>Makes each local path absolute. The silos check store paths.</summary>
    /// <exception cref="CommandFailedException">A path does not exist (exit code 2).</exception>
    public static IReadOnlyList<string> Resolve(IEnumerable<string> paths, Terminal terminal) =>
        [.. paths.Select(path => StorePaths.IsStorePath(path) ? path : Resolve(path, terminal))];

    /// <summary>The result file's path, made absolute.</summary>
    /// <exception cref="CommandFailedException">Its folder does not exist, or it is a folder itself (exit code 2).</exception>
    public static string? ResolveOutput(string? path, Terminal terminal)
    {
        if (path is null || StorePaths.IsStorePath(path))
            return path;

        var full = terminal.FullPath(path);
        if (Directory.Exists(full))
            throw Refused($"--out {path} is a folder. Specify a file name.");

        return Directory.Exists(Path.GetDirectoryName(full))
            ? full
            : throw Refused($"The folder of --out {path} does not exist: {Path.GetDirectoryName(full)}. Create it first.");
    }

    private static string Resolve(string path, Terminal terminal)
    {
        if (path.Length == 0)
            throw Refused("A path is empty. Specify files, folders or globs.");

        var full = terminal.FullPath(path);
        if (File.Exists(full) || Directory.Exists(full))
            return full;

        var glob = path.IndexOfAny(GlobCharacters);
        if (glob < 0)
            throw Refused($"{path} does not exist (looked for {full}). Specify files, folders or globs.");

        // The job expands the glob. Only check here that its folder exists.
        var folder = terminal.FullPath(path[..(path.LastIndexOfAny(['/', Path.DirectorySeparatorChar], glob) + 1)]);
        return Directory.Exists(folder) ? full : throw Refused($"The folder of {path} does not exist: {folder}.");
    }

    private static CommandFailedException Refused(string message) => new(ExitCode.Usage, message);
}
