using Cluster.Formats;

namespace Cluster.Silo.Files;

/// <summary>
/// Enforces <see cref="ClusterFilesOptions"/>. Every kind of work calls it before it opens a path that a user named.
/// Store paths pass, since the options limit only local files. So do relative paths, which no work accepts.
/// </summary>
internal sealed class FileGuard(ClusterFilesOptions options, IReadOnlyList<string> protectedPaths)
{
    private const string ReadSetting = $"{ClusterFilesOptions.SectionName}:{nameof(ClusterFilesOptions.Folders)}";
    private const string WriteSetting = $"{ClusterFilesOptions.SectionName}:{nameof(ClusterFilesOptions.WritableFolders)}";
    private const string NoDrive = @"the silo runs on Windows, where an absolute path begins with a drive, as in C:\data.";

    /// <summary>The folders that may be read; none means all.</summary>
    public IReadOnlyList<string> Folders { get; } = [.. options.Folders.Select(Path.GetFullPath)];

    /// <summary>See <see cref="ProtectedPaths"/>.</summary>
    public IReadOnlyList<string> Protected { get; } = protectedPaths;

    private IReadOnlyList<string> QueryFolders { get; init; } = [];

    /// <summary>A guard that also keeps reads within <c>Cluster:Sql:Folders</c>.</summary>
    public FileGuard ForQueries(IEnumerable<string> folders) => new(options, Protected) { QueryFolders = [.. folders] };

    /// <summary>Checks files, folders and globs, and then each file that they match.</summary>
    /// <exception cref="InputException">One may not be read, or matches nothing.</exception>
    public void CheckInputs(IReadOnlyCollection<string> paths, CancellationToken cancellationToken)
    {
        CheckRead(paths);
        CheckRead(InputListing.List(paths.Where(Path.IsPathFullyQualified), cancellationToken).Select(file => file.Path));
    }

    /// <summary>Checks paths as they are, without listing what they match.</summary>
    /// <exception cref="InputException">One may not be read.</exception>
    public void CheckRead(params IEnumerable<string> paths)
    {
        var rules = new PathRules(Protected, (ReadSetting, Folders), ("Cluster:Sql:Folders", QueryFolders));
        foreach (var path in paths.Where(Path.IsPathRooted))
        {
            if ((Path.IsPathFullyQualified(path) ? rules.Refusal(RealPath.Of(Path.GetFullPath(path))) : NoDrive) is { } reason)
                throw new InputException($"The input {path} may not be read: {reason}", new UnauthorizedAccessException(reason));
        }
    }

    /// <exception cref="ResultException">The output may not be written.</exception>
    public void CheckWrite(string? path)
    {
        if (path is null || !Path.IsPathFullyQualified(path))
            return;

        // Where the output is a link, a job replaces the link and a stream appends to its target.
        var full = Path.GetFullPath(path);
        var link = Path.Join(RealPath.Of(Path.GetDirectoryName(full) ?? full), Path.GetFileName(full));
        var limit = options.WritableFolders.Count > 0 ? (WriteSetting, options.WritableFolders) : (ReadSetting, options.Folders);
        var rules = new PathRules(Protected, limit);
        if ((rules.Refusal(link) ?? rules.Refusal(RealPath.Of(full))) is { } reason)
            throw new ResultException($"The output {path} may not be written: {reason}");
    }
}
