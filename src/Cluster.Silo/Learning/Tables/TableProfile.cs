using System.Text;
using Cluster.Formats;

namespace Cluster.Learning.Training;

/// <summary>What the fields of some blocks are, column by column.</summary>
internal sealed record TableProfile(ColumnProfile[] Columns) : Partial
{
    /// <inheritdoc/>
    public override Partial Merge(Partial other) => new TableProfile([.. Columns.Zip(((TableProfile)other).Columns, (one, two) => one.Merge(two))]);
}

/// <summary>What the fields of a column are.</summary>
/// <param name="Missing">How many have no value.</param>
/// <param name="Numbers">How many are numbers.</param>
/// <param name="Texts">How many are other texts.</param>
/// <param name="FirstText">The first text that is no number.</param>
/// <param name="Values">The distinct values as they are written, or null if there are more than <see cref="MostCategories"/>.</param>
internal sealed record ColumnProfile(long Missing, long Numbers, long Texts, FieldPlace? FirstText, HashSet<string>? Values)
{
    /// <summary>The most categories of a column. Texts with more values are names or notes.</summary>
    public const int MostCategories = 1000;

    /// <summary>The fields of both.</summary>
    public ColumnProfile Merge(ColumnProfile other)
    {
        var values = Values is null || other.Values is null ? null : Values.Union(other.Values).ToHashSet();
        var first = FirstText is null || other.FirstText?.Row < FirstText.Row ? other.FirstText : FirstText;
        return new ColumnProfile(Missing + other.Missing, Numbers + other.Numbers, Texts + other.Texts, first, values?.Count > MostCategories ? null : values);
    }
}

/// <summary>A field and where it stands.</summary>
/// <param name="Row">The number of its row in the table, from 0.</param>
/// <param name="Path">Its file.</param>
/// <param name="Line">Its line there, from 1.</param>
/// <param name="Text">What it holds.</param>
internal sealed record FieldPlace(long Row, string Path, long Line, string Text);

/// <summary>What a column of a table holds.</summary>
internal enum SourceColumnKind
{
    /// <summary>Numbers.</summary>
    Number,

    /// <summary>One of a few texts; the table holds their places in the sorted list.</summary>
    Category,

    /// <summary>Texts of which there are too many to be categories. Not loaded.</summary>
    Text,

    /// <summary>No value in any row. Not loaded.</summary>
    Empty,

    /// <summary>The row names or numbers of R and pandas. Not loaded.</summary>
    RowNames,
}

/// <summary>A column of a table.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Kind">What it holds.</param>
/// <param name="Missing">How many rows have no value.</param>
/// <param name="Categories">The texts of a category column, sorted by code unit; else empty.</param>
/// <param name="Distinct">How many different values it has; null for more than <see cref="ColumnProfile.MostCategories"/>.</param>
internal sealed record SourceColumn(string Name, SourceColumnKind Kind, long Missing, string[] Categories, int? Distinct)
{
    // So many different numbers for each different text: then the texts are taken for faults of the file, not for categories.
    private const int ManyNumbers = 5;

    /// <summary>Decides what a column holds.</summary>
    /// <exception cref="TableException">It has a few texts among many numbers.</exception>
    public static SourceColumn From(string name, int index, ColumnProfile profile, CsvSettings settings)
    {
        if ((index == 0 && name.Length == 0) || name == "__index_level_0__") return new SourceColumn(name, SourceColumnKind.RowNames, 0, [], profile.Values?.Count);
        if (profile.Numbers + profile.Texts == 0) return new SourceColumn(name, SourceColumnKind.Empty, profile.Missing, [], 0);
        var isCategory = settings.Categories?.Contains(name) == true;
        if (profile.Texts == 0 && !isCategory) return new SourceColumn(name, SourceColumnKind.Number, profile.Missing, [], profile.Values?.Count);
        if (!isCategory && profile.FirstText is { } text && profile.Numbers > profile.Texts && IsMostlyNumbers(profile.Values))
        {
            throw new TableException(
                $"Column '{name}' holds numbers, but '{text.Text}' in line {text.Line} of {text.Path}. Correct it, declare it as a missing value, or declare the column as categories.");
        }
        return profile.Values is { } values
            ? new SourceColumn(name, SourceColumnKind.Category, profile.Missing, [.. values.Order(StringComparer.Ordinal)], values.Count)
            : isCategory ? throw new TableException($"Column '{name}' has more than {ColumnProfile.MostCategories:N0} different values, too many for categories.")
            : new SourceColumn(name, SourceColumnKind.Text, profile.Missing, [], null);
    }

    private static bool IsMostlyNumbers(HashSet<string>? values)
    {
        if (values is null) return true;
        var numbers = values.Count(value => Encoding.UTF8.GetBytes(value) is var text && (NumberText.TryParse(text, false, out _) || NumberText.TryParse(text, true, out _)));
        return numbers >= ManyNumbers * (values.Count - numbers);
    }
}
