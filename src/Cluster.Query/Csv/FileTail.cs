using System.Text;
using Cluster.Formats;

namespace Cluster.Query;

/// <summary>Looks at the last line of a file, where a table that has totals has the last of them.</summary>
internal static class FileTail
{
    private const int Bytes = 16 << 10;

    /// <summary>Whether an uncompressed file ends with a labeled row. <see cref="TextFiles"/> checks compressed ones later.</summary>
    public static bool HasLabel(string path)
    {
        if (TextFormat.CompressionOf(path) != TextContainer.None)
            return false;

        using var file = TextFiles.Share(path);
        file.Position = Math.Max(0, file.Length - Bytes);
        return HasLabel(file);
    }

    /// <summary>Reads a text to its end, and returns whether it ends with a labeled row.</summary>
    public static bool HasLabel(Stream text)
    {
        var (buffer, length) = (new byte[8 * Bytes], 0);
        for (int read; (read = text.Read(buffer.AsSpan(length))) > 0;)
        {
            if ((length += read) < buffer.Length)
                continue;

            buffer.AsSpan(length - Bytes).CopyTo(buffer);
            length = Bytes;
        }

        var tail = buffer.AsSpan(0, length).TrimEnd("\r\n"u8);
        return Encoding.UTF8.GetString(tail[(tail.LastIndexOfAny("\r\n"u8) + 1)..])
            .Split([.. CsvDetection.Separators, '"'], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .Take(TotalsRow.LabelFields).Any(field => TotalsRow.IsLabel(field));
    }
}
