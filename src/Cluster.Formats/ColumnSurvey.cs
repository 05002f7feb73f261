using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Cluster.Formats;

/// <summary>Collects evidence about a column's type and format, for <see cref="ColumnForm.Decide"/>.</summary>
internal sealed partial class ColumnSurvey
{
    /// <summary>The maximum length of a number or date, in bytes.</summary>
    public const int MaxValueLength = 128;

    /// <summary>A double represents every integer with this many digits exactly.</summary>
    private const int SafeDigits = 15;

    /// <summary>Programs print a double with up to this many digits.</summary>
    private const int PrintedDigits = 17;

    private const int PhoneDigits = 8;

    private static readonly SearchValues<char> PlainLetters = SearchValues.Create("0123456789.eE+-");

    private ColumnUnit _unit;

    /// <summary>A bit for each count of digits that a short number had before its point.</summary>
    private int _widths;

    /// <summary>Traits that at least one field of the column has.</summary>
    [Flags]
    public enum Traits
    {
        None = 0,

        /// <summary>A value that is not in invariant form, or a marker of a missing value.</summary>
        NotPlain = 1 << 0,

        /// <summary>Digits with a leading zero, or a phone number with a plus.</summary>
        Code = 1 << 1,
        BeyondDouble = 1 << 2,
        BeyondLong = 1 << 3,
        FractionByPoint = 1 << 4,
        FractionByComma = 1 << 5,

        /// <summary>A number with a decimal comma that cannot be a list of integers, such as 1.234,5 or 2,05.</summary>
        ClearComma = 1 << 6,

        /// <summary>A number that is not also an IP address, as 192.168.100.200 is.</summary>
        NoAddress = 1 << 7,
        Time = 1 << 8,
        Offset = 1 << 9,

        /// <summary>A date that is unambiguously day-first.</summary>
        DayFirst = 1 << 10,
        MonthFirst = 1 << 11,

        /// <summary>A number whose digits a double does not keep.</summary>
        ManyDigits = 1 << 12,

        /// <summary>A number with an exponent, NaN or infinity, which only a floating-point type holds.</summary>
        Floating = 1 << 13,

        /// <summary>A time that is finer than microseconds.</summary>
        Nanoseconds = 1 << 14,
    }

    public Traits Seen { get; private set; }

    /// <summary>How many fields are empty or mark a missing value.</summary>
    public long Missing { get; private set; }

    public long Numbers { get; private set; }

    public long Dates { get; private set; }

    public long Booleans { get; private set; }

    public long Texts { get; private set; }

    /// <summary>How many of the texts are times of day.</summary>
    public long Times { get; private set; }

    /// <summary>How many of the texts are hours, minutes and seconds, with any number of hours.</summary>
    public long Durations { get; private set; }

    /// <summary>How many of the texts are codes of letters and digits.</summary>
    public long Codes { get; private set; }

    /// <summary>Whether the numbers are codes like the texts, as house and invoice numbers are. Fewer texts may be typing errors.</summary>
    public bool HasCodes => Seen.HasFlag(Traits.Code)
        || (!Seen.HasFlag(Traits.FractionByPoint) && Codes * 2 > Texts && Codes * 100 >= Numbers);

    /// <summary>The percent or currency sign of the numbers, or zero.</summary>
    public char Unit => _unit.Sign;

    /// <summary>The most digits that a number has before its decimal sign.</summary>
    public int WholeDigits { get => Math.Max(field, int.Log2(_widths)); private set; }

    /// <summary>The most digits that a number has after its decimal sign.</summary>
    public int FractionDigits { get; private set; }

    /// <summary>The first broken cell or cut-off row.</summary>
    public Doubt? Fault { get; private set; }

    /// <summary>The first field that is not a number.</summary>
    public Example? NoNumber { get; private set; }

    /// <summary>The first field that is not a date.</summary>
    public Example? NoDate { get; private set; }

    /// <summary>The first number that needs a decimal point.</summary>
    public Example? OnlyPoint { get; private set; }

    /// <summary>The first number that needs a decimal comma.</summary>
    public Example? OnlyComma { get; private set; }

    /// <summary>The first number like 1.234.</summary>
    public Example? UnclearPoint { get; private set; }

    /// <summary>The first number like 1,234.</summary>
    public Example? UnclearComma { get; private set; }

    /// <summary>The first date that cannot have the month first.</summary>
    public Example? OnlyDayFirst { get; private set; }

    /// <summary>The first date that cannot have the day first.</summary>
    public Example? OnlyMonthFirst { get; private set; }

    /// <summary>The first date like 01/02/2024.</summary>
    public Example? UnclearDate { get; private set; }

    /// <summary>The first number with a unit.</summary>
    public Example? WithUnit { get; private set; }

    /// <summary>The first number whose unit conflicts with an earlier one.</summary>
    public Example? OtherUnit { get; private set; }

    /// <summary>Whether a text is a number in invariant form, provided that it is a number.</summary>
    public static bool IsPlainNumber(ReadOnlySpan<char> text) => !text.ContainsAnyExcept(PlainLetters) && text[^1] != '-';

    /// <summary>Adds a field to the survey.</summary>
    /// <param name="field">Its text in UTF-8, without quotes.</param>
    /// <param name="line">Its line, for messages.</param>
    public void See(ReadOnlySpan<byte> field, long line)
    {
        if (field.IsEmpty)
            Missing++;
        else if (!SeeShortNumber(field, line) && !SeeIsoDay(field, line))
            SeeOther(field, line);
    }

    /// <summary>Adds a text cell of a workbook. If it would be written otherwise as a number, as 1.10 would, it stays text.</summary>
    public void SeeTextCell(ReadOnlySpan<byte> field, long line)
    {
        See(field, line);
        var isPlainNumber = double.TryParse(field, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
            && double.IsFinite(number);
        if (isPlainNumber && !Ascii.Equals(field, number.ToString(CultureInfo.InvariantCulture)))
            Seen |= Traits.Code;
    }

    /// <summary>Notes that a row ends before this column.</summary>
    public void SeeCutOff(long line) => Fault ??= new Doubt(DoubtKind.CutOff, line, "");

    /// <summary>The survey of a column whose file gives its type, as Parquet does.</summary>
    /// <param name="kind">The kind of values.</param>
    /// <param name="values">How many values there are.</param>
    /// <param name="missing">How many are missing.</param>
    /// <param name="first">One of the values.</param>
    public static ColumnSurvey OfTyped(ValueKind kind, long values, long missing, Example first)
    {
        return values == 0 ? new() { Missing = missing } : kind switch
        {
            ValueKind.Integer => Numeric(Traits.None),
            ValueKind.Number => Numeric(Traits.FractionByPoint),
            ValueKind.Id => Numeric(Traits.BeyondDouble),
            ValueKind.Date => new() { Missing = missing, Dates = values, NoNumber = first },
            _ => new() { Missing = missing, Texts = values, NoNumber = first, NoDate = first },
        };

        ColumnSurvey Numeric(Traits traits) =>
            new() { Missing = missing, Numbers = values, NoDate = first, Seen = traits | Traits.NoAddress };
    }

    /// <summary>Merges the survey of another set of rows into this one.</summary>
    public void Merge(ColumnSurvey other)
    {
        Seen |= other.Seen;
        _widths |= other._widths;
        WholeDigits = Math.Max(WholeDigits, other.WholeDigits);
        FractionDigits = Math.Max(FractionDigits, other.FractionDigits);
        Fault = Fault is null || other.Fault?.Line < Fault.Line ? other.Fault : Fault;
        Missing += other.Missing;
        Numbers += other.Numbers;
        Dates += other.Dates;
        Booleans += other.Booleans;
        Texts += other.Texts;
        Times += other.Times;
        Durations += other.Durations;
        Codes += other.Codes;
        NoNumber = First(NoNumber, other.NoNumber);
        NoDate = First(NoDate, other.NoDate);
        OnlyPoint = First(OnlyPoint, other.OnlyPoint);
        OnlyComma = First(OnlyComma, other.OnlyComma);
        UnclearPoint = First(UnclearPoint, other.UnclearPoint);
        UnclearComma = First(UnclearComma, other.UnclearComma);
        OnlyDayFirst = First(OnlyDayFirst, other.OnlyDayFirst);
        OnlyMonthFirst = First(OnlyMonthFirst, other.OnlyMonthFirst);
        UnclearDate = First(UnclearDate, other.UnclearDate);
        WithUnit = First(WithUnit, other.WithUnit);
        OtherUnit = First(OtherUnit, other.OtherUnit);
        if (!_unit.Accepts(other._unit))
            OtherUnit ??= other.WithUnit ?? WithUnit;
    }

    private static Example? First(Example? one, Example? other) => one is null || other?.Line < one.Line ? other : one;

    private static Example At(ReadOnlySpan<byte> field, long line) =>
        new(line, Encoding.UTF8.GetString(field[..Math.Min(field.Length, MaxValueLength)]));

    // Most numbers of 16 or 17 digits are doubles that a program printed. Amounts of that length have few decimals.
    private static bool HasManyDigits(ReadOnlySpan<byte> number, int whole)
    {
        var significant = number.Trim("0."u8);
        var count = significant.Length - significant.Count((byte)'.');
        return count > (whole >= SafeDigits - 2 ? SafeDigits : PrintedDigits);
    }

    // Fast path: most fields look like -12.5 and can be classified without parsing.
    private bool SeeShortNumber(ReadOnlySpan<byte> field, long line)
    {
        var digits = field[(field[0] == '-' ? 1 : 0)..];
        var point = -1;
        for (var i = 0; i < digits.Length; i++)
        {
            if ((uint)(digits[i] - '0') <= 9)
                continue;
            if (digits[i] != '.' || point >= 0)
                return false;
            point = i;
        }

        var whole = point < 0 ? digits.Length : point;
        if (whole is 0 or > SafeDigits || digits.Length > MaxValueLength || Unit == '%')
            return false;
        if (digits[0] == '0' && whole > 1)
            Seen |= Traits.Code;
        _widths |= 1 << whole;
        if (point >= 0)
        {
            Seen |= Traits.FractionByPoint;
            FractionDigits = Math.Max(FractionDigits, digits.Length - point - 1);
            if (digits.Length > SafeDigits + 1 && HasManyDigits(digits, whole))
                Seen |= Traits.ManyDigits;
            if (whole <= 3 && digits.Length == whole + 4 && digits[0] != '0')
                UnclearPoint ??= At(field, line);
            else
                OnlyPoint ??= At(field, line);
        }

        Numbers++;
        Seen |= Traits.NoAddress;
        NoDate ??= At(field, line);
        _unit.Accepts(default, isZero: digits[0] == '0' && !digits.ContainsAnyInRange((byte)'1', (byte)'9'));
        return true;
    }

    // Fast path for 2024-01-15. The last days of a month need the calendar.
    private bool SeeIsoDay(ReadOnlySpan<byte> field, long line)
    {
        var isDay = field is [_, _, _, _, (byte)'-', _, _, (byte)'-', _, _]
            && Digits(field[..4]) >= 1000 && Digits(field[5..7]) is >= 1 and <= 12 && Digits(field[8..]) is >= 1 and <= 28;
        if (!isDay)
            return false;

        Dates++;
        NoNumber ??= At(field, line);
        return true;

        static int Digits(ReadOnlySpan<byte> text) => int.TryParse(text, NumberStyles.None, null, out var number) ? number : 0;
    }

    private void SeeOther(ReadOnlySpan<byte> field, long line)
    {
        var isNotFinite = MissingValues.IsNotFinite(field);
        if (MissingValues.Contains(field))
        {
            Missing++;
            Seen |= isNotFinite ? Traits.FractionByPoint | Traits.FractionByComma | Traits.Floating : Traits.NotPlain;
            return;
        }

        if (isNotFinite)
        {
            Numbers++;
            Seen |= Traits.FractionByPoint | Traits.FractionByComma | Traits.Floating;
            NoDate ??= At(field, line);
            return;
        }

        Span<char> buffer = stackalloc char[MaxValueLength];
        var hasDigit = field.Length <= MaxValueLength && field.ContainsAnyInRange((byte)'0', (byte)'9');
        var text = buffer[..(hasDigit ? Encoding.UTF8.GetChars(field, buffer) : 0)];
        if (hasDigit && text.ContainsAnyExceptInRange('0', '9') && SeeDate(text, field, line))
        {
            NoNumber ??= At(field, line);
            return;
        }

        NoDate ??= At(field, line);
        if (hasDigit && !char.IsLetter(text[0]) && SeeNumber(text, field, line))
            return;
        NoNumber ??= At(field, line);
        if (hasDigit)
            SeeText(text);
        else if (BrokenCells.Contains(field))
            Fault ??= new Doubt(DoubtKind.BrokenCell, line, Encoding.UTF8.GetString(field));
        if (Ascii.EqualsIgnoreCase(field, "true"u8) || Ascii.EqualsIgnoreCase(field, "false"u8))
            Booleans++;
        else
            Texts++;
    }

    // Ratios and scores have colons too: 16:9, 25:23.
    private void SeeText(ReadOnlySpan<char> text)
    {
        var hasMinutes = text is [>= '0' and <= '9' or '-', ..]
            && text[Math.Max(text.IndexOf(':'), 0)..] is [':', _, >= '0' and <= '9', ..];
        if (hasMinutes && PlainValues.TimeOfDay(text) is not null)
            Times++;
        if (hasMinutes && text.Count(':') == 2 && PlainValues.Duration(text) is not null)
            Durations++;
        var isWord = char.IsLetter(text[0]) && text.ContainsAnyInRange('a', 'z');
        if (!isWord && Code().IsMatch(text))
            Codes++;
    }

    // 12a, C536379 and PC 17599, but not 5 kg, 12 EUR or "about 3".
    [GeneratedRegex("^([0-9]+[A-Za-z]|[A-Z][-A-Z0-9./ ]*[0-9][A-Z]?)$")]
    private static partial Regex Code();

    private bool SeeNumber(ReadOnlySpan<char> text, ReadOnlySpan<byte> field, long line)
    {
        var byPoint = new CsvNumbers(false, ';').TryParse(text, out double point, out var unit) && double.IsFinite(point);
        var byComma = new CsvNumbers(true, ';').TryParse(text, out double comma, out var commaUnit) && double.IsFinite(comma);
        if (!byPoint && !byComma)
            return false;

        unit = byPoint ? unit : commaUnit;
        Numbers++;
        var mark = text.IndexOf(',');
        if (!byComma)
            OnlyPoint ??= At(field, line);
        else if (!byPoint)
            OnlyComma ??= At(field, line);
        else if (mark >= 0)
            UnclearComma ??= At(field, line);
        else if (text.Contains('.'))
            UnclearPoint ??= At(field, line);

        var size = Math.Abs(byPoint ? point : comma);
        if (unit != default)
            WithUnit ??= At(field, line);
        if (!_unit.Accepts(unit, size == 0))
            OtherUnit ??= At(field, line);

        var isScaled = unit == '%' || text.ContainsAny('e', 'E');
        if (isScaled || text.Contains('.'))
            Seen |= Traits.FractionByPoint;
        if (isScaled || mark >= 0)
            Seen |= Traits.FractionByComma;
        if (!IsPlainNumber(text))
            Seen |= Traits.NotPlain;
        var isPhone = text is ['+', .. { Length: >= PhoneDigits } digits] && !digits.ContainsAnyExceptInRange('0', '9');
        if (isPhone || text is ['0', >= '0' and <= '9', ..])
            Seen |= Traits.Code;
        if (byPoint || text.Count('.') != 3 || !System.Net.IPAddress.TryParse(text, out _))
            Seen |= Traits.NoAddress;
        if (!byPoint && mark >= 0 && (unit != default || isScaled || text.Contains('.') || text[mark..] is [_, '0', _, ..]))
            Seen |= Traits.ClearComma;

        SeeDigits(field, byPoint ? (byte)'.' : (byte)',', unit);
        if (size >= 1L << 53)
            Seen |= Traits.BeyondDouble;
        if (size >= long.MaxValue && !long.TryParse(text, CultureInfo.InvariantCulture, out _))
            Seen |= Traits.BeyondLong;
        return true;
    }

    private void SeeDigits(ReadOnlySpan<byte> field, byte decimalSign, char unit)
    {
        Span<byte> digits = stackalloc byte[MaxValueLength];
        var (count, whole) = (0, -1);
        foreach (var letter in field)
        {
            if (char.IsAsciiDigit((char)letter))
                digits[count++] = letter;
            else if (letter == decimalSign)
                whole = count;
        }

        whole = whole < 0 ? count : whole;
        WholeDigits = Math.Max(WholeDigits, whole);
        // 1,234 may have three decimals.
        FractionDigits = Math.Max(FractionDigits, Math.Max(count - whole, UnclearComma is null ? 0 : 3) + (unit == '%' ? 2 : 0));
        if (field.ContainsAny((byte)'e', (byte)'E'))
            Seen |= Traits.Floating;
        else if (HasManyDigits(digits[..count], whole))
            Seen |= Traits.ManyDigits;
    }

    private bool SeeDate(ReadOnlySpan<char> text, ReadOnlySpan<byte> field, long line)
    {
        var isIso = text is [_, _, _, _, '-', _, _, '-', _, _, ..] && char.IsAsciiDigit(text[2]) && char.IsAsciiDigit(text[1]);
        var asDay = DateText.Parse(text, dayFirst: true);
        var asMonth = isIso ? asDay : DateText.Parse(text, dayFirst: false);
        if ((asDay ?? asMonth) is not { } date)
            return false;

        Dates++;
        if (!isIso || text[^1] is 'M' or 'm')
            Seen |= Traits.NotPlain;
        if (date.HasTime)
            Seen |= Traits.Time;
        if (date.Offset is not null)
            Seen |= Traits.Offset;
        if (date.HasNanoseconds)
            Seen |= Traits.Nanoseconds;
        if (isIso)
            return true;

        if (asMonth is null)
            OnlyDayFirst ??= At(field, line);
        if (asDay is null)
            OnlyMonthFirst ??= At(field, line);
        if (DateText.Parse(text, null) is not { } alone)
            UnclearDate ??= At(field, line);
        else if (asDay != asMonth)
            Seen |= alone == asDay ? Traits.DayFirst : Traits.MonthFirst;
        return true;
    }
}
