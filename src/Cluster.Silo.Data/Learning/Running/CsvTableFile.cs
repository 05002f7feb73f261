using Cluster.Formats;
using Cluster.Learning.Training;
using Cluster.Silo.Files;

namespace Cluster.Learning.Running;

/// <summary>A CSV file of a table, or another file that is read as CSV text.</summary>
/// <param name="File">The file.</param>
/// <param name="Dialect">Its CSV dialect.</param>
/// <param name="Start">Where its rows begin.</param>
internal sealed record CsvTableFile(InputFile File, CsvDialect Dialect, CsvStart Start) : TableFile(File, Dialect.Names)
{
    /// <summary>Rows that another silo has already read. If set, they are used instead of the file's text.</summary>
    public byte[]? Lines { get; init; }

    public bool IsOnePart => IsJson || !File.Format.IsPlain;

    private bool IsJson => JsonText.IsJson(File.Path);

    /// <summary>Detects a file's dialect.</summary>
    public static CsvTableFile Open(InputFile file, CsvSettings settings, CancellationToken cancellationToken)
    {
        if (JsonText.IsJson(file.Path))
        {
            var names = JsonText.Names(Open, file.Path, cancellationToken);
            var records = new CsvDialect((byte)',', HasHeader: true, names) { Syntax = RowSyntax.TrustedQuotes, HasOnlyData = true };
            return names.Length > 0
                ? new CsvTableFile(file, records, new CsvStart(0, 1))
                : throw new TableException($"{file.Path} is empty: it has no rows.");
        }

        using var text = Open();
        var sample = new byte[CsvDetection.SampleBytes];
        var length = text.ReadAtLeast(sample, sample.Length, throwOnEndOfStream: false);
        if (text is WorkbookText)
            settings = settings with { Separator = (byte)',', Quoting = true };
        var (dialect, start) = CsvDetection.Detect(sample.AsSpan(0, length), settings, file.Path);
        return new CsvTableFile(file, dialect, start);

        Stream Open() => file.Format.Validate(OpenText(file, 0), file.Path);
    }

    public override SurveyedFile Surveyed(CsvSettings settings)
    {
        var hasFixedDecimalPoint = IsJson || File.Format.Container == TextContainer.Workbook || Dialect.Graph?.Size is not null;
        return new(File.Path, Dialect.Separator, hasFixedDecimalPoint ? false : settings.DecimalComma);
    }

    public override (TableFile, IEnumerable<RowRange>) Cut(long bytes, List<string> warnings, CancellationToken cancellationToken) =>
        Cut(new CsvSection([], Start), bytes, warnings, cancellationToken);

    /// <summary>Splits the file into parts, continuing after the parts that are already known.</summary>
    public (TableFile, IEnumerable<RowRange>) Cut(CsvSection known, long bytes, List<string> warnings, CancellationToken cancellationToken)
    {
        List<CsvPart> parts = [.. known.Parts];
        if (Dialect.Warning is { } warning)
            warnings.Add(warning);
        if (known.Next is { } rest)
        {
            // This pass reads all rows, so later ones need not validate them. JSON was validated when its names were read.
            using var text = IsJson ? OpenRows(0) : File.Format.Validate(OpenRows(rest.Offset), File.Path, () => rest.Line - 1);
            // A compressed or transcoded file is not seekable, so it forms one part.
            var partBytes = IsOnePart ? (long?)null : bytes;
            parts.AddRange(CsvPart.Cut(text, File.Path, Dialect, rest, long.MaxValue, partBytes, warnings, cancellationToken).Parts);
        }

        long[] totals = [];
        if (parts.Exists(part => part.HasLabel))
        {
            using var text = OpenRows(Start.Offset);
            totals = CsvPart.RemoveTotals(parts, Dialect.Rows(text, Start.Line, File.Path), cancellationToken);
        }

        var ranges = parts.Select(part => new RowRange(part.Offset, part.Line, part.Rows));
        return (this with { Dialect = Dialect with { TotalsLines = totals } }, ranges);
    }

    public override (ColumnProfile, ColumnSurvey)[] Profile(TablePart part, CsvSettings settings)
    {
        using var text = OpenRows(part.Range.Position);
        return Block(part, settings, text).Profile();
    }

    public override double[][] Load(TablePart part, CsvSettings settings, SourceColumn[] columns)
    {
        using var text = OpenRows(part.Range.Position);
        return Block(part, settings, text).Load(columns);
    }

    public override string[] LoadTexts(TablePart part, CsvSettings settings, int column)
    {
        using var text = OpenRows(part.Range.Position);
        return Block(part, settings, text).LoadTexts(column);
    }

    public override string PlaceOf(RowRange range, long row)
    {
        using var text = OpenRows(range.Position);
        var reader = Dialect.Rows(text, range.Line, File.Path);
        for (var next = 0; next <= row && reader.Read(); next++)
        {
        }
        return $"line {reader.Line} of {File.Path}";
    }

    private static Stream OpenText(InputFile file, long offset)
    {
        file.ThrowIfChanged();
        if (!file.Format.IsPlain)
        {
            var all = new FileRange(file, 0, file.Length);
            var text = TextStream.Open(all, new RangeStream(all));
            var skipped = new byte[1 << 16];
            for (var rest = offset; rest > 0;)
                rest -= text.ReadAtLeast(skipped.AsSpan(0, (int)Math.Min(rest, skipped.Length)), 1);
            return text;
        }

        var bytes = file.OpenUnbuffered();
        bytes.Position = offset + file.Format.MarkBytes;
        return bytes;
    }

    public Stream OpenRows(long offset) => Lines is not null ? new MemoryStream(Lines)
        : IsJson ? new JsonText(() => OpenText(File, 0), File.Path, Names) : OpenText(File, offset);

    private CsvBlock Block(TablePart part, CsvSettings settings, Stream text) =>
        new(text, File.Path, Dialect, settings, part.File, part.Range.Line, part.Range.Rows)
        {
            IsWorkbook = File.Format.Container == TextContainer.Workbook && !Dialect.IsEdgeList,
        };
}
