using Cluster.Formats;
using Cluster.Sql.Protocol;

namespace Cluster.Query;

/// <summary>An inspected CSV file of a table, with its inferred column types.</summary>
/// <param name="saved">The format detected by the shared rules.</param>
/// <param name="sniffed">The format detected by DuckDB; null if DuckDB cannot read the file in place.</param>
internal sealed class CsvFile(SavedCsv saved, SniffedCsv? sniffed)
{
    private ColumnForm[] _forms = ColumnForm.Decide(saved.Surveys, saved.Dialect.Separator, decimalComma: null, dayFirst: null);

    public SavedCsv Saved => saved;

    public SniffedCsv? Sniffed => sniffed;

    /// <summary>This file, and those with the same header that are read like it without having been inspected.</summary>
    public List<string> Paths { get; } = [saved.Path];

    public bool IsSampled => !saved.IsWhole || Paths.Count > 1;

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
                file._forms = [.. file._forms.Zip(settled, (own, other) => own.Doubt is { IsRefusal: true } ? other : own)];
            }
        }

        static bool? Agreed(IEnumerable<bool?> answers) => answers.OfType<bool>().Distinct().ToList() is [var only] ? only : null;
    }

    /// <summary>The index may be out of range, because DuckDB counts an extra column after a trailing separator.</summary>
    public ColumnForm Form(int column) => column < _forms.Length ? _forms[column] : new ColumnForm(ValueKind.Empty);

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
        _ when IsLateStray(column) => saved.Surveys[column].Numbers > saved.Surveys[column].Dates ? "DOUBLE" : ColumnReading.Timestamp,
        { Kind: ValueKind.Empty } => null,
        { Kind: ValueKind.Number } or { Doubt.Kind: DoubtKind.DecimalSign } => "DOUBLE",
        { Kind: ValueKind.Integer } => "BIGINT",
        { Kind: ValueKind.Boolean } => "BOOLEAN",
        { Kind: ValueKind.Date } date => date.HasOffset ? ColumnReading.TimestampWithZone : date.HasTime ? ColumnReading.Timestamp : "DATE",
        { Kind: ValueKind.Text } when HasMixedDates(column) => ColumnReading.Text,

        // DuckDB also knows times of day, yes and no, hexadecimal numbers and the date 'infinity'. It has seen only the sample.
        { Kind: ValueKind.Text } when sniffed is not null && (saved.Rows <= TableReadings.SampleRows || IsLeftToDuckDb(column)) =>
            sniffed.Columns[column].Type,
        _ => ColumnReading.Text,
    };

    /// <summary>Whether a text column has no value that the shared rules recognize as a number or a date.</summary>
    public bool IsLeftToDuckDb(int column) => Form(column).Kind == ValueKind.Text && saved.Surveys[column] is { Numbers: 0, Dates: 0 };

    /// <summary>Why a column cannot be read without an option; null if it can.</summary>
    public string? Refusal(int column, string name)
    {
        var call = $"FROM read_csv({SqlText.Quoted(saved.Path)}";
        return Form(column).Doubt switch
        {
            { Kind: DoubtKind.DecimalSign } doubt =>
                $"{doubt.Describe(saved.Path, name)} Say which: {call}, decimal_separator = ',', thousands = '.'), or the other way round.",
            { Kind: DoubtKind.DateOrder } doubt => $"{doubt.Describe(saved.Path, name)} Give the format: {call}, dateformat = '%d/%m/%Y').",
            { } doubt when IsLateStray(column) =>
                $"{saved.Path}, line {doubt.Line}: column {name} holds numbers or dates of one form, and '{doubt.Value}' does not fit. "
                + $"Correct it, or read the column as text: {call}, types = {{{SqlText.Quoted(name)}: 'VARCHAR'}}).",
            _ => null,
        };
    }

    /// <summary>DuckDB infers DATE even if day-first and month-first values are mixed, and may read 13-01-24 as year 2013.</summary>
    private bool HasMixedDates(int column) => saved.Surveys[column] is { Dates: > 0 } survey
        && survey.Seen.HasFlag(ColumnSurvey.Traits.NotPlain)
        && (survey.NoDate is null || sniffed?.DateFormat?.Contains("%y", StringComparison.Ordinal) == true);

    /// <summary>Whether a stray value follows the sample. The column keeps its type, which shorter queries have already seen.</summary>
    private bool IsLateStray(int column) =>
        Form(column).Doubt is { IsRefusal: false } doubt && saved.Rows > TableReadings.SampleRows && doubt.Line > saved.LastSampleLine;
}
