using Cluster.Formats;

namespace Cluster.Learning.Training;

/// <summary>What the fields of some parts of a table are, column by column.</summary>
/// <param name="Columns">What the columns would be as categories.</param>
/// <param name="Parts">What they would be as numbers or dates. Each file may write these in its own way.</param>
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
    /// <summary>The most categories of a column. Texts with more values are names or notes.</summary>
    public const int MaxCategories = 1000;

    /// <summary>The texts that marked missing values, such as NA, and those that do so only among numbers, such as none.</summary>
    public string[] Markers { get; init; } = [];

    /// <summary>The gaps between the words of a value. Padding does not count.</summary>
    public static int SpacesOf<T>(ReadOnlySpan<T> value, T space)
        where T : IEquatable<T>
    {
        var count = 0;
        for (value = value.Trim(space); value.IndexOf(space) is >= 0 and var gap; value = value[gap..].TrimStart(space))
            count++;
        return count;
    }

    /// <summary>The fields of both.</summary>
    public ColumnProfile Merge(ColumnProfile other)
    {
        var values = Values is null || other.Values is null ? null : Values.Union(other.Values).ToHashSet();
        return new ColumnProfile(Missing + other.Missing, values?.Count > MaxCategories ? null : values, Spaces + other.Spaces)
        {
            Markers = [.. Markers.Union(other.Markers)],
        };
    }
}

/// <summary>What a column of a table holds.</summary>
internal enum SourceColumnKind
{
    /// <summary>Numbers, or dates as numbers.</summary>
    Number,

    /// <summary>One of a few texts; the table holds their places in the sorted list.</summary>
    Category,

    /// <summary>Texts of which there are too many to be categories. Read only to find their terms.</summary>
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
/// <param name="Distinct">How many different values it has; null for more than <see cref="ColumnProfile.MaxCategories"/>.</param>
internal sealed record SourceColumn(string Name, SourceColumnKind Kind, long Missing, string[] Categories, int? Distinct)
{
    /// <summary>For a number column, how each file writes it.</summary>
    public FeatureText[] Forms { get; init; } = [];

    /// <summary>Whether a number column has values that are no integers.</summary>
    public bool HasFractions { get; init; }

    /// <summary>What the user should know about how the column is read, if anything.</summary>
    public string? Warning { get; init; }

    /// <summary>The texts that are read as missing values although the user has not declared them, such as NA.</summary>
    public string[] Markers { get; init; } = [];

    /// <summary>Whether the strings are sentences, or the user has declared them as texts.</summary>
    public bool IsFreeText { get; init; }

    /// <summary>Whether the numbers are days since 1970-01-01.</summary>
    public bool IsDate => Forms is [{ IsDate: true }, ..];

    /// <summary>Whether silos load its values.</summary>
    public bool IsLoaded => Kind is SourceColumnKind.Number or SourceColumnKind.Category;
}
