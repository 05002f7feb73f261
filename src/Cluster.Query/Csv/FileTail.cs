using System.Text;
using Cluster.Formats;

namespace Cluster.Query;

/// <summary>Looks at the last line of a file, where a table that has totals has the last of them.</summary>
internal static class FileTail
{
    private const int Bytes = 16 << 10;

    /// <summary>Whether an uncompressed file ends with a labeled row. <see cref="LateRows"/> finds any other one later.</summary>
    public static bool HasLabel(string path)
    {
        if (TextFormat.CompressionOf(path) != TextContainer.None)
            return false;

        using var file = TextFiles.Share(path);
        file.Position = Math.Max(0, file.Length - Bytes);
        var buffer = new byte[Bytes];
        var tail = buffer.AsSpan(0, file.ReadAtLeast(buffer, Bytes, throwOnEndOfStream: false)).TrimEnd("\r\n"u8);
        return Encoding.UTF8.GetString(tail[(tail.LastIndexOfAny("\r\n"u8) + 1)..])
            .Split([.. CsvDetection.Separators, '"'], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .Take(TotalsRow.LabelFields).Any(field => TotalsRow.IsLabel(field));
    }
}
