using System.Buffers;
using System.Globalization;

namespace Cluster.Formats;

/// <summary>A parsed date with an optional time. It does not depend on the machine's time zone.</summary>
/// <param name="Clock">The date and time as written.</param>
/// <param name="Offset">The offset from UTC, if one is written.</param>
/// <param name="HasTime">Whether a time is written.</param>
internal readonly record struct DateText(DateTime Clock, TimeSpan? Offset, bool HasTime)
{
    private const int MinLength = 6;
    private const int MaxLength = 48;

    private static readonly string[] NamedMonths =
    [
        "d MMM yyyy", "d MMMM yyyy", "d-MMM-yyyy", "d-MMM-yy", "MMM d, yyyy", "MMMM d, yyyy", "MMM d yyyy", "MMMM d yyyy",
    ];

    // Trying the formats is slow, and most strings contain no month name.
    private static readonly SearchValues<string> Months = SearchValues.Create(
        CultureInfo.InvariantCulture.DateTimeFormat.AbbreviatedMonthNames.AsSpan(0, 12), StringComparison.OrdinalIgnoreCase);

    private static readonly string[] Times = ["H:mm:ss.FFFFFFF", "H:mm", "h:mm:ss tt", "h:mm tt"];
    private static readonly string[] Offsets = ["hh\\:mm", "hhmm", "hh"];

    /// <summary>The eighth and ninth digit of the seconds' fraction, which <see cref="Clock"/> cannot hold.</summary>
    public int Nanoseconds { get; init; }

    /// <summary>Whether the time is finer than microseconds.</summary>
    public bool HasNanoseconds => Nanoseconds != 0 || Clock.Nanosecond != 0;

    /// <summary>Reads a date. Returns null for other text, and for an ambiguous date whose order is not given.</summary>
    /// <param name="text">Such as 2024-01-15T08:00:00Z, 15.01.2024, 1/15/2024 3:04 PM or 15 Jan 2024.</param>
    /// <param name="dayFirst">Whether the day comes before the month where the year comes last; null if unknown.</param>
    public static DateText? Parse(ReadOnlySpan<char> text, bool? dayFirst)
    {
        if (text.Length is < MinLength or > MaxLength)
            return null;
        var colon = text.IndexOf(':');
        var end = colon < 0 ? text.Length : text[..colon].LastIndexOfAny(' ', 'T');
        if (end < 0 || Day(text[..end].TrimEnd(", "), dayFirst) is not { } day)
            return null;
        return colon < 0 ? new DateText(day, null, false) : WithTime(day, text[(end + 1)..]);
    }

    /// <summary>Whether a string is a date whose field order is ambiguous, such as 01/02/2024.</summary>
    public static bool IsAmbiguous(ReadOnlySpan<char> text) =>
        Parse(text, null) is null && (Parse(text, true) ?? Parse(text, false)) is not null;

    /// <summary>The time in UTC if an offset is written; otherwise as written, of unspecified kind.</summary>
    public DateTime ToDateTime() => Offset is null ? Clock : ToDateTimeOffset().UtcDateTime;

    /// <summary>The time with its offset. A time without one counts as UTC.</summary>
    public DateTimeOffset ToDateTimeOffset() => new(Clock, Offset ?? TimeSpan.Zero);

    /// <summary>The date in ISO 8601, with a space before the time.</summary>
    public override string ToString()
    {
        var time = Nanoseconds != 0 ? $" HH:mm:ss.fffffff{Nanoseconds:00}" : HasTime ? " HH:mm:ss.FFFFFFF" : "";
        return Offset is null
            ? Clock.ToString($"yyyy-MM-dd{time}", CultureInfo.InvariantCulture)
            : ToDateTimeOffset().ToString($"yyyy-MM-dd{time}zzz", CultureInfo.InvariantCulture);
    }

    private static DateTime? Day(ReadOnlySpan<char> text, bool? dayFirst)
    {
        var first = text.IndexOfAnyExceptInRange('0', '9');
        if (first < 0)
            return text.Length == 8 ? Valid(Number(text[..4]), Number(text[4..6]), Number(text[6..])) : null;
        var (mark, last) = (text[first], text.LastIndexOf(text[first]));
        var hasTwoMarks = first != 0 && last != first && mark is '-' or '/' or '.';
        if (!hasTwoMarks || !char.IsAsciiDigit(text[first + 1]))
        {
            return char.IsAsciiDigit(text[^1]) && text.ContainsAny(Months)
                && DateTime.TryParseExact(text, NamedMonths, CultureInfo.InvariantCulture, default, out var named) ? named : null;
        }

        var (one, two, three) = (Number(text[..first]), Number(text[(first + 1)..last]), Number(text[(last + 1)..]));
        var (middleDigits, lastDigits) = (last - first - 1, text.Length - last - 1);
        if (middleDigits > 2 || three < 0)
            return null;
        // 2024.1.2 and 1.2.10 are versions.
        var lacksLeadingZeros = first == 4 ? text.Length < 10 : lastDigits == 2 && text.Length < 8;
        if (mark == '.' && lacksLeadingZeros)
            return null;
        if (first == 4)
            return lastDigits > 2 ? null : Valid(one, two, three);
        if (first > 2 || lastDigits is not (2 or 4))
            return null;

        var year = lastDigits == 2 ? CultureInfo.InvariantCulture.Calendar.ToFourDigitYear(three) : three;
        var (asDay, asMonth) = (Valid(year, two, one), Valid(year, one, two));
        // No locale puts the month first in a dot-separated date.
        if ((dayFirst ?? (mark == '.' ? true : null)) is { } isDayFirst)
            return isDayFirst ? asDay : asMonth;
        // 15/01/24 may also begin with its year.
        if (lastDigits == 2 && first == 2 && Valid(2000 + one, two, three) is not null)
            return null;
        var isAmbiguous = asDay is not null && asMonth is not null && asDay != asMonth;
        return isAmbiguous ? null : asDay ?? asMonth;
    }

    private static DateText? WithTime(DateTime day, ReadOnlySpan<char> text)
    {
        TimeSpan? offset = null;
        if (text.EndsWith('Z') || text.EndsWith(" UTC"))
        {
            offset = TimeSpan.Zero;
            text = text[..^(text[^1] == 'Z' ? 1 : 4)];
        }
        else if (text.LastIndexOfAny('+', '-') is var sign and >= 0)
        {
            if (!TimeSpan.TryParseExact(text[(sign + 1)..], Offsets, CultureInfo.InvariantCulture, out var span))
                return null;
            offset = text[sign] == '-' ? -span : span;
            text = text[..sign].TrimEnd(' ');
        }

        // .NET has no digits below 100 ns.
        var nanoseconds = 0;
        if (text.IndexOf('.') is var point and >= 0 && text.Length > point + 8 && !text[(point + 1)..].ContainsAnyExceptInRange('0', '9'))
        {
            nanoseconds = (text[point + 8] - '0') * 10 + (text.Length > point + 9 ? text[point + 9] - '0' : 0);
            text = text[..(point + 8)];
        }

        if (!TimeOnly.TryParseExact(text, Times, CultureInfo.InvariantCulture, DateTimeStyles.None, out var time))
            return null;
        var clock = day + time.ToTimeSpan();
        var utc = clock.Ticks - (offset?.Ticks ?? 0);
        var isOutOfRange = offset?.Duration() > TimeSpan.FromHours(14) || utc < 0 || utc > DateTime.MaxValue.Ticks;
        return isOutOfRange ? null : new(clock, offset, true) { Nanoseconds = nanoseconds };
    }

    private static int Number(ReadOnlySpan<char> digits) =>
        int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : -1;

    private static DateTime? Valid(int year, int month, int day)
    {
        if (year is < 1 or > 9999 || month is < 1 or > 12)
            return null;
        return day >= 1 && day <= DateTime.DaysInMonth(year, month) ? new DateTime(year, month, day) : null;
    }
}
