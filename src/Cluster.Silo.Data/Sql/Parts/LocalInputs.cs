using Cluster.Silo.Sql.Splitting;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Parts;

/// <summary>
/// A query's files outside of stores, as the query's silo found them. Each part compares them with its own disk: a glob skips a file that
/// a machine lacks, and a slice of another file with the same name has other rows.
/// </summary>
/// <param name="Files">The files.</param>
/// <param name="Folders">Where the patterns of a statement found them. A query that only reads may include files that arrive later.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Sql.LocalInputs")]
internal sealed record LocalInputs(LocalFile[] Files, LocalFolder[] Folders)
{
    public static LocalInputs Of(QueryAnalysis query, string folder)
    {
        var tables = query.Query.Nodes().Select(node => PartitionedTable.At(node)?.Files).OfType<TableFiles>().ToList();
        var files = tables.SelectMany(table => table.Files)
            .Where(file => !QueryInputs.IsLink(file.Name) && !file.Name.Contains("://", StringComparison.Ordinal)).ToList();
        var folders = files.Select(file => file.Name).Except(tables.SelectMany(table => table.Patterns))
            .Select(name => (Name: Path.GetDirectoryName(Path.Combine(folder, name))!, Extension: Path.GetExtension(name))).Distinct()
            .Select(found => LocalFolder.Find(found.Name, found.Extension));
        return new(
            [.. files.Select(file => LocalFile.Find(folder, file.Name) with { Bytes = file.Bytes })], query.IsWritten ? [.. folders] : []);
    }

    /// <summary>Returns how this silo's disk differs; null if it does not.</summary>
    public string? FindDifference(string folder)
    {
        try
        {
            return Files.Where(file => LocalFile.Find(folder, file.Name) != file).Select(file => file.Name)
                .Concat(Folders.Where(seen => LocalFolder.Find(seen.Name, seen.Extension) != seen).Select(seen => seen.Name))
                .Select(name => $"{name} has changed, or is not the same on all silos").FirstOrDefault();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return e.Message;
        }
    }
}

/// <summary>A file on a silo's disk. Its length alone would not distinguish two exports with fields of a fixed width.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Sql.LocalFile")]
internal sealed record LocalFile(string Name, long? Bytes, long? ModifiedTicks)
{
    public static LocalFile Find(string folder, string name) => new FileInfo(Path.Combine(folder, name)) is { Exists: true } file
        ? new(name, file.Length, file.LastWriteTimeUtc.Ticks)
        : new(name, null, null);
}

/// <summary>How many files of one kind a folder has. A part expands patterns again, and would load a file that only its silo has.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Sql.LocalFolder")]
internal sealed record LocalFolder(string Name, string Extension, int Files)
{
    public static LocalFolder Find(string name, string extension) =>
        new(name, extension, Directory.Exists(name) ? Directory.EnumerateFiles(name, $"*{extension}").Count() : 0);
}
