using System.Text;

namespace Cluster.Learning.Training;

/// <summary>Unicode writes a letter with an accent as one character or as two. Both look alike, so they are one category.</summary>
internal static class Accents
{
    public static string Composed(string text) => InForm(text, NormalizationForm.FormC);

    public static string Decomposed(string text) => InForm(text, NormalizationForm.FormD);

    /// <summary>Keeps one spelling of each category: the last in order, which is the composed one if the column has it.</summary>
    public static SourceColumn Merge(SourceColumn column)
    {
        string[] others = [.. column.Categories.GroupBy(Composed).SelectMany(spellings => spellings.SkipLast(1))];
        return others.Length == 0 ? column : column with
        {
            Categories = [.. column.Categories.Except(others)],
            Distinct = column.Distinct - others.Length,
            OtherSpellings = others,
        };
    }

    /// <summary>The index of the category for each string of a column.</summary>
    public static Dictionary<string, int> PlacesOf(SourceColumn column)
    {
        var places = column.Categories.Index().ToDictionary(category => category.Item, category => category.Index);
        if (column.OtherSpellings is { } others)
        {
            var composed = places.ToDictionary(place => Composed(place.Key), place => place.Value);
            Array.ForEach(others, other => places[other] = composed[Composed(other)]);
        }

        return places;
    }

    private static string InForm(string text, NormalizationForm form)
    {
        try
        {
            return text.Normalize(form);
        }
        catch (ArgumentException)
        {
            // The text is not valid Unicode, so it has no other spelling.
            return text;
        }
    }
}
