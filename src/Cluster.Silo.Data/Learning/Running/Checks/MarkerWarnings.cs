using System.Text;
using Cluster.Formats;
using Cluster.Learning.Training;

namespace Cluster.Learning.Running;

/// <summary>Warns of markers of missing values, such as NA, that may be ordinary values.</summary>
internal static class MarkerWarnings
{
    private const int MaxColumns = 10;

    /// <summary>How to read a marker as a category.</summary>
    public static string Remedy(SourceColumn column, string marker, CsvSettings settings)
    {
        List<string> steps = column.Kind == SourceColumnKind.Number
            ? ["declare the column as categories (TableOptions.Categories, --category)"]
            : [];
        if (settings.IsMissingCategory(Encoding.UTF8.GetBytes(marker)))
            steps.Add($"declare '{marker}' as a value (TableOptions.NotMissing, --not-missing)");
        return string.Join(" and ", steps);
    }

    /// <summary>Warns that rows are left out for a marker in the target, if it may be a class or fills a tenth of the column.</summary>
    public static IEnumerable<string> Of(TableSource source, TargetColumn? target, bool isClassifier)
    {
        var labels = target is null ? null : source.Columns[target.Index];
        if (labels is { Markers: [var marker, ..] } && (isClassifier || IsCommon(labels)))
        {
            yield return $"In {labels.Marked:N0} rows, the target '{labels.Name}' has {Quote(labels.Markers)}, which is read as missing. "
                + "The model does not learn from these rows. "
                + (isClassifier ? $"If it is a class, {Remedy(labels, marker, source.Settings)}. " : "If it means 0, write 0. ")
                + "Otherwise declare it as missing (TableOptions.MissingValues, --missing).";
        }

        bool IsCommon(SourceColumn column) => column.Marked * 10 >= source.Rows;
    }

    /// <summary>Warns of the markers in a column of strings for a model from another tool, which may know them.</summary>
    public static string OfForeignInput(SourceColumn column) =>
        $"Column '{column.Name}' has {Quote(column.HasUndeclaredNone ? [CsvSettings.None, .. column.Markers] : column.Markers)}, which the "
        + "model receives as missing. If the model knows it, declare it as a value (TableOptions.NotMissing, --not-missing).";

    /// <summary>Lists the first few strings in quotes.</summary>
    public static string Quote(IEnumerable<string> texts) =>
        $"'{string.Join("', '", texts.Take(MaxColumns))}'{(texts.Skip(MaxColumns).Any() ? " and others" : "")}";
}
