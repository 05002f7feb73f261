using Cluster.Formats;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>An inspected CSV file of a table, with its inferred column types.</summary>
/// <param name="saved">The format detected by the shared rules.</param>
/// <param name="sniffed">The format detected by DuckDB; null if DuckDB cannot read the file in place.</param>
/// <param name="settings">The user's options.</param>
internal sealed class CsvFile(SavedCsv saved, SniffedCsv? sniffed, CsvSettings settings)
{
    private ColumnForm[] _forms = ColumnForm.Decide(saved.Surveys, saved.Dialect.Separator, settings.DecimalComma, settings.DayFirst);

    public SavedCsv Saved => saved;

    public SniffedCsv? Sniffed => saved.IsUntidy ? null : sniffed;

    /// <summary>This file, and those with the same header that are read like it without having been inspected.</summary>
    public List<string> Paths { get; } = [saved.Path];

    public bool IsSampled => !saved.IsWhole || Paths.Count > 1;

    /// <summary>Inspects the first rows of a file, or all. Returns null for a file that has only blank lines.</summary>
    /// <exception cref="TableException">The file is not text, or a row does not fit the table in any dialect.</exception>
    public static CsvFile? Inspect(DuckDBConnection database, string path, ReadOptions options, bool isWhole)
    {
        var (isDeclared, settings) = (options.ForDuckDb.Any(), options.Settings);
        SavedCsv? saved;
        try
        {
            saved = SavedCsv.Inspect(path, options, isWhole && !isDeclared);
        }
        catch (TableException e) when (!WorkbookText.IsWorkbook(path)
            && (isDeclared || e is { IsRagged: false, IsNotText: false, Option: null }))
        {
            // For example, the first row is longer than the sample.
            return ByDuckDb(SniffedCsv.AsDeclared(database, path, options, plain: null));
        }

        if (saved is null)
            return null;

        if (isDeclared)
        {
            return saved.IsWorkbook
                ? throw new QueryException($"{path} is a workbook, which does not take the option {options.ForDuckDb.First()}.")
                : ByDuckDb(SniffedCsv.AsDeclared(database, path, options, saved));
        }

        // DuckDB may mistake apostrophes at the start of one value and the end of a later one for quotes.
        var mayHaveOtherDialect = !saved.IsWorkbook && (saved.Fault is not null || (saved.HasOtherQuotes && !saved.IsUntidy));
        if (mayHaveOtherDialect && SniffedCsv.InOtherDialect(database, saved, options) is { } dialect
            && ByDuckDb(dialect) is var other && (saved.Fault is not null || other.Saved.Rows == saved.Rows))
        {
            return other;
        }

        return saved.Fault is { } fault ? throw fault : new CsvFile(saved, SniffedCsv.Of(database, saved), settings);

        CsvFile ByDuckDb(SniffedCsv found)
        {
            var rows = SavedCsv.Inspect(path, options, isWhole, found, () => found.OpenRows(database, path));
            return rows.Fault is { } failure ? throw failure : new CsvFile(rows, found, settings);
        }
    }

    /// <summary>Resolves a file's ambiguous decimal separator or date order from the other files, if those agree.</summary>
    public static void Decide(IEnumerable<CsvFile> files)
    {
        foreach (var alike in files.GroupBy(file => file.Saved.Dialect.Separator))
        {
            var forms = alike.SelectMany(file => file._forms).ToList();
            var (comma, dayFirst) = (Agreed(forms.Select(form => form.DecimalComma)), Agreed(forms.Select(form => form.DayFirst)));
            foreach (var file in alike)
            {
                var settled = ColumnForm.Decide(file.Saved.Surveys, alike.Key, comma, dayFirst);
                file._forms = [.. file._forms.Zip(settled, (own, other) => IsAmbiguous(own) ? other : own)];
            }
        }

        static bool? Agreed(IEnumerable<bool?> answers) => answers.OfType<bool>().Distinct().ToList() is [var only] ? only : null;
    }

    /// <summary>Whether a column has numbers or dates, but of an unknown value. Other doubtful columns are text.</summary>
    public static bool IsAmbiguous(ColumnForm form) => form.Doubt is { IsRefusal: true };

    /// <summary>The index may be out of range, because DuckDB counts an extra column after a trailing separator.</summary>
    public ColumnForm Form(int column) => column < _forms.Length ? _forms[column] : new ColumnForm(ValueKind.Empty);

    /// <inheritdoc cref="Form"/>
    public ColumnSurvey Survey(int column) => saved.Surveys.ElementAtOrDefault(column) ?? new ColumnSurvey();

    /// <summary>Returns the column names for a converted copy. They are unique, ignoring case.</summary>
    public string[] OwnNames()
    {
        if (sniffed is { IsOtherDialect: true })
            return [.. sniffed.Columns.Select(column => column.Name)];

        var names = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        return [.. saved.Dialect.Names.Select((written, column) =>
        {
            var name = saved.Dialect.HasHeader && written.Length > 0 ? written : $"column{column}";
            return Enumerable.Range(0, int.MaxValue).Select(count => count == 0 ? name : $"{name}_{count}").First(names.Add);
        })];
    }

    /// <summary>DuckDB's type for a column; null for one without values.</summary>
    public string? Type(int column) => Form(column) switch
    {
        { Kind: ValueKind.Empty } => null,
        { Kind: ValueKind.Number } or { Doubt.Kind: DoubtKind.DecimalSign } => "DOUBLE",
        { Kind: ValueKind.Integer } => "BIGINT",
        { Kind: ValueKind.Boolean } => "BOOLEAN",
        { Kind: ValueKind.Date, HasOffset: true } => ColumnReading.TimestampWithZone,
        { Kind: ValueKind.Date, HasNanoseconds: true } => ColumnReading.Nanoseconds,
        { Kind: ValueKind.Date } date => date.HasTime ? ColumnReading.Timestamp : "DATE",
        { Clock: ClockKind.TimeOfDay } => "TIME",
        { Clock: ClockKind.Duration } => "INTERVAL",
        { Doubt: not null } or { Kind: ValueKind.Id } => ColumnReading.Text,
        _ when HasMixedDates(column) || Sniffed?.Columns[column].Type is null or "TIME" => ColumnReading.Text,

        // DuckDB also knows yes and no, hexadecimal numbers and the date 'infinity'. It has seen only the sample.
        _ when saved.Rows <= TableReadings.SampleRows || IsLeftToDuckDb(column) => sniffed!.Columns[column].Type,
        _ => ColumnReading.Text,
    };

    /// <summary>Whether a text column has no value that the shared rules recognize.</summary>
    public bool IsLeftToDuckDb(int column) =>
        Form(column) is { Kind: ValueKind.Text, Clock: ClockKind.None, Doubt: null } && Survey(column) is { Numbers: 0, Dates: 0 };

    /// <summary>The cause, place and remedy of a column's doubt; null if it has none.</summary>
    public string? Doubt(int column, string name) => Form(column).Doubt is not { } doubt ? null
        : $"{doubt.Describe(saved.Path, name)} " + doubt switch
        {
            { Option: { } option } => $"Use {ReadOptions.Spell(option)}.",
            { Kind: DoubtKind.CutOff } => "To read the missing fields as NULL, use read_csv(path, null_padding = true).",
            { Kind: DoubtKind.MixedUnits } => ColumnDoubt.Remedy(name),
            _ => $"{ColumnDoubt.Remedy(name)} To read the value as NULL, use read_csv(path, nullstr = {SqlText.Quoted(doubt.Value)}).",
        };

    /// <summary>DuckDB infers DATE even if day-first and month-first values are mixed, and may read 13-01-24 as year 2013.</summary>
    private bool HasMixedDates(int column) => saved.Surveys[column] is { Dates: > 0 } survey
        && survey.Seen.HasFlag(ColumnSurvey.Traits.NotPlain)
        && (survey.NoDate is null || sniffed?.DateFormat?.Contains("%y", StringComparison.Ordinal) == true);
}
