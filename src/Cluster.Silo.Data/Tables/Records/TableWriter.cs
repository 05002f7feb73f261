using Cluster.Data.Pipelines;
using Cluster.Formats;
using Cluster.Silo.Stores;

namespace Cluster.Silo.Tables;

/// <summary>Writes any number of records to a table's data files, in bounded memory. It blocks, so it runs on worker threads.</summary>
/// <remarks>Records of a partitioned table spill to a scratch file, so that their order does not affect the number of files.</remarks>
internal sealed class TableWriter<T> : IDisposable
{
    public const int MaxPartitions = 10_000;
    private const long MaxHeldBytes = 16 << 20;
    private readonly Dictionary<string, Partition> _partitions = [];
    private readonly RecordColumns<T> _columns;
    private readonly DataFileWriter _files;
    private readonly Func<Stream> _createScratch;
    private readonly CancellationToken _cancellationToken;
    private Stream? _scratch;
    private long _heldBytes;

    public TableWriter(
        FileStores stores, string location, TableSchema schema, Func<Stream> createScratch, CancellationToken cancellationToken)
    {
        var (store, root) = stores.Resolve(location);
        _columns = new(schema);
        _files = new(store, $"{root}/".TrimStart('/'), schema, TablePartitions.BatchStem);
        _createScratch = createScratch;
        _cancellationToken = cancellationToken;
    }

    private Codec<T> Codec => field ??= new CodecSet(forKeys: false).Get<T>();

    /// <exception cref="TableException">A value does not fit its column, or there are too many partitions.</exception>
    public void Add(T item)
    {
        if (_columns.Schema.PartitionColumns.Count == 0)
        {
            Write(item);
            return;
        }

        var values = _columns.PartitionOf(item);
        var key = values is [var only] ? only ?? "" : TablePartitions.KeyOf(values);
        if (!_partitions.TryGetValue(key, out var partition))
        {
            _partitions[key] = partition = _partitions.Count < MaxPartitions ? new Partition(values) : throw new TableException(
                $"The rows have more than {MaxPartitions:N0} partitions. Partition by columns with fewer values, such as a day.");
        }

        _heldBytes -= partition.Held.Length;
        Codec.Write(partition.Held, item);
        _heldBytes += partition.Held.Length;
        if (_heldBytes > MaxHeldBytes)
            Spill();
    }

    /// <summary>Uploads the rest, and returns all files.</summary>
    /// <exception cref="TableException">A value does not fit its column.</exception>
    public IReadOnlyList<TableFile> Complete()
    {
        foreach (var partition in _partitions.Values)
        {
            _files.Partition = _columns.Schema.PartitionColumns.Zip(partition.Values).ToDictionary();
            foreach (var block in partition.Spilled.Select(ReadSpilled).Append(partition.Held.Written.ToArray()))
            {
                for (var rows = RowReader.Over(block); !rows.IsAtEnd;)
                    Write(Codec.Read(rows));
            }

            EndFile();
        }

        _partitions.Clear();
        EndFile();
        return _files.Files;
    }

    public void Dispose()
    {
        _scratch?.Dispose();
        _files.Dispose();
    }

    private void Write(T item) => _files.AddedAsync(1, _columns.Add(item, _files.Columns), _cancellationToken).GetAwaiter().GetResult();

    private void EndFile() => _files.EndFileAsync(_cancellationToken).GetAwaiter().GetResult();

    private void Spill()
    {
        _scratch ??= _createScratch();
        foreach (var partition in _partitions.Values.Where(partition => partition.Held.Length > 0))
        {
            partition.Spilled.Add((_scratch.Position, partition.Held.Length));
            _scratch.Write(partition.Held.Written);
            partition.Held = new();
        }

        _heldBytes = 0;
    }

    private byte[] ReadSpilled((long Offset, int Length) place)
    {
        var block = new byte[place.Length];
        _scratch!.Position = place.Offset;
        _scratch.ReadExactly(block);
        return block;
    }

    private sealed class Partition(string?[] values)
    {
        public string?[] Values => values;

        public RowWriter Held { get; set; } = new();

        public List<(long Offset, int Length)> Spilled { get; } = [];
    }
}
