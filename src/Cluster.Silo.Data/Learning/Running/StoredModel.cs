using Cluster.Formats;
using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>A trained model with all that is needed to use it on other tables, whose columns are found by name.</summary>
/// <param name="Target">The name of the predicted column.</param>
/// <param name="Classes">The classes in order; none for a regression.</param>
/// <param name="Names">The names of the columns that it was trained on.</param>
/// <param name="Features">How its features are made from them.</param>
/// <param name="Model">The model itself.</param>
internal sealed record StoredModel(string Target, string[] Classes, FeatureNames Names, Preparation Features, Predictor Model)
{
    /// <summary>
    /// Maps a table's columns to the model's features. A small table may have different inferred types than the training table: a column of
    /// room counts 1 and 2 is numeric until the value 3+ occurs.
    /// </summary>
    /// <exception cref="TableException">The table lacks a column, or has values in it that the model cannot use.</exception>
    public Preparation FeaturesOf(TableSource source)
    {
        MediaFormat.CheckSame(Names.Media, source.Media?.Format);
        return source.Media is { } folder
            ? Features with { Numbers = [.. Enumerable.Range(folder.FirstValue, folder.Format.Values)] }
            : FeaturesByName(source);
    }

    private Preparation FeaturesByName(TableSource source) => Features with
    {
        Numbers = Array.ConvertAll(Names.NumbersWith(Features.Dates), name => FindNumbers(source, name)),
        NumberCodes = Array.ConvertAll(Names.NumbersWith(Features.Dates), name => AsNumbers(source.Columns[Find(source, name)])),
        Texts = Features.Texts is { } texts ? texts with { Columns = Array.ConvertAll(Names.Texts!, name => FindAny(source, name)) } : null,
        Categories = Array.ConvertAll(Names.Categories, category =>
        {
            var index = Find(source, category.Name);
            CheckMarkers(source.Columns[index], category.Categories, source.Settings);
            return source.Columns[index].Kind == SourceColumnKind.Number
                ? new CategoryColumn(index, Numbers: NumbersOf(category.Name, category.Categories))
                : new CategoryColumn(index, category.CodesOf(source.Columns[index]));
        }),
    };

    /// <summary>How the target is read from a table.</summary>
    public TargetColumn TargetOf(TableSource source)
    {
        var index = source.IndexOf(Target);
        if (index < 0)
            throw new TableException($"The table has no column '{Target}' to compare the predictions with.");
        var column = source.Columns[index];
        if (!column.IsLoaded)
            throw new TableException($"Column '{Target}' holds nothing that can be compared with the predictions.");
        if (Classes.Length == 0)
            return new TargetColumn(index, null, AsNumbers(column), 0);
        CheckMarkers(column, Classes, source.Settings);
        if (column.Kind == SourceColumnKind.Number)
            return new TargetColumn(index, NumbersOf(Target, Classes), null, Classes.Length);
        var match = new CategoryMatch(Classes);
        double[] codes = [.. column.Categories.Select(text => match.IndexOf(text) is >= 0 and var code ? code : Classes.Length)];
        return new TargetColumn(index, null, codes, Classes.Length);
    }

    private static int FindAny(TableSource source, string name) => source.IndexOf(name) is >= 0 and var index
        ? index
        : throw new TableException($"The model needs a column '{name}', which the table does not have.");

    private static int Find(TableSource source, string name)
    {
        var index = FindAny(source, name);
        return source.Columns[index].Kind is not (SourceColumnKind.Text or SourceColumnKind.RowNames)
            ? index
            : throw new TableException(
                source.Columns[index].Refusal
                ?? $"Column '{name}' holds neither numbers nor up to {ColumnProfile.MaxCategories:N0} different strings in this table.");
    }

    // Training may have kept the category NA, and a text file can have "none" next to "3+". Here they would silently become missing.
    private static void CheckMarkers(SourceColumn column, string[] known, CsvSettings settings)
    {
        if (column.Markers.Intersect(known).FirstOrDefault() is not { } marker)
            return;
        throw new TableException(
            $"The model knows '{marker}' in column '{column.Name}', which is a missing value in this table. To keep it, "
            + $"{MarkerWarnings.Remedy(column, marker, settings)}. "
            + "Otherwise declare it as missing (TableOptions.MissingValues, --missing).");
    }

    private int FindNumbers(TableSource source, string name)
    {
        var index = Find(source, name);
        var column = source.Columns[index];
        var mismatch = column.Kind == SourceColumnKind.Number ? Names.DateMismatch(name, column.IsDate) : null;
        // An unclear column has its own refusal, which names the line.
        foreach (var text in column.Refusal is null ? column.Categories : [])
        {
            if (FeatureText.TryNumber(text, out var number, out var isDate) && !double.IsNaN(number))
                mismatch ??= Names.DateMismatch(name, isDate);
        }
        return mismatch is null ? index : throw new TableException(mismatch);
    }

    // Parses each category of a column as a number. Returns null if the column is not categorical.
    private static double[]? AsNumbers(SourceColumn column) => column.Kind != SourceColumnKind.Category ? null : Array.ConvertAll(
        column.Categories,
        text => column.Refusal is null && FeatureText.TryNumber(text, out var number) ? number : throw new TableException(
            $"Column '{column.Name}' held numbers when the model was trained, and does not in this table. "
            + (column.Refusal ?? $"It has '{text}'.")));

    // The numeric value of each known category, or NaN. A number column has no long IDs, and its 7 matches 007 only if 7 is unknown.
    private static double[] NumbersOf(string name, string[] known)
    {
        var numbers = Array.ConvertAll(known, text => FeatureText.TryNumber(text, out var x) && Math.Abs(x) < 1L << 53 ? x : double.NaN);
        var counts = numbers.CountBy(x => x).ToDictionary();
        numbers = [.. numbers.Select((x, i) => known[i] is ['0', >= '0' and <= '9', ..] && counts[x] > 1 ? double.NaN : x)];
        counts = numbers.CountBy(x => x).ToDictionary();
        var twice = Array.FindIndex(numbers, x => !double.IsNaN(x) && counts[x] > 1);
        return twice < 0 ? numbers : throw new TableException(
            $"Column '{name}' holds numbers in this table, and the model knows '{known[twice]}' in several spellings. "
            + "Name the column in TableOptions.Categories when you read the table.");
    }
}

/// <summary>The columns that a model was trained on.</summary>
internal sealed record FeatureNames(string[] Numbers, CategoryNames[] Categories)
{
    /// <summary>The column that each numeric feature is made from.</summary>
    public string[] NumbersWith(DateFeature[] dates) => [.. Numbers, .. dates.Select(date => date.Column)];

    /// <summary>Those of <see cref="Numbers"/> that held dates; null if none did, or if an old model's file does not say.</summary>
    public string[]? Dates { get; init; }

    /// <summary>The numbers that marked missing values in training, such as -999. Predictions warn of them.</summary>
    public double[]? MissingNumbers { get; init; }

    /// <summary>The training values of <see cref="Numbers"/> and <see cref="Categories"/>; null if the model's file lacks them.</summary>
    public SeenValues[]? Seen { get; init; }

    /// <summary>The format that decodes a file to all <see cref="Numbers"/>; null unless the model takes images or sounds.</summary>
    public MediaFormat? Media { get; init; }

    /// <summary>The text columns; null if there are none.</summary>
    public string[]? Texts { get; init; }

    /// <summary>The error for a number in a column of dates, or a date in a column of numbers; null if the value fits.</summary>
    public string? DateMismatch(string name, bool isDate) => (Dates?.Contains(name) == true, isDate) switch
    {
        (true, false) => $"Column '{name}' held dates in training, and has a number here. A number is not a date: it could be a Unix time "
            + "or Excel's serial number. Write dates such as 2025-01-31.",
        (false, true) => $"Column '{name}' held numbers in training, and has a date here. Give such numbers, or train again with dates.",
        _ => null,
    };

    /// <summary>The names of the features: for a category column one for each category that was seen.</summary>
    public string[] Of(Preparation features) => features.Reducers.LastOrDefault()?.Names ??
        [
            .. Numbers,
            .. features.Dates.Select(date => date.ToString()),
            .. Categories.SelectMany((category, i) =>
                features.OneHot?[i].Select(code => category.FeatureOf((int)code)) ?? [category.Name]),
            .. features.Texts?.Names(Texts!) ?? [],
        ];
}

/// <summary>A category column with its categories. The last one is empty if missing values are a category of their own.</summary>
internal sealed record CategoryNames(string Name, string[] Categories)
{
    /// <summary>The strings that meant a missing value in training; null in the models of 0.4.0 and earlier.</summary>
    public string[]? Markers { get; init; }

    /// <param name="column">The column of the training table.</param>
    /// <param name="fill">The code that replaces a missing value, if any.</param>
    /// <param name="settings">The options of the training table.</param>
    public static CategoryNames Of(SourceColumn column, double? fill, CsvSettings settings) =>
        new(column.Name, fill == column.Categories.Length ? [.. column.Categories, ""] : column.Categories)
        {
            Markers = [.. column.Markers.Union(settings.Missing ?? []).Except(column.Categories.Append(""))],
        };

    public string FeatureOf(int code) => $"{Name}={(Categories[code] is "" ? "(missing)" : Categories[code])}";

    /// <summary>
    /// The categories of a table's column that are missing values for this model: NA if it knows other categories, and None if it has no
    /// <see cref="Markers"/>, since such models were trained that way.
    /// </summary>
    public string[] MissingAmong(SourceColumn column)
    {
        string?[] texts =
            [Markers is null && column.HasUndeclaredNone ? CsvSettings.None : null, Categories.Length > 0 ? column.KeptMarker : null];
        return [.. texts.OfType<string>().Except(Categories)];
    }

    /// <summary>The model's code for each category of a table's column: NaN if it is missing, and -1 if it is unknown.</summary>
    public double[] CodesOf(SourceColumn column)
    {
        var (match, markers) = (new CategoryMatch(Categories), MissingAmong(column).Concat(Markers ?? []).ToList());
        return Array.ConvertAll(column.Categories, text => markers.Contains(text) ? double.NaN : match.IndexOf(text));
    }
}
