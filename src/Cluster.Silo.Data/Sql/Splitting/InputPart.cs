using System.Globalization;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Splitting;

/// <summary>A subset of a table's rows.</summary>
/// <param name="Files">The files that contain the rows. Empty means all files.</param>
internal sealed record InputPart(IReadOnlyList<string> Files)
{
    /// <summary>The approximate maximum input of a part. It limits the work to redo when a silo is lost or slow.</summary>
    private const long MaxBytes = 1L << 30;

    /// <summary>The maximum number of partial results to merge.</summary>
    private const int MaxParts = 256;

    /// <summary>Whether the rows are those of all files but <see cref="Files"/>.</summary>
    public bool IsRest { get; init; }

    /// <summary>The first row of a Parquet file; null for its beginning.</summary>
    public long? FromRow { get; init; }

    /// <summary>The row after the last one; null for the end of the file.</summary>
    public long? ToRow { get; init; }

    /// <summary>The files or lines with the settings by which they are read; null where the part filters the table instead.</summary>
    public FileSlice? Slice { get; init; }

    public bool HasRows => FromRow is not null || ToRow is not null;

    /// <summary>How many parts an input of this length should have: the same number for each silo.</summary>
    public static int Count(long bytes, int silos) => silos * (int)Math.Clamp(bytes / silos / MaxBytes, 1, Math.Max(1, MaxParts / silos));

    /// <summary>
    /// Divides a table so that each row is in exactly one part, preserving order. If parts filter the table, the last part takes all
    /// remaining rows, even if new files appear or have unexpected names.
    /// </summary>
    /// <param name="table">The table.</param>
    /// <param name="silos">
    /// How many silos there are. There are fewer parts when files cannot be divided, and more when they are large.
    /// </param>
    public static IReadOnlyList<InputPart> Divide(TableFiles table, int silos)
    {
        if (table.Groups is not { } groups)
            return ByFiles(table, silos);

        if (groups is [var only] && FileSlice.CanCut(only))
        {
            // With quotes, a part may have to scan all the text before it, so use as few parts as possible.
            var count = only.Csv is { HasQuotes: true } ? silos : Count(table.Bytes, silos);
            return [.. Enumerable.Range(0, count).Select(piece => new InputPart(only.Files)
            {
                Slice = new FileSlice(groups, piece == 0 ? 0 : Cut(piece), piece == count - 1 ? null : Cut(piece + 1)),
            })];

            long Cut(int piece) => Math.Max(1, table.Bytes * piece / count);
        }

        return groups.Count == 0
            ? [new InputPart([]) { IsRest = true }]
            : [.. ByFiles(table, silos).Select(part => part.SliceOf(groups)).Where(part => part.Slice!.Groups.Count > 0)];
    }

    /// <summary>The same rows as a slice of a table's groups.</summary>
    public InputPart SliceOf(IReadOnlyList<FileGroup> groups)
    {
        var names = Files.ToHashSet();
        var own = groups.Select(group => group with
        {
            Files = [.. group.Files.Where(file => names.Count == 0 || names.Contains(file) != IsRest)],
            Where = HasRows
                ? string.Create(CultureInfo.InvariantCulture, $"file_row_number BETWEEN {FromRow ?? 0} AND {(ToRow ?? long.MaxValue) - 1}")
                : group.Where,
        });
        return this with { Slice = new FileSlice([.. own.Where(group => group.Files.Count > 0)]) };
    }

    private static List<InputPart> ByFiles(TableFiles table, int silos)
    {
        var files = table.Files.DistinctBy(file => file.Name).ToList();
        var bytes = files.Sum(file => file.Bytes);
        var count = Count(bytes, silos);
        var share = Math.Max(1, bytes / count);
        var parts = new List<InputPart>();
        var (names, before, current) = (new List<string>(), 0L, 0L);
        foreach (var file in files)
        {
            var pieces = (int)Math.Min(count, Math.Min(file.Bytes / share, file.Rows ?? 1));

            // Assign each file by its midpoint, so that rounding errors cannot add up to an extra part.
            var own = Math.Min(count - 1, (before + (file.Bytes / 2)) / share);
            before += file.Bytes;
            if (names.Count > 0 && (pieces > 1 || own != current))
            {
                parts.Add(new InputPart(names));
                names = [];
            }

            if (pieces > 1)
            {
                parts.AddRange(Enumerable.Range(0, pieces).Select(piece => new InputPart(files.Count == 1 ? [] : [file.Name])
                {
                    FromRow = piece == 0 ? null : file.Rows * piece / pieces,
                    ToRow = piece == pieces - 1 ? null : file.Rows * (piece + 1) / pieces,
                }));
                continue;
            }

            names.Add(file.Name);
            current = own;
        }

        if (files.Count == 1 && parts.Count > 0)
        {
            // The row ranges already cover the only file.
            return parts;
        }

        parts.Add(new InputPart([.. parts.SelectMany(part => part.Files).Distinct()]) { IsRest = true });
        return parts;
    }

    /// <summary>Describes the part's input for display.</summary>
    public string Describe(TableFiles table)
    {
        if (Slice is { From: not null } slice)
            return string.Create(CultureInfo.InvariantCulture, $"{Files[0]}, bytes {slice.From + 1:N0} to {slice.To ?? table.Bytes:N0}");

        if (HasRows)
        {
            var file = table.Files.First(file => Files.Count == 0 || file.Name == Files[0]);
            return string.Create(CultureInfo.InvariantCulture, $"{file.Name}, rows {(FromRow ?? 0) + 1:N0} to {ToRow ?? file.Rows:N0}");
        }

        var names = IsRest ? [.. table.Files.Select(file => file.Name).Except(Files)] : Files;
        return names.Count switch
        {
            0 => "files that were added meanwhile",
            1 => names[0],
            _ => string.Create(CultureInfo.InvariantCulture, $"{names[0]} and {names.Count - 1:N0} more"),
        };
    }
}
