using System.IO.Enumeration;
using System.Text.RegularExpressions;

namespace Cluster.Formats;

/// <summary>Decides which paths user workloads may read or write. Paths must be resolved by <see cref="RealPath"/> first.</summary>
internal sealed partial class PathRules
{
    /// <summary>Where the file system usually ignores case, another spelling must not open the silo's data.</summary>
    public static readonly bool IgnoresCase = OperatingSystem.IsWindows() || OperatingSystem.IsMacOS();

    private static readonly StringComparison Comparison = IgnoresCase ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal;

    private readonly (string Folder, string Name)[] _protected;
    private readonly (string Setting, string[] Folders)[] _limits;

    /// <param name="protectedPaths">Real paths to deny, recursively. The last segment of each may have wildcards.</param>
    /// <param name="limits">Settings that list folders. A path has to be in a folder of each setting that lists any.</param>
    public PathRules(IEnumerable<string> protectedPaths, params (string Setting, IEnumerable<string> Folders)[] limits)
    {
        _protected = [.. from path in protectedPaths.Select(OnDrive)
                         select (Path.GetDirectoryName(path) ?? path, Escaped(Path.GetFileName(path)))];
        _limits = [.. limits.Select(limit => (limit.Setting, limit.Folders.Select(Path.GetFullPath).Select(RealPath.Of).ToArray()))];
    }

    /// <summary>Returns the reason and the remedy if a path is denied, or null if it is allowed.</summary>
    public string? Refusal(string path)
    {
        if (OperatingSystem.IsWindows() && DeviceOrStream().IsMatch(path))
            return "on Windows, it names a device or a stream within a file. Choose a name without a colon, and not one such as NUL.";

        if (IsProtected(OnDrive(path)))
            return "it belongs to the silo's own data, its certificates or /proc, which no setting opens. Keep your files elsewhere.";

        foreach (var (setting, folders) in _limits)
        {
            if (folders.Length > 0 && !Array.Exists(folders, folder => IsIn(path, folder)))
            {
                return $"it is outside the folders of {setting} ({string.Join(", ", folders)}), or a link leads out of them. "
                    + "Use one of these folders, or add yours to that setting of the silos.";
            }
        }

        return null;
    }

    /// <summary>Whether a path and everything that is or will be below it may be used.</summary>
    public bool AllowsAllOf(string path) =>
        Refusal(path) is null && !Array.Exists(_protected, entry => IsIn(entry.Folder, OnDrive(path)));

    private bool IsProtected(string path) =>
        Array.Exists(_protected, entry => IsIn(path, entry.Folder) && Matches(entry.Name, path.AsSpan(entry.Folder.Length)));

    /// <summary>A share such as <c>\\localhost\C$</c> may be this machine's own drive.</summary>
    private static string OnDrive(string path) => OperatingSystem.IsWindows() ? DriveShare().Replace(path, "$1:") : path;

    private static bool IsIn(string path, string folder)
    {
        if (!path.StartsWith(folder, Comparison))
            return false;

        return path.Length == folder.Length || path[folder.Length] == Path.DirectorySeparatorChar || Path.EndsInDirectorySeparator(folder);
    }

    /// <summary>Whether the first name of a relative path matches.</summary>
    private static bool Matches(string pattern, ReadOnlySpan<char> below)
    {
        below = below.TrimStart(Path.DirectorySeparatorChar);
        var end = below.IndexOf(Path.DirectorySeparatorChar);
        return FileSystemName.MatchesSimpleExpression(pattern, end < 0 ? below : below[..end], IgnoresCase);
    }

    private static string Escaped(string name) => name.Replace("\\", "\\\\", StringComparison.Ordinal);

    [GeneratedRegex(@"^\\\\[.?]\\|^..+:")]
    private static partial Regex DeviceOrStream();

    [GeneratedRegex(@"^\\\\[^\\]+\\([a-zA-Z])\$")]
    private static partial Regex DriveShare();
}
