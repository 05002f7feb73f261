using System.Runtime.CompilerServices;
using Parquet;
using Parquet.Meta;

namespace Cluster.Silo.Files.Records;

/// <summary>
/// Corrects the bounds that Parquet.Net 6.1 puts into the footer for a column of a row group. Readers skip row groups by these bounds, so
/// a wrong one makes a filter lose rows. A column without bounds is always read.
/// </summary>
internal static class ParquetBounds
{
    /// <summary>Call it right after the values were written.</summary>
    public static void Correct<TStored>(ParquetRowGroupWriter group, TStored?[] values)
        where TStored : struct
    {
        var bounds = Footer(group).Columns[^1].MetaData!.Statistics!;
        if (!AreUsable(values))
        {
            Set(bounds, null, null);
        }
        else if (values is DateTime?[] times)
        {
            // The library writes milliseconds, whatever the unit of the column.
            Set(bounds, Microseconds(times.Min()!.Value), Microseconds(times.Max()!.Value));
        }
    }

    /// <summary>Removes the bounds of the column that was just written.</summary>
    public static void Omit(ParquetRowGroupWriter group) => Set(Footer(group).Columns[^1].MetaData!.Statistics!, null, null);

    private static bool AreUsable<TStored>(TStored?[] values)
        where TStored : struct => values switch
        {
            // The library swaps their bytes.
            Guid?[] => false,

            // The library compares UTF-16, which orders surrogates differently from UTF-8.
            ReadOnlyMemory<char>?[] texts when Array.Exists(texts, HasSurrogates) => false,

            // Readers disagree about where NaN sorts.
            double?[] numbers when Array.IndexOf(numbers, double.NaN) >= 0 => false,
            float?[] numbers when Array.IndexOf(numbers, float.NaN) >= 0 => false,
            _ => Array.Exists(values, value => value.HasValue),
        };

    private static bool HasSurrogates(ReadOnlyMemory<char>? text) => text.GetValueOrDefault().Span.ContainsAnyInRange('\uD800', '\uDFFF');

    private static byte[] Microseconds(DateTime time) =>
        BitConverter.GetBytes((time.Ticks / TimeSpan.TicksPerMicrosecond) - (DateTime.UnixEpoch.Ticks / TimeSpan.TicksPerMicrosecond));

    private static void Set(Statistics bounds, byte[]? least, byte[]? greatest)
    {
        bounds.Min = bounds.MinValue = least;
        bounds.Max = bounds.MaxValue = greatest;
    }

    /// <summary>The library has no public way to set or omit statistics.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_owGroup")]
    private static extern ref RowGroup Footer(ParquetRowGroupWriter group);
}
