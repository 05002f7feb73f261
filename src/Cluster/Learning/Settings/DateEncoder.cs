namespace Cluster.Learning;

/// <summary>
/// Adds numeric features such as the month and the weekday for each column of dates. They follow the other numeric features, and are filled
/// and scaled like them. The column itself remains a feature, as days since 1970-01-01. A time with an offset counts in UTC.
/// </summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.DateEncoder")]
public sealed record DateEncoder : PipelineStep
{
    /// <summary>Gets the features to add. The default is year, month, day, weekday and hour.</summary>
    [Id(0)]
    public DateParts Parts { get; init; } = DateParts.Year | DateParts.Month | DateParts.Day | DateParts.Weekday | DateParts.Hour;
}

/// <summary>The features that a <see cref="DateEncoder"/> can add. They are numbered as in pandas.</summary>
[Flags]
public enum DateParts
{
    /// <summary>The year.</summary>
    Year = 1,

    /// <summary>The month, from 1 to 12.</summary>
    Month = 2,

    /// <summary>The day of the month, from 1.</summary>
    Day = 4,

    /// <summary>The day of the week, from 0 for Monday to 6 for Sunday.</summary>
    Weekday = 8,

    /// <summary>The day of the year, from 1.</summary>
    DayOfYear = 16,

    /// <summary>The hour, from 0 to 23.</summary>
    Hour = 32,

    /// <summary>The minute, from 0 to 59.</summary>
    Minute = 64,
}
