using Cluster.Data;
using Cluster.Formats;

namespace Cluster.Silo.Files.Records;

/// <summary>Decides from its first mebibyte whether a CSV file must be read by one task.</summary>
internal static class CsvSplitting
{
    private const int LookBytes = 1 << 20;

    /// <summary>Each split with a label of totals sums the file up to there. Above this size, that costs more than one task does.</summary>
    private const long MaxSummedBytes = 64 << 20;

    public static bool NeedsOneTask(InputFile file, CsvOptions options, int maxLineBytes)
    {
        if (options.HasLineBreaks || !file.Format.CanSplit || file.Length == 0)
            return options.HasLineBreaks;

        using var reader = new LineReader(new FileRange(file, 0, Math.Min(LookBytes, file.Length)), LookBytes, maxLineBytes);
        while (reader.TryRead(out var lines))
        {
            if (options.Quoting != false && MayHaveLineBreak(lines))
                return true;

            if (file.Length > MaxSummedBytes && HasLabels(lines.ToArray(), options))
                return true;
        }

        return false;
    }

    /// <summary>A line in which a value with a line break begins or ends has an odd number of quotes.</summary>
    private static bool MayHaveLineBreak(ReadOnlySpan<byte> lines)
    {
        foreach (var line in lines.Split((byte)'\n'))
        {
            if (lines[line].Count((byte)'"') % 2 == 1)
                return true;
        }

        return false;
    }

    /// <summary>One label may be the name of a column.</summary>
    private static bool HasLabels(byte[] lines, CsvOptions options) => (options.Separator?.ToString() ?? CsvDetection.Separators)
        .Where(separator => lines.AsSpan().Contains((byte)separator))
        .Any(separator =>
        {
            var (rows, labels) = (new CsvTokenizer(new MemoryStream(lines), (byte)separator) { IsLenient = true }, 0);
            while (labels < 2 && rows.Read())
                labels += TotalsRow.HasLabel(rows) ? 1 : 0;

            return labels > 1;
        });
}
