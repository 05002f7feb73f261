using System.Text.Json;
using System.Text.Json.Nodes;

namespace Cluster.Formats;

/// <summary>
/// Keeps folders and globs from reading the data files of a Delta table, which include those of old versions and failed writes.
/// A file that a path names in full may be read.
/// </summary>
internal static class DeltaFolders
{
    public const string Log = "_delta_log";

    private static readonly char[] Separators = ['/', Path.DirectorySeparatorChar];

    /// <summary>
    /// The folders above the Parquet files that a folder or glob has found, outermost first. Each ends with a separator, except for the
    /// empty root of relative paths. A folder is a table if it has a <see cref="Log"/>.
    /// </summary>
    public static IEnumerable<string> Candidates(IEnumerable<string> files) => files.Where(IsDataFile)
        .Select(file => file[..(file.LastIndexOfAny(Separators) + 1)]).Distinct()
        .SelectMany(folder => Enumerable.Range(0, folder.Length + 1)
            .Where(end => end == 0 ? !Path.IsPathRooted(folder) : Separators.Contains(folder[end - 1]))
            .Select(end => folder[..end]))
        .Distinct();

    /// <summary>
    /// The folder of a table whose latest version may lack one of these local files, or null. A table that was only appended to passes.
    /// </summary>
    public static string? FindLocal(IEnumerable<string> files)
    {
        var all = files.Select(Path.GetFullPath).Where(IsDataFile).ToList();
        return Candidates(all).FirstOrDefault(folder => Directory.Exists(folder + Log)
            && !CurrentFiles(folder).IsSupersetOf(all.Where(file => file.StartsWith(folder, StringComparison.Ordinal))));
    }

    public static string Refusal(string path, string table) =>
        $"{path} matches files of the Delta table {table.TrimEnd(Separators)}, whose folder may also hold the rows of earlier versions. "
        + "Read the table by name: FROM name, ReadTable or ReadTableAsync. To give it one"
        + (table.Contains("://", StringComparison.Ordinal)
            ? $": CREATE TABLE name LOCATION '{table.TrimEnd(Separators)}'."
            : ", configure a folder above it as a store, and run CREATE TABLE name LOCATION 'store://...'.");

    private static bool IsDataFile(string file) =>
        file.EndsWith(".parquet", StringComparison.OrdinalIgnoreCase) && !file.Split(Separators).Contains(Log);

    /// <summary>The files that the JSON commits prove to be in the latest version, with all their rows and column names.</summary>
    private static HashSet<string> CurrentFiles(string table)
    {
        var current = new HashSet<string>();
        try
        {
            var commits = Directory.GetFiles(table + Log, "*.json")
                .Where(file => Path.GetFileNameWithoutExtension(file).All(char.IsAsciiDigit)).Order(StringComparer.Ordinal);
            foreach (var action in commits.SelectMany(File.ReadLines).Where(line => line.Length > 0).Select(line => JsonNode.Parse(line)))
            {
                if ((string?)action?["metaData"]?["configuration"]?["delta.columnMapping.mode"] is not (null or "none"))
                    return [];

                if ((string?)(action?["add"] ?? action?["remove"])?["path"] is { } path)
                {
                    var file = Path.GetFullPath(Uri.UnescapeDataString(path), table);
                    _ = action!["add"] is { } add && add["deletionVector"] is null ? current.Add(file) : current.Remove(file);
                }
            }

            return current;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or IOException or UnauthorizedAccessException)
        {
            // A log that cannot be read proves nothing, so the table is refused.
            return [];
        }
    }
}
