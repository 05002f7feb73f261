using System.Text;
using Cluster.Formats;

namespace Cluster.Learning.Training;

/// <summary>How the values of a number column are written in one file. A date is the number of days since 1970-01-01 UTC.</summary>
internal readonly record struct FeatureText(bool IsDate, bool DecimalComma, bool? DayFirst)
{
    public static double Days(DateTime date) => (date - DateTime.UnixEpoch).TotalDays;

    /// <summary>Parses a single value, such as 1.5, 12%, $5 or 2025-01-31. Returns false if it is ambiguous.</summary>
    public static bool TryNumber(string text, out double number) => TryNumber(text, out number, out _);

    /// <summary>Reads a single value, and reports whether it is written as a date.</summary>
    public static bool TryNumber(string text, out double number, out bool isDate)
    {
        var (value, numbers) = (text.Trim(), new CsvNumbers(null, ','));
        (number, isDate) = (double.NaN, false);
        if (MissingValues.Contains(value) || (!numbers.IsAmbiguous(value) && numbers.TryParse(value, out number, out _)))
            return true;
        if (DateText.Parse(value, null) is not { } date)
            return false;
        (number, isDate) = (Days(date.ToDateTime()), true);
        return true;
    }

    /// <summary>Reads a field; a missing value is NaN.</summary>
    public bool TryRead(ReadOnlySpan<byte> field, out double number) =>
        (!IsDate && NumberText.TryParse(field, DecimalComma, out number)) || TryReadOther(field, out number);

    private bool TryReadOther(ReadOnlySpan<byte> field, out double number)
    {
        number = double.NaN;
        if (MissingValues.Contains(field))
            return true;
        if (MissingValues.IsNotFinite(field))
        {
            number = field[0] == '-' ? double.NegativeInfinity : double.PositiveInfinity;
            return true;
        }

        var text = Encoding.UTF8.GetString(field);
        if (!IsDate)
            return new CsvNumbers(DecimalComma, ';').TryParse(text, out number, out _);
        if (DateText.Parse(text, DayFirst) is not { } date)
            return false;
        number = Days(date.ToDateTime());
        return true;
    }
}
