using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>Counts the rows in which a column has a value that the model accepts, but has not learned from.</summary>
/// <param name="Column">The column.</param>
/// <param name="Rows">How many rows have such a value.</param>
/// <param name="Problem">Describes the first such value and how the model treats it.</param>
internal sealed record UnknownValues(string Column, long Rows, string Problem)
{
    /// <summary>Distinguishes the problems of one column. It is null if <see cref="Problem"/> has an example.</summary>
    public string? Kind { get; init; }

    public static string EmptyColumn(SourceColumn column) => $"The model uses column '{column.Name}', which has no value in any row.";

    /// <summary>Adds up the counts of consecutive parts, for each column in the order of their names.</summary>
    public static List<UnknownValues> Sum(IEnumerable<UnknownValues> parts) =>
        [.. parts.GroupBy(part => (part.Column, part.Kind), (_, same) => same.First() with { Rows = same.Sum(part => part.Rows) })
            .OrderBy(sum => sum.Column, StringComparer.Ordinal).ThenBy(sum => sum.Kind, StringComparer.Ordinal)];

    public string ToWarning(long allRows) => $"In {Rows:N0} of {allRows:N0} rows, column '{Column}' has {Problem}";

    /// <summary>Checks some rows of one part, whose columns are given and whose texts the view has loaded.</summary>
    public static IEnumerable<UnknownValues> Find(TableView view, double[][] columns, int[] rows, FeatureNames names) =>
        names.Media is not null ? [] :
        [
            .. Categories(view, columns, rows, names),
            .. Texts(view, rows),
            .. names.MissingNumbers is { } markers ? Markers(view, columns, rows, markers) : [],
            .. Unusual(view.Features, columns, rows, names),
        ];

    private static IEnumerable<UnknownValues> Unusual(Preparation features, double[][] columns, int[] rows, FeatureNames names)
    {
        var numbers = features.Numbers.SkipLast(features.Dates.Length)
            .Select((index, i) => new CategoryColumn(index, features.NumberCodes?[i]).Read(columns[index]));
        var categories = features.Categories.Select(category => category.Read(columns[category.Index]));
        return SeenValues.Check(names, [.. numbers, .. categories], rows)
            .CountBy(cell => (cell.Column, cell.Problem))
            .Select(count => new UnknownValues(count.Key.Column, count.Value, count.Key.Problem) { Kind = count.Key.Problem });
    }

    private static IEnumerable<UnknownValues> Categories(TableView view, double[][] columns, int[] rows, FeatureNames names)
    {
        foreach (var (place, category) in view.Features.Categories.Index().Where(category => columns[category.Item.Index].Length > 0))
        {
            var (column, values) = (view.Source.Columns[category.Index], columns[category.Index]);
            var (codes, known) = (category.Read(values), view.Features.Encoder!.Categories[place].ToHashSet());
            if (Array.FindAll(rows, row => !double.IsNaN(codes[row]) && !known.Contains(codes[row])) is not [var first, ..] found)
                continue;
            var why = view.Features.Encoder.WhyUnknown(names.Categories[place].Categories.Length);
            var example = column.Kind == SourceColumnKind.Number ? Scores.Text(values[first]) : column.Categories[(int)values[first]];
            yield return new(
                column.Name,
                found.Length,
                $"a category that {why} in training, such as '{example}'. The model treats it as {view.Features.Encoder.Unknown}.");
        }
    }

    private static IEnumerable<UnknownValues> Texts(TableView view, int[] rows)
    {
        foreach (var (index, vocabulary) in view.Features.Texts?.Columns.Zip(view.Features.Texts.Vocabularies) ?? [])
        {
            var terms = vocabulary.Transform(view.LoadedTexts![index]);
            if (rows.Count(row => terms.IndicesOf(row).IsEmpty) is > 0 and var count)
                yield return new(view.Source.Columns[index].Name, count, "no term that the model knows. The model treats it as empty.");
        }
    }

    private static IEnumerable<UnknownValues> Markers(TableView view, double[][] columns, int[] rows, double[] markers)
    {
        foreach (var index in view.Features.Numbers.Distinct().Where(index => view.Source.Columns[index].Kind == SourceColumnKind.Number))
        {
            if (Array.FindAll(rows, row => markers.Contains(columns[index][row])) is not [var first, ..] found)
                continue;
            yield return new(
                view.Source.Columns[index].Name,
                found.Length,
                $"a number that marked missing values in training, such as {Scores.Text(columns[index][first])}. The model takes it for a "
                    + "number unless you declare it again (TableOptions.MissingValues, --missing).");
        }
    }
}
