using Cluster.Formats;
using Cluster.Silo.Stores;

namespace Cluster.Silo.Files;

/// <summary>
/// Lists the files that a job's paths match, sorted by path (ordinal). A path is a file, a folder (recursive, except for names that start
/// with a dot), or a <see cref="Glob"/>. An existing file whose name contains wildcards is matched literally. Each file is listed once,
/// even if it has symbolic or hard links. Links to folders are followed only where a path names them.
/// </summary>
internal static class InputListing
{
    private static readonly EnumerationOptions Everything = new() { AttributesToSkip = 0, IgnoreInaccessible = false };

    /// <summary>Lists local files.</summary>
    /// <exception cref="InputException">A path matches nothing, or cannot be read.</exception>
    public static IReadOnlyList<InputFile> List(IEnumerable<string> paths, CancellationToken cancellationToken = default) =>
        ListLocal(paths, path => Files(path, cancellationToken), cancellationToken);

    /// <summary>Lists the local files of one path, which may be none.</summary>
    /// <exception cref="InputException">The path cannot be read.</exception>
    public static IReadOnlyList<InputFile> List(string path, GlobOptions options, CancellationToken cancellationToken) =>
        ListLocal([path], _ => Matches(path, options, cancellationToken), cancellationToken);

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
        .. ListLocal(
            paths.Where(path => !StorePaths.IsStorePath(path)),
            path => isTable ? TableFiles(path, cancellationToken) : Files(path, cancellationToken),
            cancellationToken),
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

    private static IReadOnlyList<InputFile> ListLocal(
        IEnumerable<string> paths, Func<string, IEnumerable<string>> filesOf, CancellationToken cancellationToken)
    {
        var files = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var path in paths)
        {
            try
            {
                var found = filesOf(path).ToList();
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
        var isAny = false;
        foreach (var file in Matches(path, GlobOptions.None, cancellationToken))
        {
            isAny = true;
            yield return file;
        }

        if (!isAny)
        {
            throw new InputException(
                Directory.Exists(path) ? $"The folder {path} holds no files (those whose name begins with a dot do not count)."
                : Glob.HasWildcards(path) ? $"No file matches {path}."
                : $"The input file {Path.GetFullPath(path)} does not exist.");
        }
    }

    private static IEnumerable<string> Matches(string path, GlobOptions options, CancellationToken cancellationToken)
    {
        if (!Path.IsPathFullyQualified(path))
        {
            throw new InputException(
                $"The input '{path}' is not an absolute path. Silos have working directories of their own, so give the whole path.");
        }

        var full = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        if (Path.Exists(full))
            return Directory.Exists(full) ? FilesBelow(full, cancellationToken) : [full];

        var root = Path.GetPathRoot(full)!;
        var meanings = Glob.HasWildcards(full) ? Glob.MeaningsOf(full[root.Length..], options | GlobOptions.Local) : [];
        return meanings.Select(glob => Match(root, glob, 0, cancellationToken)).FirstOrDefault(files => files.Any()) ?? [];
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

    /// <summary>The files below a folder that match the glob's names from an index on.</summary>
    private static IEnumerable<string> Match(string folder, Glob glob, int index, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var (name, directory) = (glob.Names[index], new DirectoryInfo(folder));
        if (index == glob.Names.Length - 1)
            return directory.EnumerateFiles("*", Everything).Where(file => glob.Matches(index, file.Name)).Select(file => file.FullName);

        if (glob.IsLiteral(index))
            return Path.Combine(folder, name) is var named && Directory.Exists(named) ? Below(named, index + 1) : [];

        var folders = directory.EnumerateDirectories("*", Everything).Where(one => glob.Matches(index, one.Name) && one.LinkTarget is null);
        return name == Glob.AnyFolders
            ? Below(folder, index + 1).Concat(folders.SelectMany(one => Below(one.FullName, index)))
            : folders.SelectMany(one => Below(one.FullName, index + 1));

        IEnumerable<string> Below(string next, int from) => Match(next, glob, from, cancellationToken);
    }
}
