using System.Globalization;
using System.Text;
using Cluster.Formats;
using Cluster.Learning.Running;
using Cluster.Learning.Training;
using Cluster.Silo.Files.Records;
using Parquet;
using Parquet.Schema;

namespace Cluster.Silo.Graphs;

/// <summary>Reads vertex IDs losslessly. Training columns are unsuitable: they hold doubles or a limited set of strings.</summary>
internal static class VertexFields
{
    /// <summary>Adds two columns of some rows. Returns false if they must be read as strings.</summary>
    public static bool TryRead(TableFile file, RowRange range, int[] columns, EdgeCollector edges)
    {
        var places = Array.ConvertAll(columns, column => file.Places[column]);
        return file switch
        {
            CsvTableFile csv => TryReadCsv(csv, range, places, edges),
            ParquetTableFile => TryReadParquet(file, range, places, edges),
            _ => throw new TableException($"{file.File.Path} is not a table of edges. Give CSV, Parquet, JSON or Excel files."),
        };
    }

    private static bool TryReadCsv(CsvTableFile file, RowRange range, int[] places, EdgeCollector edges)
    {
        using var text = file.OpenRows(range.Position);
        var reader = file.Dialect.Rows(text, range.Line, file.File.Path);
        for (var row = 0; row < range.Rows; row++)
        {
            if (!reader.Read())
                throw new TableException($"{file.File.Path} has changed while it was read. Read it again.");
            foreach (var place in places)
            {
                if (!edges.TryAdd(place < reader.Count ? reader[place] : default))
                    return false;
            }
        }
        return true;
    }

    private static bool TryReadParquet(TableFile file, RowRange range, int[] places, EdgeCollector edges)
    {
        using var stream = ParquetFiles.Open(file.File);
        var reader = ParquetFiles.ReaderOf(file.File, stream, CancellationToken.None);
        var fields = Array.ConvertAll(places, place => reader.Schema.Fields[place]);
        if (!edges.HasStrings && Array.Exists(fields, IsString))
            return false;
        using var group = reader.OpenRowGroupReader((int)range.Position);
        var columns = Array.ConvertAll(fields, field => ParquetFiles.Guard(file.File, field.Name, () => Open(group, field))
            ?? throw new TableException($"Column '{field.Name}' of {file.File.Path} holds no integers or strings. Cast it in a query."));
        Span<byte> buffer = stackalloc byte[ColumnCounter.ShortField];
        for (var i = 0; i < 2 * range.Rows; i++)
        {
            var id = columns[i % 2](i / 2) ?? throw new TableException(
                $"The value of column '{fields[i % 2].Name}' in {file.PlaceOf(range, i / 2)} has a fraction, or is too large to be exact. "
                + "Store IDs as integers or strings.");
            if (!edges.TryAdd(Encoding.UTF8.TryGetBytes(id, buffer, out var length) ? buffer[..length] : Encoding.UTF8.GetBytes(id)))
                return false;
        }
        return true;
    }

    private static bool IsString(Field field) => (field as DataField)?.ClrType == typeof(ReadOnlyMemory<char>);

    // The function returns a row's ID: empty if it is missing, and null if it is not exact.
    private static Func<int, string?>? Open(ParquetRowGroupReader group, Field field)
    {
        if (field is not DataField { IsArray: false } column || column is TimeDataField or DecimalDataField { Scale: not 0 })
            return null;
        var exact = column.ClrType == typeof(float) ? 1L << 24 : 1L << 53;
        return Type.GetTypeCode(column.ClrType) switch
        {
            >= TypeCode.SByte and <= TypeCode.Int64 => Of((long? id) => Text(id)),
            TypeCode.UInt64 or TypeCode.Decimal => Of((decimal? id) => Text(id)),
            TypeCode.Single or TypeCode.Double => Of((double? id) => id switch
            {
                null or double.NaN => "",
                { } number when double.IsInteger(number) && Math.Abs(number) < exact => Text((long?)number),
                _ => null,
            }),
            _ when column.ClrType == typeof(Guid) => Of((Guid? id) => Text(id)),
            _ => IsString(column) ? Of((string? id) => id ?? "") : null,
        };

        Func<int, string?> Of<T>(Func<T, string?> text)
        {
            var values = ParquetColumns.Create<T>(column, mayLack: true);
            values.Load(group, CancellationToken.None);
            return row => text(values.Read(row));
        }
    }

    private static string Text<T>(T? id)
        where T : struct, IFormattable => id?.ToString(null, CultureInfo.InvariantCulture) ?? "";
}
