using System.Text.RegularExpressions;

namespace Cluster.Shared;

/// <summary>The names that Windows forbids for files and folders. It would open a device, a hidden stream or another file.</summary>
internal static partial class WindowsNames
{
    public const string Rule =
        "Windows forbids the characters <>:\"|?* in names, a final dot or space, and the names of devices, such as CON, NUL and COM1";

    public static bool IsForbidden(string name) => Forbidden().IsMatch(name);

    /// <summary>Percent-encodes the characters that make a name forbidden.</summary>
    public static string Escape(string name) => Forbidden().Replace(name, found => $"%{(int)found.Value[0]:X2}");

    /// <summary>Returns a path whose last name the file system allows.</summary>
    /// <exception cref="IOException">It does not.</exception>
    public static string Checked(string path) => Disk.HasWindowsRules && IsForbidden(Path.GetFileName(path))
        ? throw new IOException($"{path} cannot be written: {Rule}. Choose another name.")
        : path;

    [GeneratedRegex(
        """[<>:"|?*\\\x00-\x1F]|[. ]\z|\A(?=(CON|PRN|AUX|NUL|CONIN\$|CONOUT\$|(COM|LPT)[0-9¹²³]) *(\.|\z)).""",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture)]
    private static partial Regex Forbidden();
}
