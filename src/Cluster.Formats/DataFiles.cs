namespace Cluster.Formats;

/// <summary>Tells the files of a table from what other programs leave beside them.</summary>
internal static class DataFiles
{
    /// <summary>Names what is left out, for the error about a folder that has nothing else.</summary>
    public const string LeftOut = "hidden files and folders, folders such as _temporary, and files such as _SUCCESS and ~$book.xlsx";

    private static readonly char[] Separators = ['/', Path.DirectorySeparatorChar];

    /// <summary>
    /// Whether a file that a path has found belongs to the table. What the path spells out is always data: a file, the folder itself,
    /// and names that begin as a part of a glob does (<c>_*.parquet</c>).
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
            {
                return false;
            }
        }

        return true;
    }

    private static string[] Segments(string path) => [.. path.Split(Separators).Where(name => name is not ("" or "."))];

    /// <summary>Spark has <c>_temporary</c>, a zip file of macOS <c>__MACOSX</c>. A partition's key may begin with an underscore.</summary>
    private static bool IsDataFolder(string name) => name[0] != '.' && (name[0] != '_' || HivePartitions.TryParse(name, out _));

    /// <summary>
    /// Excel locks a workbook with <c>~$book.xlsx</c>. Spark's notes (<c>_SUCCESS</c>, <c>_metadata</c>) have no extension, and readers
    /// of Parquet folders skip every name with an underscore; a text file such as <c>_2024.csv</c> is somebody's data.
    /// </summary>
    private static bool IsDataFile(string name) => name switch
    {
        ['.', ..] or ['~', '$', ..] or "Thumbs.db" or "desktop.ini" => false,
        ['_', ..] => Path.HasExtension(name) && !name.EndsWith(".parquet", StringComparison.OrdinalIgnoreCase),
        _ => true,
    };
}
