using System.Security.Cryptography;
using System.Text;

namespace Cluster.Silo.Tables;

/// <summary>
/// The names that deleted files get in the log when their partition's value is erased. The actions stay, so that a reader of an old version
/// misses a file and fails, and does not return fewer rows.
/// </summary>
internal static class ErasedFiles
{
    private const string Prefix = "erased-";

    public static bool IsErased(string path) => path.StartsWith(Prefix, StringComparison.Ordinal) && !path.Contains('/');

    /// <summary>Returns a name that is no longer than the unescaped path. The file's random name keeps anyone from guessing it.</summary>
    public static string NameOf(string path) => IsErased(path)
        ? path
        : (Prefix + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(path))))[..Math.Min(path.Length, 40)];

    /// <summary>Selects the removed files whose partitions have no file in a version.</summary>
    public static IEnumerable<string> InEmptyPartitions(IEnumerable<string> removed, LogState state)
    {
        var partitions = new Lazy<HashSet<string>>(() => [.. state.Files.Keys.Select(FolderOf)]);
        return removed.Where(path => FolderOf(path).Contains('=') && !partitions.Value.Contains(FolderOf(path)));
    }

    public static string FolderOf(string path) => path[..(path.LastIndexOf('/') + 1)];
}
