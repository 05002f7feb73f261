using System.Linq.Expressions;
using Cluster.Data.Pipelines;
using Parquet;
using Parquet.Schema;

namespace Cluster.Silo.Files.Records;

/// <summary>Records of Parquet files, of which only the columns are read that the record has. A range of a file owns the row groups that begin in it.</summary>
internal sealed class ParquetRecords<T> : RecordReader
{
    private readonly Receiver<T> _next;
    private readonly ParquetProperty[] _properties;
    private readonly Func<ParquetRow, T> _make;
    private readonly ParquetRow _row = new();
    private FileRange _range;

    public ParquetRecords(Receiver<T> next)
    {
        _next = next;
        var shape = CsvColumns.ShapeOf(typeof(T));
        _properties = [.. shape.Members.Select(ParquetProperty.Of)];
        var row = Expression.Parameter(typeof(ParquetRow));
        _make = (Func<ParquetRow, T>)shape.Making(row, (_, index) => Expression.Call(Expression.Constant(_properties[index]), "Read", null, row)).Compile();
    }

    public override void Begin(FileRange range) => _range = range;

    public override void Read(ReadOnlySpan<byte> lines) => throw new InvalidOperationException("A Parquet file has no lines.");

    public override void ReadFile(CancellationToken cancellationToken)
    {
        using var stream = ParquetFiles.Open(_range.File);
        var file = ParquetFiles.ReaderOf(_range.File, stream, cancellationToken);
        foreach (var property in _properties)
        {
            property.Use(ColumnOf(property, file.Schema));
        }

        long before = 0;
        for (var i = 0; i < file.RowGroupCount; i++)
        {
            using var group = file.OpenRowGroupReader(i);
            if (StartOf(group) is var start && start >= _range.Start && start < _range.End)
            {
                ReadGroup(group, before, cancellationToken);
            }

            before += group.RowCount;
        }
    }

    public override void Complete() => _next.Complete();

    private void ReadGroup(ParquetRowGroupReader group, long before, CancellationToken cancellationToken)
    {
        foreach (var property in _properties)
        {
            cancellationToken.ThrowIfCancellationRequested();
            try
            {
                ParquetFiles.Guard(_range.File, property.Column, () =>
                {
                    property.Load(group, cancellationToken);
                    return true;
                });
            }
            catch (ParquetTypeException e)
            {
                throw Unfit($"its column '{property.Column}' {e.Message}");
            }
        }

        for (_row.Index = 0; _row.Index < group.RowCount; _row.Index++)
        {
            T record;
            try
            {
                record = _make(_row);
            }
            catch (ParquetValueException e)
            {
                throw new InputException($"The input file {_range.File.Path} does not fit {TypeNames.Of(typeof(T))} in row {before + _row.Index + 1:N0}, column '{e.Column}': {e.Message}");
            }

            _next.Take(record);
        }
    }

    private DataField ColumnOf(ParquetProperty property, ParquetSchema schema)
    {
        var named = schema.Fields.Where(field => field.Name == property.Name).ToList();
        named = named.Count > 0 ? named : schema.Fields.Where(field => CsvLayout.Plain(field.Name) == CsvLayout.Plain(property.Name)).ToList();
        return named switch
        {
            [DataField { IsArray: false } column] => column,
            [] => throw Unfit($"it has no column for {property.Name}. Its columns are: {string.Join(", ", schema.Fields.Select(field => field.Name))}. Name the property after one of them."),
            [_] => throw Unfit($"its column '{named[0].Name}' holds lists or records, which are not read. Take them apart with SQL before."),
            _ => throw Unfit($"its columns {string.Join(" and ", named.Select(field => $"'{field.Name}'"))} may both be meant by {property.Name}. Name the property exactly as one of them."),
        };
    }

    private InputException Unfit(string reason) => new($"The input file {_range.File.Path} does not fit {TypeNames.Of(typeof(T))}: {reason}");

    /// <summary>Where the first column's pages begin.</summary>
    private static long StartOf(ParquetRowGroupReader group)
    {
        var first = group.RowGroup.Columns[0].MetaData!;
        return first.DictionaryPageOffset is > 0 and var dictionary ? Math.Min(dictionary, first.DataPageOffset) : first.DataPageOffset;
    }
}

/// <summary>The row that a record is made of, by its number within the row group.</summary>
internal sealed class ParquetRow
{
    public int Index { get; set; }
}

/// <summary>A value does not fit its property. The message says why, for people.</summary>
internal sealed class ParquetValueException(string column, string message) : Exception(message)
{
    public string Column { get; } = column;
}

/// <summary>A column's type does not fit its property. The message goes on after the column's name.</summary>
internal sealed class ParquetTypeException(string message) : Exception(message);
