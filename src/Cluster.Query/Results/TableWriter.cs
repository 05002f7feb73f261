using System.Reflection;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;
using DuckDB.NET.Native;

namespace Cluster.Query;

/// <summary>Writes a result as <c>SqlTable</c> of the client library reads it.</summary>
internal static class TableWriter
{
    private static readonly MethodInfo TypedMethod = typeof(TableWriter).GetMethod(
        nameof(Typed), BindingFlags.NonPublic | BindingFlags.Static)!;

    /// <exception cref="QueryException">The result exceeds <paramref name="maxBytes"/>, or a value fits no .NET type.</exception>
    public static byte[] Write(DuckDBDataReader reader, int maxRows, int maxBytes, bool isWrapped)
    {
        var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream);
        var columns = Columns(reader);
        writer.Write(columns.Length);
        for (var i = 0; i < columns.Length; i++)
        {
            writer.Write(StoreFiles.Inputs.Show(reader.GetName(i)));
            writer.Write(columns[i].Type);
        }

        var totals = stream.Position;
        writer.Write(0);
        writer.Write(false);
        var rows = 0;
        while (reader.Read())
        {
            if (rows == maxRows)
            {
                WriteTotals(rows, isCut: true);
                return stream.ToArray();
            }

            rows++;
            for (var i = 0; i < columns.Length; i++)
            {
                var value = Value(reader, i, columns[i].Reader);
                SqlValues.Write(writer, isWrapped ? NestedNulls.Unwrap(value) : value);
            }

            if (stream.Position > maxBytes)
                throw TooLarge(maxBytes, rows);
        }

        WriteTotals(rows, isCut: false);
        return stream.ToArray();

        void WriteTotals(int count, bool isCut)
        {
            stream.Position = totals;
            writer.Write(count);
            writer.Write(isCut);
            stream.Position = stream.Length;
        }
    }

    /// <summary>Creates the error for a result that exceeds the size limit.</summary>
    public static QueryException TooLarge(int maxBytes, int rows) =>
        new(
            $"The result is larger than {maxBytes >> 20:N0} MiB (Cluster:Sql:MaxResultBytes); {rows:N0} rows fitted in. "
            + $"Ask for fewer rows or columns, or aggregate in the query.");

    private static (string Type, Func<DuckDBDataReader, int, object> Reader)[] Columns(DuckDBDataReader reader) =>
        [.. Enumerable.Range(0, reader.FieldCount).Select(i => (reader.GetDataTypeName(i), ReaderFor(reader, i)))];

    private static Func<DuckDBDataReader, int, object> ReaderFor(DuckDBDataReader reader, int column) =>
        Enum.Parse<DuckDBType>(reader.GetDataTypeName(column)) switch
        {
            DuckDBType.Varchar when reader.GetName(column) == "explain_value" =>
                static (row, i) => StoreFiles.Inputs.Show(row.GetString(i)),
            DuckDBType.TimestampTz => static (row, i) => new DateTimeOffset(row.GetDateTime(i), TimeSpan.Zero),
            DuckDBType.Blob => static (row, i) =>
            {
                using var blob = row.GetStream(i);
                var bytes = new byte[blob.Length];
                blob.ReadExactly(bytes);
                return bytes;
            }
            ,
            DuckDBType.List or DuckDBType.Array => (Func<DuckDBDataReader, int, object>)TypedMethod.MakeGenericMethod(
                WithNull(reader.GetFieldType(column))).Invoke(null, null)!,
            _ => static (row, i) => row.GetValue(i),
        };

    private static Func<DuckDBDataReader, int, object> Typed<T>()
        where T : notnull => static (row, i) => row.GetFieldValue<T>(i);

    /// <summary>Makes a list type's elements nullable. By default, DuckDB.NET reads them as non-nullable.</summary>
    private static Type WithNull(Type type) =>
        type.IsGenericType
            && type.GetGenericTypeDefinition() == typeof(List<>) ? typeof(List<>).MakeGenericType(WithNull(type.GetGenericArguments()[0]))
        : type.IsValueType && Nullable.GetUnderlyingType(type) is null ? typeof(Nullable<>).MakeGenericType(type)
        : type;

    private static object? Value(DuckDBDataReader reader, int column, Func<DuckDBDataReader, int, object> read)
    {
        if (reader.IsDBNull(column))
            return null;

        try
        {
            return read(reader, column);
        }
        catch (Exception e) when (e is InvalidOperationException or ArgumentException or ArithmeticException or InvalidCastException)
        {
            // Dates after the year 9999 or infinite ones, intervals of months, numbers of 30 digits; and see NestedNulls.
            var name = reader.GetName(column);
            throw new QueryException($"Column {name} has a value that no .NET type holds ({e.Message.Split('.')[0]}). "
                + $"Give it as text, with {name}::VARCHAR, or as JSON, with to_json({name}).", e);
        }
    }
}
