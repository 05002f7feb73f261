using System.Globalization;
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
    /// <summary>How the features are made from the columns of a table.</summary>
    /// <exception cref="TableException">The table lacks a column, or has another kind of values in it.</exception>
    public Preparation FeaturesOf(TableSource source) => Features with
    {
        Numbers = Array.ConvertAll(Names.Numbers, name => Find(source, name, SourceColumnKind.Number)),
        Categories = Array.ConvertAll(Names.Categories, category =>
        {
            var index = Find(source, category.Name, SourceColumnKind.Category);
            return new CategoryColumn(index, Codes(source.Columns[index], category.Categories, -1));
        }),
    };

    /// <summary>How the target is read from a table.</summary>
    public TargetColumn TargetOf(TableSource source)
    {
        var index = source.IndexOf(Target);
        if (index < 0) throw new TableException($"The table has no column '{Target}' to compare the predictions with.");
        var column = source.Columns[index];
        if (column.Kind == SourceColumnKind.Category) return new TargetColumn(index, null, Codes(column, Classes, Classes.Length), Classes.Length);
        if (column.Kind != SourceColumnKind.Number) throw new TableException($"Column '{Target}' holds nothing that can be compared with the predictions.");
        // Classes that are texts can be none of these numbers.
        var numbers = Classes.Length == 0 ? null : Array.ConvertAll(Classes, name => double.TryParse(name, CultureInfo.InvariantCulture, out var number) ? number : double.NegativeInfinity);
        return new TargetColumn(index, numbers, null, Classes.Length);
    }

    private static int Find(TableSource source, string name, SourceColumnKind kind)
    {
        var index = source.IndexOf(name);
        if (index < 0) throw new TableException($"The model needs a column '{name}', which the table does not have.");
        return source.Columns[index].Kind == kind || source.Columns[index].Kind == SourceColumnKind.Empty
            ? index
            : throw new TableException($"Column '{name}' held {(kind == SourceColumnKind.Number ? "numbers" : "categories")} when the model was trained, and does not in this table.");
    }

    private static double[] Codes(SourceColumn column, string[] known, double unknown) =>
        Array.ConvertAll(column.Categories, category => Array.IndexOf(known, category) is var code and >= 0 ? code : unknown);
}

/// <summary>The columns that a model was trained on.</summary>
internal sealed record FeatureNames(string[] Numbers, CategoryNames[] Categories)
{
    /// <summary>The names of the features: for a category column one for each category that was seen.</summary>
    public string[] Of(Preparation features) =>
        [.. Numbers, .. Categories.SelectMany((category, i) => features.Encoder!.Categories[i].Select(code => $"{category.Name}={category.Categories[(int)code]}"))];
}

/// <summary>A category column with its categories.</summary>
internal sealed record CategoryNames(string Name, string[] Categories);
