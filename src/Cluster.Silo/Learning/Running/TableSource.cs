using Cluster.Formats;
using Cluster.Learning.Protocol;
using Cluster.Learning.Training;
using Cluster.Silo.Files;
using Cluster.Silo.Files.Records;

namespace Cluster.Learning.Running;

/// <summary>A table: where its rows lie, and what its columns hold. Every silo that can read the files makes the same numbers of it.</summary>
/// <param name="Id">Tells the blocks of this table from others in silos' memory.</param>
/// <param name="Files">The files in the order of their names.</param>
/// <param name="Parts">The parts that silos read as a whole, in the order of rows.</param>
/// <param name="Settings">What the user says of the files.</param>
/// <param name="Columns">The columns; none until all rows were looked at.</param>
internal sealed record TableSource(Guid Id, TableFile[] Files, TablePart[] Parts, CsvSettings Settings, SourceColumn[] Columns)
{
    /// <summary>How many rows the table has.</summary>
    public long Rows => Parts.Length == 0 ? 0 : Parts[^1].FirstRow + Parts[^1].Range.Rows;

    /// <summary>Looks for the files, finds out how they are written and cuts them into parts.</summary>
    /// <exception cref="TableException">A file is no table, or the files are different tables.</exception>
    /// <exception cref="InputException">A file is missing or cannot be read.</exception>
    public static TableSource Find(ReadTask task, long partBytes, CancellationToken cancellationToken)
    {
        var options = task.Options;
        var settings = new CsvSettings((byte?)options.Separator, options.DecimalSign is { } sign ? sign == ',' : null, options.HasHeader, [.. options.MissingValues], [.. options.Categories]);
        var files = new List<TableFile>();
        var parts = new List<TablePart>();
        long rows = 0;
        foreach (var input in List(task, cancellationToken))
        {
            TableFile file = input.IsParquet ? ParquetTableFile.Open(input) : CsvTableFile.Open(input, settings);
            if (files.Count > 0) ThrowIfOtherColumns(files[0], file);
            foreach (var range in file.Cut(partBytes, cancellationToken))
            {
                parts.Add(new TablePart(files.Count, range, rows));
                rows += range.Rows;
            }
            files.Add(file);
        }

        if (rows == 0) throw new TableException($"{files[0].File.Path} has no rows below the names of its columns.");
        var unknown = settings.Categories!.FirstOrDefault(name => !files[0].Names.Contains(name));
        return unknown is null
            ? new TableSource(Guid.NewGuid(), [.. files], [.. parts], settings, [])
            : throw new TableException($"The table has no column '{unknown}'. Its columns are {string.Join(", ", files[0].Names)}.");
    }

    /// <summary>The place of a column, or -1. Upper and lower case count only where two names differ in nothing else.</summary>
    public int IndexOf(string name)
    {
        var index = Array.FindIndex(Columns, column => column.Name == name);
        if (index >= 0) return index;
        index = Array.FindIndex(Columns, column => column.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
        return index == Array.FindLastIndex(Columns, column => column.Name.Equals(name, StringComparison.OrdinalIgnoreCase)) ? index : -1;
    }

    /// <summary>Finds out what the columns hold in a part.</summary>
    public TableProfile Profile(int part) => Files[Parts[part].File].Profile(Parts[part], Settings);

    /// <summary>Loads the columns of a part.</summary>
    public double[][] Load(int part) => Files[Parts[part].File].Load(Parts[part], Settings, Columns);

    /// <summary>The number of the part that holds a row.</summary>
    public int PartOf(long row) => Array.FindLastIndex(Parts, part => part.FirstRow <= row);

    /// <summary>Where a row stands, for errors.</summary>
    public string PlaceOf(long row)
    {
        var part = Parts[PartOf(row)];
        return Files[part.File].PlaceOf(part.Range, row - part.FirstRow);
    }

    private static IEnumerable<InputFile> List(ReadTask task, CancellationToken cancellationToken)
    {
        var listed = InputListing.List(task.Paths, cancellationToken);
        var parquet = listed.Where(ParquetFiles.IsParquet).ToList();
        // Spark leaves notes such as _SUCCESS beside the Parquet files that it writes.
        var texts = listed.Except(parquet).Where(file => parquet.Count == 0 || !IsNote(file)).ToList();
        return TextInspection.Inspect(texts, task.Options.Encoding, cancellationToken)
            .Concat(parquet.Where(file => parquet.TrueForAll(IsNote) || !IsNote(file)).Select(file => file with { IsParquet = true }))
            .OrderBy(file => file.Path, StringComparer.Ordinal);

        bool IsNote(InputFile file) => Path.GetFileName(file.Path).StartsWith('_') && !task.Paths.Contains(file.Path);
    }

    private static void ThrowIfOtherColumns(TableFile first, TableFile other)
    {
        if (other.Names.Length == first.Names.Length && (other is CsvTableFile { Dialect.HasHeader: false } || other.Names.SequenceEqual(first.Names))) return;
        throw new TableException(
            $"{other.File.Path} has other columns than {first.File.Path}: {string.Join(", ", other.Names)} in place of {string.Join(", ", first.Names)}. Read them as two tables.");
    }
}

/// <summary>A file of a table.</summary>
/// <param name="File">The file.</param>
/// <param name="Names">The names of its columns.</param>
internal abstract record TableFile(InputFile File, string[] Names)
{
    /// <summary>Cuts the file into ranges that can be read alone, of about <paramref name="bytes"/> each where the format allows it.</summary>
    public abstract IEnumerable<RowRange> Cut(long bytes, CancellationToken cancellationToken);

    /// <summary>Finds out what the columns hold in a part.</summary>
    public abstract TableProfile Profile(TablePart part, CsvSettings settings);

    /// <summary>Loads the columns of a part: numbers as they are, a category as its place in the sorted list, a missing value as NaN.</summary>
    public abstract double[][] Load(TablePart part, CsvSettings settings, SourceColumn[] columns);

    /// <summary>Where a row of a range stands, for errors.</summary>
    public abstract string PlaceOf(RowRange range, long row);
}

/// <summary>Consecutive rows of a file.</summary>
/// <param name="Position">Where they begin: the offset in a text, or the number of a row group.</param>
/// <param name="Line">The number of their first line or row in the file, from 1.</param>
/// <param name="Rows">How many rows there are.</param>
internal readonly record struct RowRange(long Position, long Line, int Rows);

/// <summary>Rows of one file.</summary>
/// <param name="File">The place of the file in the table.</param>
/// <param name="Range">The rows in the file.</param>
/// <param name="FirstRow">The number of the first one in the table, from 0.</param>
internal readonly record struct TablePart(int File, RowRange Range, long FirstRow);
