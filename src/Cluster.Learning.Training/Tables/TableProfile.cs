using Cluster.Formats;

namespace Cluster.Learning.Training;

/// <summary>Per-column statistics for some parts of a table.</summary>
/// <param name="Columns">The columns interpreted as categories.</param>
/// <param name="Parts">The columns interpreted as numbers or dates, whose format may differ between files.</param>
internal sealed record TableProfile(ColumnProfile[] Columns, List<PartSurvey> Parts) : Partial
{
    /// <summary>The profile of one part.</summary>
    public static TableProfile Of(int part, int file, (ColumnProfile Profile, ColumnSurvey Survey)[] columns) =>
        new([.. columns.Select(column => column.Profile)], [new PartSurvey(part, file, [.. columns.Select(column => column.Survey)])]);

    /// <inheritdoc/>
    public override Partial Merge(Partial other)
    {
        var profile = (TableProfile)other;
        return new TableProfile([.. Columns.Zip(profile.Columns, (one, two) => one.Merge(two))], [.. Parts, .. profile.Parts]);
    }
}

/// <summary>The surveys of a part's columns.</summary>
internal sealed record PartSurvey(int Part, int File, ColumnSurvey[] Columns);

/// <summary>The fields of a column as categories.</summary>
/// <param name="Missing">How many have no value.</param>
/// <param name="Values">The distinct values as they are written, or null if there are more than <see cref="MaxCategories"/>.</param>
/// <param name="Spaces">How many gaps between words the values have.</param>
internal sealed record ColumnProfile(long Missing, HashSet<string>? Values, long Spaces = 0)
{
    /// <summary>A string column with more distinct values than this holds names or notes, not categories.</summary>
    public const int MaxCategories = 1000;

    /// <summary>How often each marker of a missing value occurs, such as NA, or none, which applies only to numbers.</summary>
    public Dictionary<string, long> Markers { get; init; } = [];

    /// <summary>The gaps between the words of a value. Padding does not count.</summary>
    public static int SpacesOf<T>(ReadOnlySpan<T> value, T space)
        where T : IEquatable<T>
    {
        var count = 0;
        for (value = value.Trim(space); value.IndexOf(space) is >= 0 and var gap; value = value[gap..].TrimStart(space))
            count++;
        return count;
    }

    public ColumnProfile Merge(ColumnProfile other)
    {
        var values = Values is null || other.Values is null ? null : Values.Union(other.Values).ToHashSet();
        return new ColumnProfile(Missing + other.Missing, values?.Count > MaxCategories ? null : values, Spaces + other.Spaces)
        {
            Markers = Markers.Concat(other.Markers).AggregateBy(one => one.Key, 0L, (sum, one) => sum + one.Value).ToDictionary(),
        };
    }
}

/// <summary>The type of a table column.</summary>
internal enum SourceColumnKind
{
    /// <summary>Numbers, or dates as numbers.</summary>
    Number,

    /// <summary>One of a few strings, stored as its index in the sorted list.</summary>
    Category,

    /// <summary>Too many distinct strings to be categories. They are read only to extract terms.</summary>
    Text,

    /// <summary>No value in any row. Not loaded.</summary>
    Empty,

    /// <summary>The row names or numbers of R and pandas. Not loaded.</summary>
    RowNames,
}

/// <summary>A column of a table.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Kind">Its type.</param>
/// <param name="Missing">How many rows have no value.</param>
/// <param name="Categories">The values of a category column in ordinal order; otherwise empty.</param>
/// <param name="Distinct">How many different values it has; null for more than <see cref="ColumnProfile.MaxCategories"/>.</param>
internal sealed record SourceColumn(string Name, SourceColumnKind Kind, long Missing, string[] Categories, int? Distinct)
{
    /// <summary>For a number column, how each file writes it.</summary>
    public FeatureText[] Forms { get; init; } = [];

    /// <summary>Whether a number column has non-integer values.</summary>
    public bool HasFractions { get; init; }

    /// <summary>Advice on the column as a feature, if any.</summary>
    public string? Warning { get; init; }

    /// <summary>Why no model can learn from the column, which is then held as strings; null if it has one meaning.</summary>
    public string? Refusal { get; init; }

    /// <summary>The strings that are read as missing values although the user has not declared them, such as NA.</summary>
    public string[] Markers { get; init; } = [];

    /// <summary>A usual marker that is among the categories although the user has not said so, or null.</summary>
    public string? KeptMarker { get; init; }

    /// <summary>How many rows have one of the <see cref="Markers"/>.</summary>
    public long Marked { get; init; }

    /// <summary>Whether a text file has the string None, and the user has not said what it means.</summary>
    public bool HasUndeclaredNone { get; init; }

    /// <summary>Whether the strings are sentences, or the user has declared them as texts.</summary>
    public bool IsFreeText { get; init; }

    /// <summary>The strings that <see cref="Accents.Merge"/> has taken out of the categories, or null.</summary>
    public string[]? OtherSpellings { get; init; }

    /// <summary>Whether the numbers are days since 1970-01-01.</summary>
    public bool IsDate => Forms is [{ IsDate: true }, ..];

    /// <summary>Whether silos load its values.</summary>
    public bool IsLoaded => Kind is SourceColumnKind.Number or SourceColumnKind.Category;
}
