using System.Text.Json;
using Cluster.Data.Pipelines;
using Npgsql;

namespace Cluster.Silo.Streams.Inputs.Postgres;

/// <summary>Converts table rows to events. Queries must alias the table as <c>t</c>.</summary>
internal sealed class RowMaker<T>
{
    private readonly PostgresColumn[] _columns;
    private readonly Func<object?[], T> _make;

    public RowMaker(RecordBinder binder, PostgresTable table, PostgresType rowType)
    {
        _columns = [.. binder.Members.Select(table.Column)];
        _make = binder.Compile<T>();
        Readers =
        [
            .. _columns.Zip(binder.Members, (column, member) =>
                ValueReader.Of($"t.{column.Quoted}", rowType.Field(column.Name).Type, member.Type)),
        ];
    }

    /// <summary>One for each property.</summary>
    public IReadOnlyList<ValueReader> Readers { get; }

    /// <summary>The expressions that must begin a query's select list.</summary>
    public string Selected => string.Join(", ", Readers.Select(reader => reader.Selected));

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
                values[i] = Readers[i].Read(row.IsDBNull(i) ? null : row.GetValue(i));

            events.Add(_make(values));
            return null;
        }
        catch (Exception e) when (e is InvalidCastException or OverflowException or ArgumentException or FormatException or JsonException)
        {
            return i < values.Length ? $"{_columns[i].Name}: {e.Message}" : e.Message;
        }
    }
}
