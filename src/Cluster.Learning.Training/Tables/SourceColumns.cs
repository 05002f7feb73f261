using System.Text;
using Cluster.Formats;

namespace Cluster.Learning.Training;

/// <summary>The properties of a file that affect how its values are parsed.</summary>
/// <param name="Path">The file, for messages.</param>
/// <param name="Separator">The field separator.</param>
/// <param name="DecimalComma">The decimal sign, if the user or the file's format gives it.</param>
internal sealed record SurveyedFile(string Path, byte Separator, bool? DecimalComma);

/// <summary>Infers the types of a table's columns for training, by the rules of <see cref="ColumnForm"/>.</summary>
internal sealed class SourceColumns
{
    // With at least this many distinct numbers per distinct string, the strings are treated as data errors, not as categories.
    private const int ManyNumbers = 5;
    private const int ManyCategories = 20;

    // Names of people and products have fewer on average.
    private const int SentenceWords = 6;
    private const string AsCategories = "declare the column as categories (TableOptions.Categories, --category)";

    /// <summary>The one usual marker that is also a common category: Namibia, North America.</summary>
    private const string CodeOrMarker = "NA";

    private readonly IReadOnlyList<SurveyedFile> _files;
    private readonly CsvSettings _settings;
    private readonly ColumnSurvey[][] _surveys;
    private readonly ColumnForm[][] _forms;

    private SourceColumns(TableProfile profile, IReadOnlyList<SurveyedFile> files, CsvSettings settings)
    {
        (_files, _settings) = (files, settings);
        var parts = profile.Parts.OrderBy(part => part.Part).ToLookup(part => part.File, part => part.Columns);
        _surveys = [.. files.Select((_, file) => Merged(parts[file]))];
        _forms = new ColumnForm[files.Count][];

        // Files with the same format are evaluated together: a file for 1 February alone does not reveal the date order.
        foreach (var alike in files.Index().GroupBy(file => (file.Item.Separator, file.Item.DecimalComma), file => file.Index))
        {
            var common = Decide(Merged(alike.Select(file => _surveys[file])));
            foreach (var file in alike)
                _forms[file] = [.. common.Zip(Decide(_surveys[file]), (ofAll, own) => ofAll.Doubt is null ? ofAll : own)];

            ColumnForm[] Decide(ColumnSurvey[] columns) =>
                ColumnForm.Decide(columns, alike.Key.Separator, alike.Key.DecimalComma, settings.DayFirst);
        }

        ColumnSurvey[] Merged(IEnumerable<ColumnSurvey[]> rows) =>
            [.. profile.Columns.Select((_, column) => Merge(rows.Select(surveys => surveys[column])))];
    }

    /// <summary>Infers the type of each column.</summary>
    public static SourceColumn[] Decide(string[] names, TableProfile profile, IReadOnlyList<SurveyedFile> files, CsvSettings settings)
    {
        var columns = new SourceColumns(profile, files, settings);
        return [.. names.Select((name, index) => WithMarkers(columns.Decide(name, index, profile.Columns[index]), profile.Columns[index]))];

        SourceColumn WithMarkers(SourceColumn column, ColumnProfile fields)
        {
            if (column.Kind == SourceColumnKind.Category && KeepsCodeFromMissing(fields, settings))
            {
                column = column with
                {
                    Categories = [.. column.Categories.Append(CodeOrMarker).Order(StringComparer.Ordinal)],
                    Missing = column.Missing - fields.Markers[CodeOrMarker],
                    Distinct = column.Distinct + 1,
                    KeptMarker = CodeOrMarker,
                };
            }

            var undeclared = fields.Markers.Keys.Except(settings.Missing ?? []).Order(StringComparer.Ordinal).ToArray();
            var markers = Array.FindAll(undeclared, text => column.Kind == SourceColumnKind.Number
                || (settings.IsMissingCategory(Encoding.UTF8.GetBytes(text)) && !column.Categories.Contains(text)));
            return column with
            {
                Markers = markers,
                Marked = markers.Sum(text => fields.Markers[text]),
                HasUndeclaredNone = undeclared.Except(markers).Except(settings.NotMissing).Contains(CsvSettings.None),
            };
        }
    }

    // A column that leaves its missing values empty means something else by NA.
    private static bool KeepsCodeFromMissing(ColumnProfile fields, CsvSettings settings) =>
        fields.Markers.ContainsKey(CodeOrMarker) && !settings.NotMissing.Concat(settings.Missing ?? []).Contains(CodeOrMarker)
        && fields.Missing > fields.Markers.Where(one => settings.IsMissingCategory(Encoding.UTF8.GetBytes(one.Key))).Sum(one => one.Value);

    private static ColumnSurvey Merge(IEnumerable<ColumnSurvey> surveys)
    {
        var all = new ColumnSurvey();
        foreach (var survey in surveys)
            all.Merge(survey);
        return all;
    }

    // Such as 2, 4 and "more" in many rows, or the floors 1, 2 and 2B.
    private static bool AreLevels(HashSet<string>? values, ColumnSurvey all)
    {
        var texts = values?.Where(value => !MissingValues.Contains(value) && !NumberText.IsNumber(Encoding.UTF8.GetBytes(value))).ToList();
        return values is not null && texts is [_, ..] && values.Count - texts.Count < ManyNumbers * texts.Count
            && (values.Count * 2 <= all.Numbers + all.Texts || texts.TrueForAll(IsLevel));

        static bool IsLevel(string text) => char.IsAsciiDigit(text[0]) && !text.Contains(' ', StringComparison.Ordinal);
    }

    private static SourceColumn Categories(string name, ColumnProfile profile, string? warning = null)
    {
        var kind = profile.Values is null ? SourceColumnKind.Text : SourceColumnKind.Category;
        string[] categories = [.. profile.Values?.Order(StringComparer.Ordinal) ?? Enumerable.Empty<string>()];
        return Accents.Merge(new SourceColumn(name, kind, profile.Missing, categories, profile.Values?.Count) { Warning = warning });
    }

    private SourceColumn Decide(string name, int index, ColumnProfile profile)
    {
        if ((index == 0 && name.Length == 0) || name == "__index_level_0__")
            return new SourceColumn(name, SourceColumnKind.RowNames, 0, [], profile.Values?.Count);

        if (profile.Values is { Count: 0 })
            return new SourceColumn(name, SourceColumnKind.Empty, profile.Missing, [], 0);
        if (_settings.Texts.Contains(name))
            return new SourceColumn(name, SourceColumnKind.Text, profile.Missing, [], profile.Values?.Count) { IsFreeText = true };
        if (_settings.Categories?.Contains(name) == true)
            return Categories(name, profile);

        var all = Merge(_surveys.Select(file => file[index]));
        if (FindDoubt(index, all) is var (doubt, path))
            return Doubtful(name, profile, all, doubt, path);
        if (all.Numbers > 0 && all.NoNumber is null && _forms.All(file => file[index].Kind != ValueKind.Text))
        {
            var isId = _forms.Any(file => file[index].Kind == ValueKind.Id) || (all.Seen.HasFlag(ColumnSurvey.Traits.BeyondDouble)
                && _forms.All(file => file[index].Kind != ValueKind.Number));
            if (!isId)
                return Numbers(null);
            return profile.Values is not null ? Categories(name, profile) : Numbers(
                $"Column '{name}' looks like ids, with leading zeros or very many digits. It has over 1,000 values, "
                + $"and is read as numbers. Unless it is a quantity, drop it, or use boosting and {AsCategories}.");
        }

        if (all.Dates > 0 && all.NoDate is null)
        {
            return Numbers($"Column '{name}' holds dates, which are read as numbers: the days since 1970-01-01. "
                + "A DateEncoder (--dates) adds their month, weekday and other parts.");
        }

        var isRare = profile.Values?.Count is >= ManyCategories and var count && count * 2 > all.Numbers + all.Dates + all.Texts;
        if ((isRare || profile.Values is null) && profile.Spaces >= (SentenceWords - 1) * (all.Numbers + all.Dates + all.Texts))
            return Categories(name, profile) with { IsFreeText = true };
        return Categories(name, profile, !isRare ? null
            : $"Column '{name}' has a different string in most rows, and each is a category of its own. A model learns little from that: "
                + "drop the column, write its values as numbers, or declare it as text (TableOptions.Texts, --text).");

        SourceColumn Numbers(string? warning)
        {
            var forms = _forms.Select(file => file[index])
                .Select(form => new FeatureText(all.Dates > 0, form.DecimalComma == true, form.DayFirst)).ToArray();
            var values = profile.Values?.Where(value => !MissingValues.Contains(value)).Select(Encoding.UTF8.GetBytes).ToList();
            return new SourceColumn(name, SourceColumnKind.Number, all.Missing, [], values?.Count)
            {
                Forms = forms,
                Warning = warning,

                // Classes may be written as 1.0 and 2.0.
                HasFractions = _forms.Any(file => file[index].Kind == ValueKind.Number) && (values is null
                    || forms.Distinct().Any(form => values.Exists(value => form.TryRead(value, out var x) && !double.IsInteger(x)))),
            };
        }
    }

    private (Doubt Doubt, string Path)? FindDoubt(int column, ColumnSurvey all)
    {
        if (all.Fault is { } fault)
            return (fault, _files[Array.FindIndex(_surveys, file => file[column].Fault == fault)].Path);

        // Some faults show only between files: dollars in one and euros in another, or numbers in one and text in another.
        var (kind, example) = all.Numbers > all.Texts + all.Dates + all.Booleans && !all.HasCodes
            ? all.NoNumber is null ? (DoubtKind.MixedUnits, all.OtherUnit) : (DoubtKind.StrayText, all.NoNumber)
            : default;
        for (var file = 0; file < _files.Count; file++)
        {
            var survey = _surveys[file][column];
            var hasExample = example == survey.NoNumber || example == survey.OtherUnit || example == survey.WithUnit;
            if (example is not null && hasExample)
                return (new Doubt(kind, example.Line, example.Value), _files[file].Path);

            // An ambiguous format does not matter if the column is text anyway.
            var isText = all.NoNumber is not null && all.Dates <= all.Texts;
            if (example is null && _forms[file][column].Doubt is { } doubt && !isText)
                return (doubt, _files[file].Path);
        }
        return null;
    }

    private static SourceColumn Doubtful(string name, ColumnProfile profile, ColumnSurvey all, Doubt doubt, string path)
    {
        var isAmongNumbers = doubt.Kind == DoubtKind.StrayText && all.Numbers > all.Dates;
        if (isAmongNumbers && AreLevels(profile.Values, all))
            return Categories(name, profile);

        var cause = isAmongNumbers
            ? $"Column '{name}' holds numbers, but '{doubt.Value}' in line {doubt.Line} of {path}."
            : doubt.Describe(path, name);
        var remedy = doubt.Option is { } option ? $"Use {TrainingOptions.Spell(option)}."
            : doubt.Kind == DoubtKind.MixedUnits ? "Correct it."
            : "Correct it, or declare it as a missing value (TableOptions.MissingValues, --missing).";
        return Categories(name, profile) with { Refusal = $"{cause} {remedy} Otherwise drop the column, or {AsCategories}." };
    }
}
