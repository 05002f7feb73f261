using Cluster.Formats;

namespace Cluster.Learning.Training;

/// <summary>The rows that begin in a byte range. Silos split the sections of a file concurrently.</summary>
/// <param name="Parts">The rows. Line numbers are relative, except in the first section.</param>
/// <param name="Next">The row after them; null at the end of the text.</param>
internal sealed record CsvSection(List<CsvPart> Parts, CsvStart? Next)
{
    private const int PartsPerSection = 4;
    private const int MaxSkippedBytes = 1 << 16;

    public static int Count(long textBytes, long partBytes) => checked((int)(textBytes / (PartsPerSection * partBytes) + 1));

    /// <summary>Cuts a section, guessing that its first line break is not quoted. Returns null on any error or warning.</summary>
    public static CsvSection? Guess(
        Func<long, Stream> open, CsvDialect dialect, CsvStart start, int number, long partBytes, CancellationToken cancellationToken)
    {
        var offset = start.Offset + number * partBytes * PartsPerSection;
        if (number > 0)
        {
            using var before = open(offset - 1);
            var head = new byte[MaxSkippedBytes];
            var skipped = head.AsSpan(0, before.ReadAtLeast(head, head.Length, throwOnEndOfStream: false)).IndexOf((byte)'\n');
            if (skipped < 0)
                return null;
            start = new CsvStart(offset + skipped, 1);
        }

        using var text = TextFormat.Plain.Validate(open(start.Offset), "");
        try
        {
            List<string> warnings = [];
            var section = CsvPart.Cut(
                text, "", dialect, start, offset + partBytes * PartsPerSection, partBytes, warnings, cancellationToken);
            return warnings.Count == 0 ? section : null;
        }
        catch (TableException)
        {
            // The guess may be wrong. If the error is real, reading the rest after Join reports it with its line.
            return null;
        }
    }

    /// <summary>Joins sections for as long as each begins where the one before it ends. The caller cuts the rest of the text.</summary>
    public static CsvSection Join(CsvStart start, IEnumerable<CsvSection?> sections)
    {
        var joined = new CsvSection([], start);
        foreach (var section in sections)
        {
            var isFirst = joined.Parts.Count == 0;
            if (joined.Next is not { } expected || section is not { Parts: [var first, ..] }
                || !(isFirst || first.Offset == expected.Offset))
            {
                break;
            }
            var lines = isFirst ? 0 : expected.Line - first.Line;
            joined.Parts.AddRange(section.Parts.Select(part => part with { Line = part.Line + lines }));
            joined = joined with { Next = section.Next is { } next ? next with { Line = next.Line + lines } : null };
        }
        return joined;
    }
}
