using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using DuckDB.NET.Data;
using DuckDB.NET.Native;
using static DuckDB.NET.Native.NativeMethods.DataChunks;
using static DuckDB.NET.Native.NativeMethods.TableFunction;

namespace Cluster.Query;

/// <summary>One scan of packed files by a table function. DuckDB's threads take blocks in turn, and unpack them in parallel.</summary>
/// <param name="files">Files with the same columns.</param>
/// <param name="bucket">The bucket that is read; negative for all.</param>
internal sealed unsafe partial class PackedReader(IReadOnlyList<PackedFile> files, int bucket) : IDisposable
{
    private const string Function = "cluster_packed_rows";
    private const int BufferBytes = 64 << 10;
    private const int MaxThreads = 1024;

    /// <summary>The tables of the current query. The function's argument is an index, so it can open no other file.</summary>
    private static readonly List<(IReadOnlyList<PackedFile> Files, int Bucket)> Tables = [];

    private readonly PackedColumn[] _columns = [.. files[0].Columns.Select(column => PackedColumn.Of(column.Type)!)];
    private readonly Lock _lock = new();
    private FileStream? _stream;
    private int _file;

    public static void Register(DuckDBConnection database)
    {
        using var integer = NativeMethods.LogicalType.DuckDBCreateLogicalType(DuckDBType.Integer);
        var function = DuckDBCreateTableFunction();
        DuckDBTableFunctionSetName(function, Function);
        DuckDBTableFunctionAddParameter(function, integer);
        DuckDBTableFunctionSetBind(function, &Bind);
        DuckDBTableFunctionSetInit(function, &Begin);
        DuckDBTableFunctionSetFunction(function, &Scan);
        var state = DuckDBRegisterTableFunction(database.NativeConnection, function);
        DuckDBDestroyTableFunction(ref function);
        if (state != DuckDBState.Success)
            throw new InvalidOperationException($"DuckDB refused the function {Function}.");
    }

    /// <summary>Returns a query that reads the files until <see cref="EndQuery"/>; null if they are not packed.</summary>
    /// <exception cref="QueryException">The files differ in their columns.</exception>
    public static string? Reading(IReadOnlyList<string> paths, int bucket)
    {
        var files = paths.Select(PackedFile.Open).OfType<PackedFile>().ToList();
        if (files.Count == 0)
            return null;
        if (files.Count != paths.Count || files.Exists(file => !file.Columns.SequenceEqual(files[0].Columns)))
            throw new QueryException("The parts of the query gave columns of different types.");
        Tables.Add((files, bucket));
        return $"FROM {Function}({Tables.Count - 1})";
    }

    public static void EndQuery() => Tables.Clear();

    public void Dispose() => _stream?.Dispose();

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void Bind(nint call)
    {
        using var argument = DuckDBBindGetParameter(call, 0);
        var table = NativeMethods.Value.DuckDBGetInt32(argument);
        foreach (var column in Tables[table].Files[0].Columns)
        {
            using var type = PackedColumn.Of(column.Type)!.CreateType();
            DuckDBBindAddResultColumn(call, column.Name, type);
        }

        // A join builds its hash table of the side with fewer rows.
        DuckDBBindSetCardinality(call, (ulong)Tables[table].Files.Sum(file => file.Rows), false);
        DuckDBBindSetBindData(call, table, null);
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void Begin(nint call)
    {
        var table = Tables[(int)DuckDBInitGetBindData(call)];
        DuckDBInitSetInitData(call, GCHandle<PackedReader>.ToIntPtr(new(new PackedReader(table.Files, table.Bucket))), &End);
        SetMaxThreads(call, Math.Min(MaxThreads, 1 + (table.Files.Sum(file => file.BlockBytes) / BufferBytes)));
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void End(nint scan)
    {
        using var handle = GCHandle<PackedReader>.FromIntPtr(scan);
        handle.Target.Dispose();
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static void Scan(nint call, nint output)
    {
        try
        {
            using var chunk = new DuckDBDataChunk(output);
            GCHandle<PackedReader>.FromIntPtr(DuckDBFunctionGetInitData(call)).Target.Fill(chunk);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            DuckDBFunctionSetError(call, $"Rows could not be read from the silo's temporary folder: {e.Message}");
        }
    }

    [LibraryImport("duckdb", EntryPoint = "duckdb_init_set_max_threads")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial void SetMaxThreads(nint call, long threads);

    private void Fill(DuckDBDataChunk chunk)
    {
        Span<long> scratch = stackalloc long[PackedColumn.MaxRows];
        var filled = 0;
        foreach (var (rows, values) in TakeBlocks())
        {
            ReadOnlySpan<byte> input = values;
            for (var i = 0; i < _columns.Length; i++)
                _columns[i].Read(ref input, DuckDBDataChunkGetVector(chunk, i), filled, scratch[..rows]);
            ArrayPool<byte>.Shared.Return(values);
            filled += rows;
        }

        DuckDBDataChunkSetSize(chunk, (ulong)filled);
    }

    /// <summary>Returns as many blocks as fit into a vector, and none only after the last file.</summary>
    private List<(int Rows, byte[] Values)> TakeBlocks()
    {
        using var held = _lock.EnterScope();
        var (blocks, room, header) = (new List<(int, byte[])>(), PackedColumn.MaxRows, default(BlockHeader));
        while (_file < files.Count)
        {
            _stream ??= new FileStream(files[_file].Path, FileMode.Open, FileAccess.Read, FileShare.Read, BufferBytes);
            if (_stream.Position == files[_file].BlockBytes)
            {
                _stream.Dispose();
                (_stream, _file) = (null, _file + 1);
                continue;
            }

            _stream.ReadExactly(MemoryMarshal.AsBytes(new Span<BlockHeader>(ref header)));
            if (header.Rows > PackedColumn.MaxRows || header.Bytes < 0)
                throw new IOException("A file is damaged.");
            if (header.Rows > room)
            {
                _stream.Seek(-sizeof(BlockHeader), SeekOrigin.Current);
                break;
            }

            if (bucket >= 0 && header.Bucket != bucket)
            {
                _stream.Seek(header.Bytes, SeekOrigin.Current);
                continue;
            }

            var values = ArrayPool<byte>.Shared.Rent(header.Bytes + PackedColumn.Padding);
            _stream.ReadExactly(values, 0, header.Bytes);
            blocks.Add((header.Rows, values));
            room -= header.Rows;
        }

        return blocks;
    }
}
