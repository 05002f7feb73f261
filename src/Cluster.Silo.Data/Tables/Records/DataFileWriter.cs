using Cluster.Silo.Stores;
using Parquet;
using Parquet.Schema;

namespace Cluster.Silo.Tables;

/// <summary>Writes the rows of column buffers to a table's data files, one file at a time.</summary>
/// <remarks>A file is built in memory and put in one request, so a silo that dies leaves no open upload.</remarks>
internal sealed class DataFileWriter(FileStore store, string root, TableSchema schema, string stem) : IDisposable
{
    private const int RowsPerGroup = 122_880;
    private const long BytesPerGroup = 16 << 20;
    private const long BytesPerFile = 32 << 20;
    private readonly MemoryStream _content = new();
    private ParquetWriter? _file;
    private long _fileRows;
    private long _groupRows;
    private long _groupBytes;

    public ColumnBuffer[] Columns { get; } = BuffersFor(schema);

    /// <summary>The partition of the rows. Change it only between files.</summary>
    public IReadOnlyDictionary<string, string?> Partition { get; set; } = new Dictionary<string, string?>();

    public List<TableFile> Files { get; } = [];

    public static ColumnBuffer[] BuffersFor(TableSchema schema) =>
        [.. schema.Columns.Where(column => !schema.IsPartition(column)).Select(ColumnBuffer.For).OfType<ColumnBuffer>()];

    /// <summary>A <see cref="FileRewrite"/> for files that this class wrote. Other files may hold values that .NET cannot.</summary>
    public static async Task<IReadOnlyList<TableFile>> MergeAsync(
        TableSnapshot table, IReadOnlyList<TableFile> files, CancellationToken cancellationToken)
    {
        using var writer = new DataFileWriter(table.Store, table.Log.Root, table.Schema, TablePartitions.StreamStem);
        writer.Partition = files[0].PartitionValues;
        foreach (var stored in await table.LocateAsync(files, cancellationToken))
        {
            await using var file = await ParquetReader.CreateAsync(
                new MemoryStream(await table.Store.ReadAsync(stored, cancellationToken)),
                new ParquetOptions { UseDateOnlyTypeForDates = true }, cancellationToken: cancellationToken);
            var fields = file.Schema.DataFields.ToDictionary(field => field.Name, StringComparer.OrdinalIgnoreCase);
            for (var i = 0; i < file.RowGroupCount; i++)
            {
                using var group = file.OpenRowGroupReader(i);
                var bytes = 0L;
                foreach (var column in writer.Columns)
                    bytes += await column.AddAsync(group, fields.GetValueOrDefault(column.Column.Name), cancellationToken);

                await writer.AddedAsync(group.RowCount, bytes, cancellationToken);
            }
        }

        await writer.EndFileAsync(cancellationToken);
        return writer.Files;
    }

    /// <summary>Call it after adding rows to all columns.</summary>
    public Task AddedAsync(long rows, long bytes, CancellationToken cancellationToken)
    {
        _groupRows += rows;
        _groupBytes += bytes;
        return _groupRows < RowsPerGroup && _groupBytes < BytesPerGroup ? Task.CompletedTask : FlushAsync(BytesPerFile, cancellationToken);
    }

    public Task EndFileAsync(CancellationToken cancellationToken) => FlushAsync(0, cancellationToken);

    public void Dispose() => _content.Dispose();

    /// <summary>Ends the row group, and also the file if it has reached a size.</summary>
    private async Task FlushAsync(long fileBytes, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (_groupRows > 0)
        {
            _file ??= await ParquetWriter.CreateAsync(
                new ParquetSchema(Columns.Select(column => column.Field)), _content, cancellationToken: cancellationToken);
            using var group = _file.CreateRowGroup();
            foreach (var column in Columns)
                await column.WriteAsync(group, cancellationToken);

            _fileRows += _groupRows;
            _groupRows = _groupBytes = 0;
        }

        if (_file is not null && _content.Length >= fileBytes)
        {
            await _file.DisposeAsync();
            var path = TablePartitions.NewPath(store, root, schema.PartitionColumns, Partition, stem);
            await store.PutAsync(root + path, _content.GetBuffer().AsMemory(0, (int)_content.Length), cancellationToken);
            var ranges = Columns.ToDictionary(column => column.Column, column => column.TakeRange());
            var statistics = FileStatistics.Write(_fileRows, schema.Columns.Where(column => !schema.IsPartition(column))
                .Select(column => (column, ranges.GetValueOrDefault(column, new(null, null, _fileRows)))));
            Files.Add(new(path, _content.Length, Partition, statistics));
            _content.SetLength(0);
            _file = null;
            _fileRows = 0;
        }
    }
}
