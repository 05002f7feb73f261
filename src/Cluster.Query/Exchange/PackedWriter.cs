using System.Buffers;
using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Cluster.Shared;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;
using DuckDB.NET.Native;
using static DuckDB.NET.Native.NativeMethods.DataChunks;
using static DuckDB.NET.Native.NativeMethods.ScalarFunction;

namespace Cluster.Query;

/// <summary>
/// Divides a query's rows into a <see cref="PackedFile"/> for each bucket, in one pass. It receives them as the arguments of a scalar
/// function, which DuckDB calls on all its threads.
/// </summary>
internal sealed unsafe class PackedWriter(IReadOnlyList<ResultColumn> columns, int buckets, string folder)
{
    public const string Function = "cluster_pack_rows";

    private const int BufferBytes = 64 << 10;

    /// <summary>A worker runs one query at a time.</summary>
    private static volatile PackedWriter? _current;

    private readonly PackedColumn[] _columns = [.. columns.Select(column => PackedColumn.Of(column.Type)!)];
    private readonly Bucket[] _buckets = [.. Enumerable.Range(0, buckets).Select(i => new Bucket(Path.Combine(folder, $"bucket-{i}")))];
    private readonly ConcurrentStack<ArrayBufferWriter<byte>> _spareBlocks = [];

    public static bool CanPack(IEnumerable<ResultColumn> columns) => columns.All(column => PackedColumn.Of(column.Type) is not null);

    public static void Register(DuckDBConnection database)
    {
        using var any = NativeMethods.LogicalType.DuckDBCreateLogicalType(DuckDBType.Any);
        using var boolean = NativeMethods.LogicalType.DuckDBCreateLogicalType(DuckDBType.Boolean);
        var function = DuckDBCreateScalarFunction();
        DuckDBScalarFunctionSetName(function, Function);
        DuckDBScalarFunctionSetVarargs(function, any);
        DuckDBScalarFunctionSetReturnType(function, boolean);

        // Otherwise DuckDB would skip calls with NULL or constant arguments.
        DuckDBScalarFunctionSetSpecialHandling(function);
        DuckDBScalarFunctionSetVolatile(function);
        DuckDBScalarFunctionSetFunction(function, &Receive);
        var state = DuckDBRegisterScalarFunction(database.NativeConnection, function);
        DuckDBDestroyScalarFunction(ref function);
        if (state != DuckDBState.Success)
            throw new InvalidOperationException($"DuckDB refused the function {Function}.");
    }

    /// <summary>Runs a query, and returns a file for each bucket. Up to <paramref name="fewRows"/> rows may be in one file.</summary>
    public List<string> Write(DuckDBCommand command, string query, long fewRows)
    {
        // The casts make certain that each vector has the layout by which it is read.
        var values = string.Join(", ", columns.Select(column => $"{SqlText.Identifier(column.Name)}::{column.Type}"));
        command.CommandText = $"SELECT count({Function}({values}, \"{WorkerRequest.Bucket}\"::USMALLINT)) FROM ({query})";
        _current = this;
        try
        {
            // An earlier attempt may have written rows before DuckDB denied it access to a file.
            Array.ForEach(_buckets, bucket => Disk.Delete(bucket.Path));
            var rows = (long)command.ExecuteScalar()!;
            if (rows != _buckets.Sum(bucket => bucket.Rows))
                throw new QueryException("A part of the query stored another number of rows than it gave.");

            var areFew = rows <= fewRows && !_buckets.Any(bucket => File.Exists(bucket.Path));
            var files = _buckets.Chunk(areFew ? _buckets.Length : 1).ToList();
            foreach (var file in files)
                PackedFile.Complete(file[0].Path, file.Select(one => one.Buffer.WrittenMemory), columns, file.Sum(one => one.Rows));
            return files.ConvertAll(file => file[0].Path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new QueryException(CannotStore(e));
        }
        finally
        {
            _current = null;
        }
    }

    private static string CannotStore(Exception e) => $"Rows could not be stored in the silo's temporary folder: {e.Message}";

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void Receive(nint call, nint arguments, nint result)
    {
        try
        {
            using var chunk = new DuckDBDataChunk(arguments);
            if (_current is { } writer)
                writer.Divide(chunk);
            else
                DuckDBScalarFunctionSetError(call, $"Queries cannot call {Function}.");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            DuckDBScalarFunctionSetError(call, CannotStore(e));
        }
    }

    private void Divide(DuckDBDataChunk chunk)
    {
        var vectors = new nint[_columns.Length + 1];
        for (var i = 0; i < vectors.Length; i++)
            vectors[i] = DuckDBDataChunkGetVector(chunk, i);
        var count = (int)DuckDBDataChunkGetSize(chunk);
        Span<ushort> sorted = stackalloc ushort[count];
        Span<long> scratch = stackalloc long[count];
        Span<int> starts = stackalloc int[_buckets.Length + 1];
        SortByBucket(new ReadOnlySpan<ushort>(NativeMethods.Vectors.DuckDBVectorGetData(vectors[^1]), count), sorted, starts);

        var block = _spareBlocks.TryPop(out var spare) ? spare : new ArrayBufferWriter<byte>();
        for (var bucket = 0; bucket < _buckets.Length; bucket++)
        {
            var rows = sorted[starts[bucket]..starts[bucket + 1]];
            if (rows.IsEmpty)
                continue;
            block.ResetWrittenCount();
            for (var i = 0; i < _columns.Length; i++)
                _columns[i].Write(vectors[i], rows, scratch[..rows.Length], block);
            _buckets[bucket].Append(new BlockHeader((ushort)bucket, (ushort)rows.Length, block.WrittenCount), block.WrittenSpan);
        }

        _spareBlocks.Push(block);
    }

    /// <summary>A counting sort of the rows' numbers.</summary>
    private static void SortByBucket(ReadOnlySpan<ushort> bucketOf, Span<ushort> sorted, Span<int> starts)
    {
        starts.Clear();
        foreach (var bucket in bucketOf)
            starts[bucket]++;
        for (var i = 1; i < starts.Length; i++)
            starts[i] += starts[i - 1];
        for (var row = bucketOf.Length - 1; row >= 0; row--)
            sorted[--starts[bucketOf[row]]] = (ushort)row;
    }

    private sealed class Bucket(string path)
    {
        public string Path => path;

        public ArrayBufferWriter<byte> Buffer { get; } = new();

        public long Rows { get; private set; }

        public void Append(BlockHeader header, ReadOnlySpan<byte> values)
        {
            lock (Buffer)
            {
                Buffer.Write(MemoryMarshal.AsBytes([header]));
                Buffer.Write(values);
                Rows += header.Rows;
                if (Buffer.WrittenCount >= BufferBytes)
                {
                    File.AppendAllBytes(path, Buffer.WrittenSpan);
                    Buffer.ResetWrittenCount();
                }
            }
        }
    }
}
