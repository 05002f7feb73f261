using System.Text;
using Cluster.Silo.Stores;
using Parquet;

namespace Cluster.Silo.Files.Records;

/// <summary>Detects and opens Parquet files.</summary>
internal static class ParquetFiles
{
    private const string Mark = "PAR1";

    private static readonly ParquetOptions Options = new() { UseDateOnlyTypeForDates = true };

    /// <summary>Checks a path's files. Skips non-Parquet files whose names start with <c>_</c>, which are writers' metadata.</summary>
    /// <exception cref="InputException">A file is not a Parquet file, or there are no files.</exception>
    public static IReadOnlyList<InputFile> Inspect(IReadOnlyList<InputFile> listed, string path)
    {
        var files = listed.Where(file => file.Path == path || !Path.GetFileName(file.Path).StartsWith('_') || IsParquet(file)).ToList();
        if (files.Count == 0)
            throw new InputException($"No file of {path} is a Parquet file: their names all begin with _.");

        return StoreInputs.InspectAll(files, AsParquet, CancellationToken.None);
    }

    /// <summary>
    /// Whether a file is named as Parquet, or begins and ends as Parquet does. A CSV file may have a first column named PAR1.
    /// </summary>
    public static bool IsParquet(InputFile file) =>
        file.Path.EndsWith(".parquet", StringComparison.OrdinalIgnoreCase)
            || (MarkAt(file, 0) == Mark && MarkAt(file, file.Length - Mark.Length) == Mark);

    /// <exception cref="InputException">The file has changed or cannot be opened.</exception>
    public static Stream Open(InputFile file) => file.Open();

    /// <summary>Reads the schema and the list of row groups. The caller still owns the stream.</summary>
    /// <exception cref="InputException">The file is corrupt, or uses an unsupported compression.</exception>
    public static ParquetReader ReaderOf(InputFile file, Stream stream, CancellationToken cancellationToken) => Guard(file, null, () =>
    {
        var reader = ParquetReader.CreateAsync(stream, Options, leaveStreamOpen: true, cancellationToken).GetAwaiter().GetResult();

        // The library builds the schema on first use, and throws then for a column type that it does not support.
        _ = reader.Schema;
        return HadoopLz4.IsUsed(reader, stream)
            ? throw new InputException(
                $"The input file {file.Path} is compressed with Hadoop's LZ4, which is not read. Write it with snappy, zstd or LZ4_RAW.")
            : reader;
    });

    /// <summary>Where the pages of a column chunk begin.</summary>
    public static long StartOf(Parquet.Meta.ColumnMetaData chunk) =>
        chunk.DictionaryPageOffset is > 0 and var dictionary ? Math.Min(dictionary, chunk.DataPageOffset) : chunk.DataPageOffset;

    /// <summary>Names the file and column in the library's errors, which have many types and all mean a damaged file.</summary>
    public static T Guard<T>(InputFile file, string? column, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (StoreException e)
        {
            throw InputFile.Unreadable(file.Path, e);
        }
        catch (Exception e) when (e is not (OperationCanceledException or OutOfMemoryException or InputException or ParquetTypeException))
        {
            var place = column is null ? "" : $", column '{column}',";
            throw new InputException($"The input file {file.Path}{place} cannot be read as Parquet: {e.Message}", e);
        }
    }

    private static InputFile AsParquet(InputFile file)
    {
        if (MarkAt(file, 0) is not Mark and var mark)
        {
            throw new InputException(
                $"The input file {file.Path} is not a Parquet file{(mark == "PARE" ? " that can be read: it is encrypted" : "")}. "
                + $"Read text with ReadText, ReadCsv or ReadJson.");
        }

        return file with { IsParquet = true };
    }

    private static string MarkAt(InputFile file, long offset)
    {
        Span<byte> mark = stackalloc byte[Mark.Length];
        return Encoding.ASCII.GetString(mark[..file.ReadAt(mark, offset)]);
    }
}
