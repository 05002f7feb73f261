namespace Cluster.Formats;

/// <summary>Distinguishes a table's data files from the auxiliary files that other programs leave next to them.</summary>
internal static class DataFiles
{
    /// <summary>Describes the excluded files, for the error about a folder that has no others.</summary>
    public const string LeftOut = "hidden files and folders, folders such as _temporary, and files such as _SUCCESS and ~$book.xlsx";

    private static readonly char[] Separators = ['/', Path.DirectorySeparatorChar];

    /// <summary>
    /// Whether a matched file belongs to the table. Explicit names always count as data: a file, the folder itself, and names that start
    /// with the same character as a glob segment (<c>_*.parquet</c>).
    /// </summary>
    /// <param name="path">The file, folder or glob that the user gave.</param>
    /// <param name="file">A file that it found. Both are absolute, or relative to the same folder.</param>
    public static bool IsData(string path, string file)
    {
        var given = Segments(path);
        var found = Segments(file);
        var shared = given.AsSpan().CommonPrefixLength(found);
        for (var i = shared; i < found.Length; i++)
        {
            var name = found[i];
            var isData = i == found.Length - 1 ? IsDataFile(name) : IsDataFolder(name);
            if (!isData && !given.Skip(shared).Any(part => part[0] == name[0]))
                return false;
        }

        return true;
    }

    private static string[] Segments(string path) => [.. path.Split(Separators).Where(name => name is not ("" or "."))];

    /// <summary>Spark has <c>_temporary</c>, a zip file of macOS <c>__MACOSX</c>. A partition's key may begin with an underscore.</summary>
    private static bool IsDataFolder(string name) => name[0] != '.' && (name[0] != '_' || HivePartitions.TryParse(name, out _));

    /// <summary>
    /// Excel locks a workbook with <c>~$book.xlsx</c>. Spark's marker files (<c>_SUCCESS</c>, <c>_metadata</c>) have no extension. Parquet
    /// readers skip every name that starts with an underscore, but a text file such as <c>_2024.csv</c> is user data.
    /// </summary>
    private static bool IsDataFile(string name) => name switch
    {
        ['.', ..] or ['~', '$', ..] or "Thumbs.db" or "desktop.ini" => false,
        ['_', ..] => Path.HasExtension(name) && !name.EndsWith(".parquet", StringComparison.OrdinalIgnoreCase),
        _ => true,
    };
}
