using System.Buffers.Binary;
using Cluster.Silo.Files.Records;
using Cluster.Silo.Stores;
using Parquet;
using Parquet.Meta;

namespace Cluster.Silo.Sql.Workers;

/// <summary>Divides a Parquet file into the pieces that belong to its columns: whole column chunks and Bloom filters.</summary>
internal static class ParquetPieces
{
    private const int TailBytes = 8;
    private const int MaxFooterBytes = 16 << 20;

    /// <summary>The minimum average chunk size that justifies separate requests.</summary>
    private const int MinChunkBytes = 32 << 10;

    /// <summary>Returns adjoining pieces in file order; none if the file should be fetched whole.</summary>
    public static async Task<FilePiece[]> FindAsync(FileStore store, StoredFile file, CancellationToken cancellationToken)
    {
        var tail = await ReadEndAsync(TailBytes).ConfigureAwait(false);
        var length = BinaryPrimitives.ReadUInt32LittleEndian(tail) + (long)TailBytes;
        if (length > Math.Min(MaxFooterBytes, file.Length))
            return [];

        var footer = await ReadEndAsync(length).ConfigureAwait(false);
        using var stream = new MemoryStream([.. "PAR1"u8, .. footer]);
        try
        {
            var reader = await ParquetReader.CreateAsync(stream, cancellationToken: cancellationToken).ConfigureAwait(false);
            await using (reader.ConfigureAwait(false))
            {
                // DuckDB renames columns whose names repeat.
                return reader.Schema.Fields.CountBy(field => field.Name, StringComparer.OrdinalIgnoreCase).Any(name => name.Value > 1)
                    ? []
                    : Divide([.. reader.Metadata!.RowGroups.SelectMany(group => group.Columns)], file.Length - length);
            }
        }
        catch (Exception e) when (e is not (OperationCanceledException or OutOfMemoryException))
        {
            // The library has many exception types for a footer that it cannot read. DuckDB then reads the file or reports the damage.
            return [];
        }

        async Task<byte[]> ReadEndAsync(long count)
        {
            var bytes = new byte[count];
            using var source = await store.OpenAsync(file, file.Length - count, count, cancellationToken).ConfigureAwait(false);
            await source.ReadExactlyAsync(bytes, cancellationToken).ConfigureAwait(false);
            return bytes;
        }
    }

    private static FilePiece[] Divide(ColumnChunk[] chunks, long footer)
    {
        // Indexes and Bloom filters after the last chunk are small, and come with the footer.
        var end = Math.Min(footer, chunks.SelectMany(chunk => Stated(chunk, 0)).Select(piece => piece.End).DefaultIfEmpty().Max());
        var stated = chunks.SelectMany(chunk => Stated(chunk, end)).OrderBy(piece => piece.Start).ToList();
        var pieces = stated.Select((piece, i) => piece with { End = i + 1 < stated.Count ? stated[i + 1].Start : end }).ToArray();
        var areApart = stated.Zip(pieces).All(pair => pair.First.Start > 0 && pair.First.End <= pair.Second.End);
        return areApart && footer / MinChunkBytes >= chunks.Length ? pieces : [];
    }

    private static IEnumerable<FilePiece> Stated(ColumnChunk chunk, long end)
    {
        var pages = chunk.MetaData!;
        var (column, start) = (pages.PathInSchema[0], ParquetFiles.StartOf(pages));
        yield return new FilePiece(column, start, start + Math.Max(1, pages.TotalCompressedSize));
        if (pages.BloomFilterOffset is { } filter && filter < end)
            yield return new FilePiece(column, filter, filter + 1);
    }
}
