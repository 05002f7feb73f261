using System.Text;
using Cluster.Data.Pipelines;
using Cluster.Silo.Stores.Results;
using Parquet;
using Parquet.Schema;

namespace Cluster.Silo.Data.Pipelines;

/// <summary>Writes items as the rows of a Parquet file, a row group at a time.</summary>
/// <remarks>The scale of a decimal column is known only after the last item. Until then, full row groups wait in a scratch file.</remarks>
/// <param name="write">Takes the file's bytes.</param>
/// <param name="counted">Called for each item.</param>
/// <param name="scratch">The scratch file, which the caller closes.</param>
internal sealed class ParquetWriting<T>(Action<ReadOnlySpan<byte>> write, Action counted, Lazy<Stream> scratch) : Receiver<T>
{
    /// <summary>Matches DuckDB's row group size.</summary>
    private const int RowsPerGroup = 122_880;

    private const long TextPerGroup = 64 << 20;
    private readonly List<ParquetOutput<T>> _columns = ParquetOutputs.Of<T>();
    private DataField[] _fields = [];
    private ParquetWriter? _file;
    private int _rows;
    private long _textLength;

    public override void Take(T item)
    {
        foreach (var column in _columns)
            _textLength += column.Add(item);

        counted();
        if (++_rows < RowsPerGroup && _textLength <= TextPerGroup)
            return;

        if (_columns.Exists(column => column.IsDecimal))
            Spill();
        else
            WriteGroup();
    }

    public override void Complete()
    {
        if (scratch.IsValueCreated)
        {
            Spill();
            WriteSpilled();
        }
        else if (_rows > 0)
        {
            WriteGroup();
        }

        Open().DisposeAsync().AsTask().GetAwaiter().GetResult();
    }

    private ParquetWriter Open()
    {
        if (_file is null)
        {
            _fields = [.. _columns.Select(column => column.Describe())];
            _file = ParquetWriter.CreateAsync(new ParquetSchema(_fields), new SinkStream(write)).GetAwaiter().GetResult();
        }

        return _file;
    }

    private void WriteGroup()
    {
        using var group = Open().CreateRowGroup();
        for (var i = 0; i < _columns.Count; i++)
            _columns[i].WriteTo(group, _fields[i]);

        _rows = 0;
        _textLength = 0;
    }

    private void Spill()
    {
        if (_rows == 0)
            return;

        var group = new RowWriter();
        group.WriteCount(_rows);
        _columns.ForEach(column => column.MoveTo(group));
        using var file = new BinaryWriter(scratch.Value, Encoding.UTF8, leaveOpen: true);
        file.Write(group.Length);
        file.Write(group.Written);
        _rows = 0;
        _textLength = 0;
    }

    private void WriteSpilled()
    {
        using var file = new BinaryReader(scratch.Value, Encoding.UTF8, leaveOpen: true);
        for (file.BaseStream.Position = 0; file.BaseStream.Position < file.BaseStream.Length; WriteGroup())
        {
            var group = RowReader.Over(file.ReadBytes(file.ReadInt32()));
            var rows = group.ReadCount();
            _columns.ForEach(column => column.Load(group, rows));
        }
    }
}
