using System.Numerics;
using Parquet;
using Parquet.Schema;
using Meta = Parquet.Meta;

namespace Cluster.Silo.Files.Records;

/// <summary>Reads decimals that are stored as integers. Parquet.Net 6.1 scales them by a double, which adds wrong digits.</summary>
internal static class ParquetDecimals
{
    /// <summary>Reads the values that are not null, and the definition levels of an optional column.</summary>
    public static ValueTask ReadAsync(
        ParquetRowGroupReader group, DecimalDataField column, Memory<decimal> values, Memory<int>? levels,
        CancellationToken cancellationToken) => group.GetMetadata(column)!.MetaData!.Type switch
        {
            Meta.Type.INT32 => ScaleAsync<int>(group, column, values, levels, cancellationToken),
            Meta.Type.INT64 => ScaleAsync<long>(group, column, values, levels, cancellationToken),
            _ => group.ReadRawAsync(column, values, levels, null, cancellationToken),
        };

    private static async ValueTask ScaleAsync<T>(
        ParquetRowGroupReader group, DecimalDataField column, Memory<decimal> values, Memory<int>? levels,
        CancellationToken cancellationToken)
        where T : struct, IBinaryInteger<T>
    {
        var integers = new T[values.Length];
        var stored = new ParquetSchema(new DataField(column.Name, typeof(T), column.IsNullable)).DataFields[0];
        await group.ReadRawAsync<T>(stored, integers, levels, null, cancellationToken).ConfigureAwait(false);

        var unit = new decimal(1, 0, 0, isNegative: false, (byte)column.Scale);
        var scaled = values.Span;
        for (var i = 0; i < integers.Length; i++)
            scaled[i] = decimal.CreateChecked(integers[i]) * unit;
    }
}
