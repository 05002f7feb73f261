using System.Linq.Expressions;
using Cluster.Formats;

namespace Cluster.Silo.Tables;

/// <summary>Compiled code that converts records to a table's column values. Throws if a conversion would be lossy.</summary>
internal sealed class RecordColumns<T>
{
    private readonly Func<T, ColumnBuffer[], long> _add;
    private readonly Func<T, object?[]> _partition;
    private readonly Func<T, object?[]> _key;
    private readonly Lazy<Action<T>> _check;
    private readonly TableColumn[] _partitionColumns;

    public RecordColumns(TableSchema schema, RowField[]? fields = null, IReadOnlyList<string>? keys = null)
    {
        Schema = schema;
        var item = Expression.Parameter(typeof(T));
        var buffers = Expression.Parameter(typeof(ColumnBuffer[]));
        var properties = TableRecords.Match(item, schema, fields);
        var adding = DataFileWriter.BuffersFor(schema).Select(Expression (buffer, i) => Expression.Call(
            Expression.Convert(Expression.ArrayIndex(buffers, Expression.Constant(i)), buffer.GetType()),
            nameof(ColumnBuffer<>.Add), null, Value(buffer.Column)));
        _add = Expression.Lambda<Func<T, ColumnBuffer[], long>>(adding.Aggregate(Expression.Add), item, buffers).Compile();
        _partitionColumns = [.. schema.PartitionColumns.Select(name => schema.Find(name)!)];
        Keys = keys is null ? [] : TableRecords.KeysOf(keys, [.. properties.Keys]);
        (_partition, _key) = (Boxed(_partitionColumns), Boxed(Keys));
        _check = new(() => Expression.Lambda<Action<T>>(Expression.Block(properties.Keys.Select(Value)), item).Compile());

        Expression Value(TableColumn column) => new ValueConversion(column).Of(properties.GetValueOrDefault(column));

        Func<T, object?[]> Boxed(TableColumn[] columns) => Expression.Lambda<Func<T, object?[]>>(
            Expression.NewArrayInit(typeof(object), columns.Select(one => Expression.Convert(Value(one), typeof(object)))), item).Compile();
    }

    public TableSchema Schema { get; }

    public TableColumn[] Keys { get; }

    /// <summary>The values of <see cref="Keys"/>, as text that DuckDB reads.</summary>
    public IEnumerable<string?> KeyOf(T item) => _key(NotNull(item)).Select(ColumnBuffer.Widen)
        .Zip(Keys, (value, column) => value as string ?? TablePartitions.Format(column, value is 0d ? 0d : value));

    /// <summary>Adds a row to the buffers of a <see cref="DataFileWriter"/>, and returns the bytes that it takes.</summary>
    public long Add(T item, ColumnBuffer[] buffers) => _add(NotNull(item), buffers);

    public string?[] PartitionOf(T item)
    {
        var values = _partition(NotNull(item));
        var texts = new string?[values.Length];
        for (var i = 0; i < values.Length; i++)
            texts[i] = TablePartitions.Format(_partitionColumns[i], ColumnBuffer.Widen(values[i]));

        return texts;
    }

    /// <summary>Validates an item. Throws the same exceptions as writing it.</summary>
    public void Check(T item)
    {
        PartitionOf(item);
        _check.Value(item);
    }

    private static T NotNull(T item) => item is not null || typeof(T) == typeof(string) || typeof(T).IsValueType
        ? item
        : throw new TableException("A record is null, which a table cannot hold. Filter it out.");
}
