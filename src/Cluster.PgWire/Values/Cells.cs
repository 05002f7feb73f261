using System.Globalization;
using System.Numerics;

namespace Cluster.PgWire;

// The values whose range exceeds that of .NET's types. ToString gives PostgreSQL's text format.

/// <summary>An exact number: <c>Unscaled</c> divided by 10 to the power of <c>Scale</c>.</summary>
internal sealed record PgNumber(BigInteger Unscaled, int Scale)
{
    public PgNumber Trimmed() => Scale > 0 && (Unscaled % 10).IsZero ? new PgNumber(Unscaled / 10, Scale - 1).Trimmed() : this;

    public override string ToString()
    {
        var digits = BigInteger.Abs(Unscaled).ToString(CultureInfo.InvariantCulture).PadLeft(Scale + 1, '0');
        return (Unscaled.Sign < 0 ? "-" : "") + (Scale == 0 ? digits : digits.Insert(digits.Length - Scale, "."));
    }
}

/// <summary>Days since 2000-01-01. The least and greatest values are infinite.</summary>
internal sealed record PgDate(int Days)
{
    private const int DaysIn400Years = 146_097;

    public override string ToString() => Days switch { int.MaxValue => "infinity", int.MinValue => "-infinity", _ => With("") };

    public string With(string time)
    {
        // The calendar repeats every 400 years, which brings any date into the range of DateOnly.
        var date = new DateOnly(2000, 1, 1).AddDays(Days % DaysIn400Years);
        var year = date.Year + (Days / DaysIn400Years * 400);
        return $"{(year > 0 ? year : 1 - year):D4}-{date.Month:D2}-{date.Day:D2}{time}{(year > 0 ? "" : " BC")}";
    }
}

internal sealed record PgTime(long Microseconds)
{
    public override string ToString()
    {
        var (seconds, fraction) = (Math.Abs(Microseconds / 1_000_000), Math.Abs(Microseconds % 1_000_000));
        var whole = $"{(Microseconds < 0 ? "-" : "")}{seconds / 3600:D2}:{seconds / 60 % 60:D2}:{seconds % 60:D2}";
        return fraction == 0 ? whole : $"{whole}.{fraction:D6}".TrimEnd('0');
    }
}

/// <summary>Microseconds since 2000-01-01. The least and greatest values are infinite.</summary>
internal sealed record PgTimestamp(long Microseconds, bool IsUtc)
{
    /// <summary>The offset with which an instant is written as text.</summary>
    public TimeSpan Offset { get; init; }

    public override string ToString()
    {
        var (days, time) = Math.DivRem(Microseconds + (long)Offset.TotalMicroseconds, TimeSpan.MicrosecondsPerDay);
        (days, time) = time < 0 ? (days - 1, time + TimeSpan.MicrosecondsPerDay) : (days, time);
        return Microseconds switch
        {
            long.MaxValue => "infinity",
            long.MinValue => "-infinity",
            _ => new PgDate((int)days).With($" {new PgTime(time)}{(IsUtc ? SessionZone.TextOf(Offset) : "")}"),
        };
    }
}

internal sealed record PgInterval(long Microseconds, int Days, int Months)
{
    public override string ToString()
    {
        var (text, followsNegative) = ("", false);
        foreach (var (count, unit) in new[] { (Months / 12, "year"), (Months % 12, "mon"), (Days, "day") })
        {
            if (count != 0)
            {
                text += $"{Sign(count)}{count} {unit}{(count == 1 ? "" : "s")} ";
                followsNegative = count < 0;
            }
        }

        return Microseconds == 0 && text.Length > 0 ? text.TrimEnd() : text + Sign(Microseconds) + new PgTime(Microseconds);

        string Sign(long count) => followsNegative && count > 0 ? "+" : "";
    }
}

/// <summary>The fields of a struct, or the entries of a map.</summary>
internal sealed record PgObject(IEnumerable<(string Key, object? Value)> Entries);
