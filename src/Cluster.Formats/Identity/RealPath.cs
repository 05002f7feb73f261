namespace Cluster.Formats;

/// <summary>Resolves all symbolic links in a path as the OS does, including those in parent folders and link targets.</summary>
internal static class RealPath
{
    /// <summary>More than any system follows, so a path that is left unresolved cannot be opened.</summary>
    private const int MaxLinks = 64;

    private static readonly char[] Separators = [Path.DirectorySeparatorChar, Path.AltDirectorySeparatorChar];

    /// <summary>An absolute path without links and without <c>..</c>. It need not exist.</summary>
    public static string Of(string path) =>
        OperatingSystem.IsWindows() ? WindowsStatus.Spell(WithoutLinks(Path.GetFullPath(path))) : WithoutLinks(path);

    /// <summary>The name of a file or folder as a listing shows it, on a file system that may ignore case.</summary>
    public static string NameOf(string path)
    {
        var name = Path.GetFileName(path);
        var options = new EnumerationOptions { MatchCasing = MatchCasing.CaseInsensitive, AttributesToSkip = 0 };
        var listed = new DirectoryInfo(Path.GetDirectoryName(path)!).GetFileSystemInfos(name, options).Select(entry => entry.Name).ToList();

        // A short name such as TABLES~1 is not listed.
        return listed.Contains(name) ? name : listed.FirstOrDefault() ?? Path.GetFileName(Of(path));
    }

    private static string WithoutLinks(string path)
    {
        var left = new Stack<string>();
        var real = Enter(path, "", left);
        for (var links = 0; left.TryPop(out var name);)
        {
            var next = name == ".." ? Path.GetDirectoryName(real) ?? real : Path.Join(real, name);
            if (new FileInfo(next).LinkTarget is not { } target)
            {
                real = next;
            }
            else if (++links > MaxLinks || next.StartsWith("/proc/", StringComparison.Ordinal))
            {
                // A link in /proc may not resolve to its stated target, which can be a deleted file or another container's root.
                return next;
            }
            else
            {
                real = Enter(target, real, left);
            }
        }

        return real;
    }

    /// <summary>Pushes the names of a path, and returns the folder at which they start.</summary>
    private static string Enter(string path, string folder, Stack<string> left)
    {
        var root = Path.GetPathRoot(path) ?? "";
        var names = path[root.Length..].Split(Separators, StringSplitOptions.RemoveEmptyEntries);
        foreach (var name in names.Where(name => name != ".").Reverse())
            left.Push(name);

        return root.Length > 0 ? root : folder;
    }
}
