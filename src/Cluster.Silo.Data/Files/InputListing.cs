using System.IO.Enumeration;
using Cluster.Formats;
using Cluster.Silo.Stores;

namespace Cluster.Silo.Files;

/// <summary>
/// Lists the files that a job's paths match, sorted by path (ordinal). A path is a file, a folder (recursive, except for names that start
/// with a dot), or a glob: <c>*</c> and <c>?</c> within a name, <c>**</c> for any number of folders. An existing file whose name contains
/// these characters is matched literally. Each file is listed once, even if it has symbolic or hard links. Links to folders are followed
/// only where a path names them.
/// </summary>
internal static class InputListing
{
    private static readonly EnumerationOptions Everything = new() { AttributesToSkip = 0, IgnoreInaccessible = false };

    /// <summary>Lists local files.</summary>
    /// <exception cref="InputException">A path matches nothing, or cannot be read.</exception>
    public static IReadOnlyList<InputFile> List(IEnumerable<string> paths, CancellationToken cancellationToken = default) =>
        ListLocal(paths, isTable: false, cancellationToken);

    /// <summary>Lists local files and files in stores.</summary>
    /// <exception cref="InputException">A path matches nothing, or cannot be read.</exception>
    public static IReadOnlyList<InputFile> List(IReadOnlyList<string> paths, StoreInputs stores, CancellationToken cancellationToken) =>
        List(paths, stores, isTable: false, cancellationToken);

    /// <summary>Lists the files of a table, except those that <see cref="DataFiles"/> excludes.</summary>
    /// <exception cref="InputException">A path matches no data, or cannot be read.</exception>
    public static IReadOnlyList<InputFile> ListTable(
        IReadOnlyList<string> paths, StoreInputs stores, CancellationToken cancellationToken) =>
        List(paths, stores, isTable: true, cancellationToken);

    private static IReadOnlyList<InputFile> List(
        IReadOnlyList<string> paths, StoreInputs stores, bool isTable, CancellationToken cancellationToken) =>
    [
        .. ListLocal(paths.Where(path => !StorePaths.IsStorePath(path)), isTable, cancellationToken),
        .. paths.Where(StorePaths.IsStorePath).SelectMany(path => ListStored(path, stores, isTable))
            .DistinctBy(file => file.Path).OrderBy(file => file.Path, StringComparer.Ordinal),
    ];

    private static List<InputFile> ListStored(string path, StoreInputs stores, bool isTable)
    {
        try
        {
            var (all, given) = (stores.Match(path), stores.Normalize(path));
            stores.RefuseTables(path, all.Where(IsData));
            var files = all.Where(file => !isTable || IsData(file)).ToList();
            return files.Count > 0 ? files
                : all.Count > 0 ? throw NoData(path)
                : throw new InputException($"No file matches {path}. 'cluster files ls' lists a store.");

            bool IsData(InputFile file) => DataFiles.IsData(given, file.Path);
        }
        catch (StoreException e)
        {
            throw new InputException(e.Message, e);
        }
    }

    private static IReadOnlyList<InputFile> ListLocal(IEnumerable<string> paths, bool isTable, CancellationToken cancellationToken)
    {
        var files = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var path in paths)
        {
            try
            {
                var found = isTable ? TableFiles(path, cancellationToken) : [.. Files(path, cancellationToken)];
                var given = Path.GetFullPath(path);
                if (DeltaFolders.FindLocal(found.Where(file => file != given && DataFiles.IsData(given, file))) is { } table)
                    throw new InputException(DeltaFolders.Refusal(path, table));

                files.UnionWith(found);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                throw Unlisted(path, e);
            }
        }

        var listed = new Dictionary<FileIdentity, InputFile>(files.Count);
        foreach (var path in files)
        {
            cancellationToken.ThrowIfCancellationRequested();
            var file = InputFile.Of(path);
            var identity = FileIdentity.Of(path);
            if (!listed.TryAdd(identity, file) && IsLink(listed[identity].Path) && !IsLink(path))
            {
                // Prefer the real name. A link, such as one to the current log, may soon be retargeted.
                listed[identity] = file;
            }
        }

        return [.. listed.Values.OrderBy(file => file.Path, StringComparer.Ordinal)];
    }

    /// <summary>Verifies that each local path matches a file. Stops at the first match.</summary>
    /// <exception cref="InputException">A path matches nothing, or cannot be read.</exception>
    public static void Check(IEnumerable<string> paths, CancellationToken cancellationToken = default)
    {
        foreach (var path in paths)
        {
            try
            {
                InputFile.Of(Files(path, cancellationToken).First());
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                throw Unlisted(path, e);
            }
        }
    }

    private static bool IsLink(string path) => new FileInfo(path).LinkTarget is not null;

    private static InputException Unlisted(string path, Exception e) => new($"The input {path} cannot be listed: {e.Message}", e);

    private static List<string> TableFiles(string path, CancellationToken cancellationToken)
    {
        var files = Files(path, cancellationToken).Where(file => DataFiles.IsData(Path.GetFullPath(path), file)).ToList();
        return files.Count > 0 ? files : throw NoData(path);
    }

    private static InputException NoData(string path) =>
        new($"{path} has no data: {DataFiles.LeftOut} are left out. Name a file to read it anyway.");

    /// <summary>Lazily enumerates the files that a path matches.</summary>
    /// <exception cref="InputException">There are none.</exception>
    private static IEnumerable<string> Files(string path, CancellationToken cancellationToken)
    {
        if (!Path.IsPathFullyQualified(path))
        {
            throw new InputException(
                $"The input '{path}' is not an absolute path. Silos have working directories of their own, so give the whole path.");
        }

        var full = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        var (found, problem) = Directory.Exists(full) ? (
            FilesBelow(full, cancellationToken), $"The folder {path} holds no files (those whose name begins with a dot do not count).")
            : IsGlob(full) && !Path.Exists(full) ? (Match(full, cancellationToken), $"No file matches {path}.")
            : ([full], "");
        var isAny = false;
        foreach (var file in found)
        {
            isAny = true;
            yield return file;
        }

        if (!isAny)
            throw new InputException(problem);
    }

    private static IEnumerable<string> FilesBelow(string folder, CancellationToken cancellationToken)
    {
        foreach (var entry in new DirectoryInfo(folder).EnumerateFileSystemInfos("*", Everything))
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (entry.Name.StartsWith('.'))
                continue;

            if (entry is FileInfo)
            {
                yield return entry.FullName;
            }
            else if (entry.LinkTarget is null)
            {
                foreach (var file in FilesBelow(entry.FullName, cancellationToken))
                    yield return file;
            }
        }
    }

    private static bool IsGlob(string path) => path.AsSpan().ContainsAny('*', '?');

    private static IEnumerable<string> Match(string glob, CancellationToken cancellationToken)
    {
        var root = Path.GetPathRoot(glob)!;
        var segments = glob[root.Length..].Split(Path.DirectorySeparatorChar, StringSplitOptions.RemoveEmptyEntries);
        return Match(root, segments, cancellationToken);
    }

    private static IEnumerable<string> Match(string folder, ArraySegment<string> segments, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var segment = segments[0];
        var rest = segments[1..];
        if (segment == "**")
        {
            // As the last segment, ** means every file below.
            foreach (var match in rest.Count == 0 ? FilesBelow(folder, cancellationToken) : Match(folder, rest, cancellationToken))
                yield return match;

            if (rest.Count > 0)
            {
                foreach (var below in Folders(folder, "*"))
                {
                    foreach (var match in Match(below, segments, cancellationToken))
                        yield return match;
                }
            }
        }
        else if (rest.Count > 0)
        {
            foreach (var below in Folders(folder, segment))
            {
                foreach (var match in Match(below, rest, cancellationToken))
                    yield return match;
            }
        }
        else
        {
            foreach (var entry in new DirectoryInfo(folder).EnumerateFileSystemInfos("*", Everything))
            {
                if (entry is FileInfo && Matches(segment, entry.Name, OperatingSystem.IsWindows()))
                    yield return entry.FullName;
            }
        }
    }

    private static IEnumerable<string> Folders(string folder, string segment)
    {
        if (!IsGlob(segment))
        {
            var below = Path.Combine(folder, segment);
            return Directory.Exists(below) ? [below] : [];
        }

        return new DirectoryInfo(folder).EnumerateDirectories("*", Everything)
            .Where(below => Matches(segment, below.Name, OperatingSystem.IsWindows()) && below.LinkTarget is null)
            .Select(below => below.FullName);
    }

    /// <summary>As in a shell, only a pattern with a leading dot matches a name with a leading dot.</summary>
    public static bool Matches(string segment, string name, bool ignoreCase = false) =>
        name.StartsWith('.') == segment.StartsWith('.')
        && FileSystemName.MatchesSimpleExpression(segment.Replace("\\", "\\\\", StringComparison.Ordinal), name, ignoreCase);
}
