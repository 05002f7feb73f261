using System.Security.Cryptography;
using System.Text;

namespace Cluster.Locks.Local;

/// <summary>
/// Maps a lock name to a file name: a readable prefix, plus a hash that makes it unique even on case-insensitive file systems.
/// </summary>
internal static class LockFileName
{
    private const int ReadablePart = 40;
    private const int HashBytes = 16;

    public static string Of(string name)
    {
        var file = new StringBuilder(ReadablePart + 1 + (2 * HashBytes));
        foreach (var character in name.AsSpan(0, Math.Min(name.Length, ReadablePart)))
            file.Append(char.IsAsciiLetterOrDigit(character) ? character : '-');
        return file.Append('-').Append(Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)).AsSpan(0, HashBytes)))
            .ToString();
    }
}
