using System.Globalization;
using System.Linq.Expressions;
using System.Numerics;
using Cluster.Data.Pipelines;
using Cluster.Sql;
using Npgsql;

namespace Cluster.Silo.Streams.Inputs.Postgres;

/// <summary>Makes events of the rows of a table, which queries call <c>t</c>.</summary>
internal sealed class RowMaker<T>(RecordShape shape, PostgresTable table)
{
    private const string Numeric = "numeric";
    private readonly PostgresColumn[] _columns = [.. shape.Members.Select(member => table.Column(member.Name))];
    private readonly Type[] _types = [.. shape.Members.Select(RecordShape.TypeOf).Select(type => Nullable.GetUnderlyingType(type) ?? type)];
    private readonly Func<object?[], T> _make = Compile(shape);

    /// <summary>What a query selects first. Numerics come as text, since they may have more digits than a decimal.</summary>
    public string Selected => string.Join(", ", _columns.Select(column => $"t.{column.Quoted}{(column.Type == Numeric ? "::text" : "")}"));

    /// <summary>The key and the event's columns, each once.</summary>
    public string Named(PostgresColumn key) => string.Join(", ", _columns.Prepend(key).Distinct().Select(column => $"t.{column.Quoted}"));

    /// <summary>Adds the current row's event, or returns why the row does not fit.</summary>
    public string? TryAdd(NpgsqlDataReader row, ICollection<T> events)
    {
        var values = new object?[_columns.Length];
        var i = 0;
        try
        {
            for (; i < values.Length; i++)
            {
                values[i] = row.IsDBNull(i) ? null : _columns[i].Type == Numeric ? Number(row.GetString(i), _types[i]) : row.GetValue(i);
            }

            events.Add(_make(values));
            return null;
        }
        catch (Exception e) when (e is InvalidCastException or OverflowException or ArgumentException or FormatException)
        {
            return i < values.Length ? $"{_columns[i].Name}: {e.Message}" : e.Message;
        }
    }

    private static object Number(string text, Type type) =>
        type == typeof(string) ? text
        : type == typeof(BigInteger) ? BigInteger.Parse(text, NumberStyles.Float, CultureInfo.InvariantCulture)
        : type != typeof(double) && type != typeof(float) ? decimal.Parse(text, CultureInfo.InvariantCulture)
        : double.Parse(text, CultureInfo.InvariantCulture);

    private static Func<object?[], T> Compile(RecordShape shape)
    {
        var values = Expression.Parameter(typeof(object?[]));
        return (Func<object?[], T>)shape.Making(values, (member, index) =>
        {
            var (type, value) = (RecordShape.TypeOf(member), Expression.ArrayIndex(values, Expression.Constant(index)));
            return Expression.Convert(
                Expression.Call(typeof(CellValue), nameof(CellValue.As), null, value, Expression.Constant(type)), type);
        }).Compile();
    }
}
