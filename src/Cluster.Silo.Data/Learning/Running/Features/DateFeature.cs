using Cluster.Formats;

namespace Cluster.Learning.Running;

/// <summary>A feature that is computed from a column of dates, which holds days since 1970-01-01.</summary>
/// <param name="Column">The name of the column.</param>
/// <param name="Part">One part of the date.</param>
internal sealed record DateFeature(string Column, DateParts Part)
{
    public const int MinutesPerDay = 1440;

    /// <summary>The calendar repeats after 400 years, which have this many days.</summary>
    public const int DaysPerEra = 146_097;

    /// <summary>A tolerance in minutes, because a fractional day can round to just below its minute.</summary>
    public const double Rounding = 1e-6;

    // The start of the year 1, and the end of the year 9999.
    private const int First = -719_162;
    private const int Last = 2_932_897;

    /// <summary>The features that a step adds for some columns of dates.</summary>
    public static Preparation Of(DateEncoder encoder, TableSource source, int[] columns)
    {
        var features = (
            from column in columns
            from part in Enum.GetValues<DateParts>()
            where encoder.Parts.HasFlag(part)
            select (Index: column, Date: new DateFeature(source.Columns[column].Name, part))).ToList();
        return new Preparation([.. features.Select(one => one.Index)], []) { Dates = [.. features.Select(one => one.Date)] };
    }

    /// <summary>The name of the feature.</summary>
    public override string ToString() => $"{Column}.{Part}";

    /// <summary>The feature of one date. A missing value stays missing.</summary>
    public double Read(double days)
    {
        if (double.IsNaN(days))
            return days;
        if (days is < First or > Last)
        {
            throw new TableException(
                $"Column '{Column}' has {Scores.Text(days)}, which is not a date. Write dates such as 2025-01-31.");
        }
        var day = (int)Math.Floor(days);
        var minute = Math.Min((int)((days - day) * MinutesPerDay + Rounding), MinutesPerDay - 1);

        // Work within a 400-year era, because the last microseconds of 9999 round to a day beyond DateOnly's range.
        var date = DateOnly.FromDayNumber((day - First) % DaysPerEra);
        return Part switch
        {
            DateParts.Year => date.Year + (day - First) / DaysPerEra * 400,
            DateParts.Month => date.Month,
            DateParts.Day => date.Day,
            DateParts.Weekday => date.DayNumber % 7,
            DateParts.DayOfYear => date.DayOfYear,
            DateParts.Hour => minute / 60,
            _ => minute % 60,
        };
    }
}
