using System.Text;

namespace Cluster.Silo.Stores;

/// <summary>The syntax of store paths and keys. Keys are literal text, without percent-encoding.</summary>
internal static class StoreKeys
{
    /// <summary>The folder for a store's probes and unfinished uploads. No listing shows it, and no path reaches it.</summary>
    public const string Reserved = ".store";

    private const int MaxBytes = 1024;

    public static (string Scheme, string Host, string Key) Split(string url)
    {
        var parts = url.Split("://", 2);
        var rest = parts[^1].Split('/', 2);
        return (parts[0].ToLowerInvariant(), rest[0], rest.Length > 1 ? rest[1] : "");
    }

    /// <summary>Returns why a key is invalid, or null. A prefix may also be empty or end with a slash.</summary>
    public static string? Problem(string key, bool isPrefix)
    {
        var names = key.Split('/');
        if (names[^1].Length == 0 && !isPrefix)
            return "it names a folder. Add a file name.";

        if (names.SkipLast(1).Contains("") || names.Any(name => name is "." or ".."))
            return "it contains '//', '.' or '..'. Spell out the path from the store's root.";

        if (key.Any(c => c == '\\' || char.IsControl(c)))
            return "it contains a backslash or a control character. Separate folders with '/'.";

        return names[0].Equals(Reserved, StringComparison.OrdinalIgnoreCase) ? $"the name {Reserved} is reserved. Choose another."
            : Encoding.UTF8.GetByteCount(key) > MaxBytes ? $"it is longer than {MaxBytes} bytes. Shorten it."
            : null;
    }
}
