using System.Text.Json;
using Apache.Arrow;
using Apache.Arrow.Ipc;
using Apache.Arrow.Types;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Writes a result in Apache Arrow's stream format, followed by a byte that indicates truncation.</summary>
internal static class ArrowRows
{
    /// <exception cref="QueryException">The result exceeds <paramref name="maxBytes"/>, or has a type that Arrow lacks.</exception>
    public static byte[] Write(DuckDBCommand command, int maxRows, int maxBytes)
    {
        using var rows = Run(command);
        var stream = new MemoryStream();
        var (left, isCut) = (maxRows, false);
        string?[] plain = [.. rows.Schema.FieldsList.Select(field => OnlyTypeOf(field.DataType))];
        var types = plain.Contains(null) ? TypesOf(command) : plain;
        var schema = new Schema(rows.Schema.FieldsList, [new("cluster:types", JsonSerializer.Serialize(types))]);
        using (var writer = new ArrowStreamWriter(stream, schema, leaveOpen: true))
        {
            writer.WriteStart();
            while (!isCut && Next(rows) is { } batch)
            {
                using (batch)
                {
                    isCut = batch.Length > left;
                    writer.WriteRecordBatch(isCut ? batch.Slice(0, left) : batch);
                    left -= Math.Min(left, batch.Length);
                }

                if (stream.Position > maxBytes)
                    throw TableWriter.TooLarge(maxBytes, maxRows - left);
            }

            writer.WriteEnd();
        }

        stream.WriteByte(isCut ? (byte)1 : (byte)0);
        return stream.ToArray();
    }

    /// <summary>DuckDB's type, if no other has this form in Arrow. Asking DuckDB costs as much as a small query.</summary>
    private static string? OnlyTypeOf(IArrowType type) => type switch
    {
        BooleanType => "BOOLEAN",
        Int16Type => "SMALLINT",
        Int32Type => "INTEGER",
        Int64Type => "BIGINT",
        FloatType => "FLOAT",
        DoubleType => "DOUBLE",
        Date32Type => "DATE",
        _ => null,
    };

    /// <summary>DuckDB's types of the columns. Arrow's own are coarser: a UUID is a string, and a time has no zone.</summary>
    private static string[] TypesOf(DuckDBCommand command)
    {
        try
        {
            var columns = ResultColumns.Of(
                (DuckDBConnection)command.Connection!, command.CommandText, command.Parameters.Cast<DuckDBParameter>());
            return [.. columns.Select(column => column.Type)];
        }
        catch (DuckDBException e) when (e.Message.StartsWith("Parser Error", StringComparison.Ordinal))
        {
            // DESCRIBE, EXPLAIN, SHOW and SUMMARIZE cannot be described.
            return [];
        }
    }

    private static IArrowArrayStream Run(DuckDBCommand command)
    {
        try
        {
            return command.ExecuteArrowStream();
        }
        catch (Exception e) when (e is NotSupportedException or InvalidDataException or NotImplementedException)
        {
            throw new QueryException(
                $"A column has a type that Arrow for .NET lacks ({e.Message}). Give it as text, with column::VARCHAR.");
        }
    }

    private static RecordBatch? Next(IArrowArrayStream rows) => rows.ReadNextRecordBatchAsync().AsTask().GetAwaiter().GetResult();
}
