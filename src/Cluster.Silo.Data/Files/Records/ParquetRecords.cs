using System.Linq.Expressions;
using Cluster.Data.Pipelines;
using Cluster.Formats;
using Cluster.Shared;
using Parquet;
using Parquet.Schema;

namespace Cluster.Silo.Files.Records;

/// <summary>
/// Reads records from Parquet files, loading only the record's columns. A file range owns the row groups that start in it.
/// </summary>
internal sealed class ParquetRecords<T> : RecordReader
{
    private readonly Receiver<T> _next;
    private readonly BindColumn _bind;
    private readonly ParquetProperty[] _properties;
    private readonly RecordBinder _binder = CsvColumns.BinderOf(typeof(T));
    private readonly ParquetRow _row = new();
    private Func<ParquetRow, T> _make = null!;
    private FileRange _range;

    public ParquetRecords(Receiver<T> next, BindColumn? bind = null)
    {
        _bind = bind ?? Bind;
        _next = next;
        _properties = [.. _binder.Members.Select(ParquetProperty.Of)];
    }

    /// <summary>Returns the rows of a file to skip, or null.</summary>
    public Func<InputFile, DeletedRows?>? DeletedIn { get; init; }

    public override void Begin(FileRange range) => _range = range;

    public override void Read(ReadOnlySpan<byte> lines) => throw new InvalidOperationException("A Parquet file has no lines.");

    public override void ReadFile(CancellationToken cancellationToken)
    {
        using var stream = ParquetFiles.Open(_range.File);
        var file = ParquetFiles.ReaderOf(_range.File, stream, cancellationToken);
        foreach (var property in _properties)
        {
            try
            {
                _bind(property, _range.File, file.Schema);
            }
            catch (ParquetTypeException e)
            {
                throw Unfit($"its column '{property.Column}' {e.Message}");
            }
            catch (ParquetValueException e)
            {
                throw Unfit($"in its column '{e.Column}', {e.Message}");
            }
        }

        if (Array.TrueForAll(_properties, property => property.IsAbsent))
            throw Lacks(_properties[0].Member.Name, [.. file.Schema.Fields.Select(field => field.Name)]);

        _make = _binder.Compiled(Array.ConvertAll(_properties, property => !property.IsAbsent), Compile);
        var deleted = DeletedIn?.Invoke(_range.File);
        long before = 0;
        for (var i = 0; i < file.RowGroupCount; i++)
        {
            using var group = file.OpenRowGroupReader(i);
            if (ParquetFiles.StartOf(group.RowGroup.Columns[0].MetaData!) is var start && start >= _range.Start && start < _range.End)
                ReadGroup(group, before, deleted, cancellationToken);

            before += group.RowCount;
        }
    }

    public override void Complete() => _next.Complete();

    private Func<ParquetRow, T> Compile(bool[] hasColumn)
    {
        var row = Expression.Parameter(typeof(ParquetRow));
        return (Func<ParquetRow, T>)_binder
            .Making(row, (_, i) => hasColumn[i] ? Expression.Call(Expression.Constant(_properties[i]), "Read", null, row) : null)
            .Compile();
    }

    private void ReadGroup(ParquetRowGroupReader group, long before, DeletedRows? deleted, CancellationToken cancellationToken)
    {
        foreach (var property in _properties.Where(property => !property.IsAbsent))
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
            if (deleted?.Contains(before + _row.Index) == true)
                continue;

            T record;
            Current = before + _row.Index + 1;
            try
            {
                record = _make(_row);
            }
            catch (ParquetValueException e)
            {
                throw new InputException(
                    $"The input file {_range.File.Path} does not fit {TypeNames.Of(typeof(T))} in row {before + _row.Index + 1:N0}, column "
                    + $"'{e.Column}': {e.Message}");
            }

            _next.Take(record);
        }
    }

    /// <summary>Binds a property to a column of the file, or else to a <c>key=value</c> folder in its path.</summary>
    private void Bind(ParquetProperty property, InputFile file, ParquetSchema schema)
    {
        var path = file.Path;
        var names = schema.Fields.Select(field => field.Name).ToArray();
        var name = property.Member.NameIn(names);
        var index = ColumnNames.Find(name, names, out var rival);
        property.IsAbsent = false;
        if (rival >= 0)
            throw Unfit(ColumnNames.Ambiguity(name, names[index], names[rival]));

        if (index >= 0)
        {
            property.Use(schema.Fields[index] is DataField { IsArray: false } column
                ? column
                : throw Unfit($"its column '{names[index]}' holds lists or records, which are not read. Flatten them with SQL first."));
            return;
        }

        if (FolderColumns.Find(HivePartitions.Of(path), property.Member) is { } partition)
            property.Use(partition, path, typeof(T));
        else
            property.IsAbsent = property.Member.IsOptional ? true : throw Lacks(name, names);
    }

    private InputException Lacks(string property, string[] names) =>
        Unfit($"it has no column for {property}. Its columns are: {string.Join(", ", names)}. Name the property after one of them.");

    private InputException Unfit(string reason) =>
        new($"The input file {_range.File.Path} does not fit {TypeNames.Of(typeof(T))}: {reason}");
}

/// <summary>Binds a property to the source of its values in a file.</summary>
internal delegate void BindColumn(ParquetProperty property, InputFile file, ParquetSchema schema);

/// <summary>The index of the current row within its row group.</summary>
internal sealed class ParquetRow
{
    public int Index { get; set; }
}

/// <summary>Thrown when a value does not fit its property. The message is shown to the user.</summary>
internal sealed class ParquetValueException(string column, string message) : Exception(message)
{
    public string Column { get; } = column;
}

/// <summary>Thrown when a column's type does not fit its property. The message is appended to the column's name.</summary>
internal sealed class ParquetTypeException(string message) : Exception(message);
