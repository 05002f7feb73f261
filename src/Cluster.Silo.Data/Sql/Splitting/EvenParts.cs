using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Splitting;

/// <summary>Divides a table of a few CSV files into parts of equal length, by cutting the files in which a part ends.</summary>
internal static class EvenParts
{
    /// <summary>With this many files per part, whole files are balanced well enough.</summary>
    private const int EnoughFiles = 4;

    /// <summary>Returns the parts in the order of their rows; null for any other table.</summary>
    public static IReadOnlyList<InputPart>? Divide(TableFiles table, int silos)
    {
        var count = InputPart.Count(table.Bytes, silos);
        var files = (table.Groups ?? []).SelectMany(group => group.Files.Select(file => group with { Files = [file] })).ToList();
        var hasFewFiles = files.Count >= 2 && files.Count < EnoughFiles * count;
        if (!hasFewFiles || files.Exists(file => file.Csv is null || !FileSlice.CanCut(file)))
            return null;

        var (share, before) = ((table.Bytes / count) + 1, 0L);
        var pieces = new List<(long Part, FileSlice Slice)>();
        foreach (var file in files)
        {
            var length = Math.Max(1, table.Files.First(input => input.Name == file.Files[0]).Bytes);
            var (first, last) = (before / share, (before + length - 1) / share);
            for (var part = first; part <= last; part++)
            {
                var from = (part * share) - before;
                pieces.Add((part, new FileSlice([file], first == last ? null : Math.Max(0, from), part == last ? null : from + share)));
            }

            before += length;
        }

        return [.. pieces.GroupBy(piece => piece.Part, piece => piece.Slice)
            .Select(part => new InputPart([.. part.Select(slice => slice.Groups[0].Files[0])]) { Slice = FileSlice.Of([.. part]) })];
    }
}
