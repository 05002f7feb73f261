using Cluster.Data;
using Cluster.Formats;
using nietras.SeparatedValues;

namespace Cluster.Silo.Files.Records;

/// <summary>The current row, with the column formats inferred from the start of its file.</summary>
/// <param name="layout">Where the file has the columns.</param>
/// <param name="options">The user's options.</param>
/// <param name="folders">For each property without a column, the value that a folder gives it.</param>
/// <param name="head">Reads the whole lines within a given number of bytes from the start of the file.</param>
internal sealed class CsvRow(CsvLayout layout, CsvOptions options, string?[] folders, Func<int, byte[]> head)
{
    /// <summary>
    /// How far a file is searched for a value that settles a column's decimal sign or date order. Every split searches the same
    /// bytes, so the result does not depend on the splits.
    /// </summary>
    private static readonly int[] SurveyBytes = [64 << 10, 1 << 20, 8 << 20];

    private static readonly CsvLayout OfFolder = new([-1], new((byte)',', false, []), default);

    private readonly List<ColumnForm[]> _surveys = [];
    private readonly ColumnUnit[] _units = new ColumnUnit[layout.Columns.Length];

    public CsvLayout Layout => layout;

    public CsvOptions Options => options;

    /// <summary>The reader whose current row this is.</summary>
    public SepReader Reader { get; set; } = null!;

    /// <summary>A row whose only property has a value that comes from a folder's name.</summary>
    public static CsvRow Of(string? value) => new(OfFolder, new CsvOptions(), [value], _ => []);

    /// <summary>The value that a folder of the path has for a property, even if the file has one too.</summary>
    public string? Folder(int member) => folders[member];

    public CsvField Field(int member) =>
        layout.Columns[member] is >= 0 and var column ? new(Reader.Current[column].Span) : new(folders[member]);

    /// <summary>The unit that the numbers of a property's column have had so far.</summary>
    public ref ColumnUnit UnitOf(int member) => ref _units[member];

    /// <summary>Initializes the column units from the file's first rows, for a range that starts after them.</summary>
    public void LearnUnits()
    {
        for (var member = 0; member < _units.Length; member++)
        {
            if (layout.Columns[member] is >= 0 and var column && Survey(0)[column] is var form)
            {
                _units[member] = new ColumnUnit(form.Unit);
                _units[member].Accepts(default, isZero: form is not { Unit: '\0', Kind: ValueKind.Number });
            }
        }
    }

    /// <summary>Whether a property's column has decimal commas; null if undetermined.</summary>
    /// <param name="member">The property.</param>
    /// <param name="isNeeded">False if the current value has a default interpretation, so a short search is enough.</param>
    public bool? DecimalComma(int member, bool isNeeded) =>
        Settle(member, static form => form.DecimalComma, isNeeded ? SurveyBytes.Length : 1);

    /// <summary>Whether a property's column has day-first dates; null if neither the options nor the file determine it.</summary>
    public bool? DayFirst(int member) => options.DayFirst ?? Settle(member, static form => form.DayFirst, SurveyBytes.Length);

    private bool? Settle(int member, Func<ColumnForm, bool?> ask, int steps)
    {
        for (var step = 0; step < steps && layout.Columns[member] >= 0; step++)
        {
            if (ask(Survey(step)[layout.Columns[member]]) is { } answer)
                return answer;
        }

        return null;
    }

    private ColumnForm[] Survey(int step)
    {
        if (step < _surveys.Count)
            return _surveys[step];

        var columns = Array.ConvertAll(layout.Titles, _ => new ColumnSurvey());
        var text = new ArraySegment<byte>(head(SurveyBytes[step]));
        var rows = layout.Dialect.Rows(
            CsvQuotes.StreamOf(text[(int)Math.Min(layout.Start.Offset, text.Count)..]), layout.Start.Line, "the file", isLenient: true);
        while (rows.Read())
        {
            var fits = rows.Count >= layout.MinFields && (rows.Count <= columns.Length || rows.Fits(columns.Length));
            for (var column = 0; fits && column < Math.Min(rows.Count, columns.Length); column++)
                columns[column].See(rows[column].Trim(" \t"u8), rows.Line);
        }

        _surveys.Add(ColumnForm.Decide(columns, (byte)layout.Separator, options.DecimalComma, options.DayFirst));
        return _surveys[step];
    }
}
