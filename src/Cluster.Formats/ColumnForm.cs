using System.Globalization;
using System.Text;
using Traits = Cluster.Formats.ColumnSurvey.Traits;

namespace Cluster.Formats;

/// <summary>The kind of values in a column.</summary>
internal enum ValueKind
{
    /// <summary>Only empty fields and markers of missing values.</summary>
    Empty,

    /// <summary>Integers that fit 64 bits.</summary>
    Integer,
    Number,
    Boolean,
    Date,

    /// <summary>Digits that are text: they have leading zeros, are phone numbers, or do not fit 64 bits.</summary>
    Id,
    Text,
}

/// <summary>What the values of a text column are if all have hours and minutes.</summary>
internal enum ClockKind
{
    None,
    TimeOfDay,
    Duration,
}

/// <summary>The type and text format of a CSV column.</summary>
internal sealed record ColumnForm(ValueKind Kind)
{
    /// <summary>Whether numbers have a decimal comma; null if undetermined.</summary>
    public bool? DecimalComma { get; init; }

    /// <summary>Whether the day comes before the month; null if undetermined.</summary>
    public bool? DayFirst { get; init; }

    /// <summary>The percent or currency sign of the numbers, or zero.</summary>
    public char Unit { get; init; }

    /// <summary>Whether any date has a time.</summary>
    public bool HasTime { get; init; }

    /// <summary>Whether any time has an offset from UTC.</summary>
    public bool HasOffset { get; init; }

    /// <summary>Whether <see cref="PlainValues"/> reads all values of a text column as times or as durations.</summary>
    public ClockKind Clock { get; init; }

    /// <summary>Whether any time is finer than microseconds.</summary>
    public bool HasNanoseconds { get; init; }

    /// <summary>The decimal type that keeps all numbers, if a double would lose digits of one; otherwise null.</summary>
    public (int Precision, int Scale)? Digits { get; init; }

    /// <summary>Whether all values are in invariant form and missing ones are empty, so that <see cref="ToPlain"/> is not needed.</summary>
    public bool IsPlain { get; init; } = true;

    /// <summary>The reason why the column is ambiguous, or null.</summary>
    public Doubt? Doubt { get; init; }

    /// <summary>Infers the form of each column. An ambiguous column follows the others, if they agree.</summary>
    /// <param name="columns">The survey of each column.</param>
    /// <param name="separator">The field separator.</param>
    /// <param name="decimalComma">The user's option.</param>
    /// <param name="dayFirst">The user's option.</param>
    public static ColumnForm[] Decide(IReadOnlyList<ColumnSurvey> columns, byte separator, bool? decimalComma, bool? dayFirst)
    {
        var numbers = columns.Where(column => column is { NoNumber: null, Numbers: > 0 } && !IsCode(column)).ToList();
        var allowsComma = separator != ',' || decimalComma == true || numbers.Exists(column => column.Seen.HasFlag(Traits.ClearComma));
        var sign = decimalComma ?? Agreed(numbers.Select(SignOf).Where(comma => allowsComma || comma == false));
        var order = dayFirst ?? Agreed(columns.Where(column => column.NoDate is null).Select(OrderOf));
        return [.. columns.Select(column => Of(column) with { Unit = column.Unit })];

        ColumnForm Of(ColumnSurvey column)
        {
            var (ownSign, ownOrder) = (decimalComma ?? SignOf(column), dayFirst ?? OrderOf(column));
            // Conflicting evidence, between columns or within one, leaves the format undetermined.
            var form = new ColumnForm(ValueKind.Text)
            {
                DecimalComma = column is { OnlyPoint: not null, OnlyComma: not null } ? decimalComma : ownSign ?? sign,
                DayFirst = column is { OnlyDayFirst: not null, OnlyMonthFirst: not null } ? dayFirst : ownOrder ?? order,
            };
            var values = column.Numbers + column.Dates + column.Booleans + column.Texts;
            var isPlain = !column.Seen.HasFlag(Traits.NotPlain);
            return column.Fault is { } fault ? form with { Doubt = fault }
                : values == 0 ? form with { Kind = ValueKind.Empty }
                : values == column.Numbers ? form.OfNumbers(column, separator, allowsComma)
                : values == column.Dates ? form.OfDates(column)
                : values == column.Booleans ? form with { Kind = ValueKind.Boolean, IsPlain = isPlain }
                : values == column.Times ? form with { Clock = ClockKind.TimeOfDay }
                : values == column.Durations ? form with { Clock = ClockKind.Duration }
                : column.Numbers * 2 > values && !column.HasCodes ? form.With(DoubtKind.StrayText, column.NoNumber!)
                : column.Dates * 2 > values ? form.With(DoubtKind.StrayText, column.NoDate!)
                : form;
        }
    }

    /// <summary>A field in invariant form: empty if it is missing, and null if it does not fit the column.</summary>
    public string? ToPlain(ReadOnlySpan<byte> field)
    {
        var text = Encoding.UTF8.GetString(field);
        if (Kind is ValueKind.Text or ValueKind.Id or ValueKind.Empty)
            return text;
        if (Kind == ValueKind.Number && MissingValues.IsNotFinite(text))
            return text;
        if (MissingValues.Contains(text))
            return "";
        if (Kind == ValueKind.Boolean)
            return bool.TryParse(text, out var truth) ? (truth ? "true" : "false") : null;
        if (Kind == ValueKind.Date)
        {
            if (DateText.Parse(text, DayFirst) is not { } day)
                return null;
            return HasTime || !day.HasTime ? day.ToString() : null;
        }

        var numbers = new CsvNumbers(DecimalComma ?? false, ';');
        if (!numbers.TryParse(text, out double number, out var unit) || !double.IsFinite(number))
            return null;
        if ((unit != default && unit != Unit) || !new ColumnUnit(Unit).Accepts(unit, number == 0))
            return null;
        if (Kind == ValueKind.Integer)
            return numbers.TryParse(text, out long integer, out _) ? Invariant(integer) : null;
        if (ColumnSurvey.IsPlainNumber(text) && !(DecimalComma == true && text.Contains('.')))
            return text;
        // A decimal keeps all digits, unless the number is very small or large.
        return Math.Abs(number) > 1e-9 && numbers.TryParse(text, out decimal exact, out _) ? Invariant(exact) : Invariant(number);

        static string Invariant(IFormattable value) => value.ToString(null, CultureInfo.InvariantCulture);
    }

    private static bool IsCode(ColumnSurvey column) => column.Seen.HasFlag(Traits.Code);

    private static bool IsAddresses(ColumnSurvey column) => !column.Seen.HasFlag(Traits.NoAddress);

    private static bool? SignOf(ColumnSurvey column) =>
        column.OnlyPoint is null == column.OnlyComma is null || IsAddresses(column) ? null : column.OnlyComma is not null;

    private static bool? OrderOf(ColumnSurvey column) => column switch
    {
        { OnlyDayFirst: not null, OnlyMonthFirst: not null } => null,
        { OnlyMonthFirst: not null } => false,
        _ => column.Seen.HasFlag(Traits.DayFirst) ? true : null,
    };

    private static bool? Agreed(IEnumerable<bool?> answers) => answers.OfType<bool>().Distinct().ToList() is [var only] ? only : null;

    private ColumnForm With(DoubtKind kind, Example example) => this with { Doubt = new Doubt(kind, example.Line, example.Value) };

    private ColumnForm OfNumbers(ColumnSurvey column, byte separator, bool allowsComma)
    {
        if (IsCode(column))
            return this with { Kind = ValueKind.Id };
        if (IsAddresses(column))
            return this;
        if (column.OtherUnit is { } otherUnit)
            return With(DoubtKind.MixedUnits, otherUnit);
        if (column is { OnlyComma: { } pair, OnlyPoint: null } && !allowsComma)
            return With(DoubtKind.CommaInValue, pair);
        if ((DecimalComma == true ? column.OnlyPoint : column.OnlyComma) is { } stray)
            return With(DoubtKind.StrayText, stray);

        var comma = DecimalComma == true;
        var hasFraction = column.Seen.HasFlag(comma ? Traits.FractionByComma : Traits.FractionByPoint);
        var kind = hasFraction ? ValueKind.Number : column.Seen.HasFlag(Traits.BeyondLong) ? ValueKind.Id : ValueKind.Integer;
        var needsRewriting = comma && (column.UnclearPoint ?? column.OnlyComma) is not null;
        var isPlain = !column.Seen.HasFlag(Traits.NotPlain) && !needsRewriting;
        var form = this with { Kind = kind, IsPlain = isPlain || kind == ValueKind.Id };
        if (kind == ValueKind.Number && (column.Seen & (Traits.ManyDigits | Traits.Floating)) == Traits.ManyDigits)
            form = form with { Digits = (column.WholeDigits + column.FractionDigits, column.FractionDigits) };
        if (DecimalComma is not null)
            return form;

        // Spreadsheets that write semicolons write decimal commas, but other programs do not.
        var unclear = column.UnclearComma ?? (separator == ';' ? column.UnclearPoint : null);
        return unclear is null ? form : form.With(DoubtKind.DecimalSign, unclear);
    }

    private ColumnForm OfDates(ColumnSurvey column)
    {
        var stray = DayFirst switch
        {
            true => column.OnlyMonthFirst,
            false => column.OnlyDayFirst,
            null => column.OnlyDayFirst is null ? null : column.OnlyMonthFirst,
        };
        if (stray is not null)
            return With(DoubtKind.StrayText, stray);

        var form = this with
        {
            Kind = ValueKind.Date,
            IsPlain = !column.Seen.HasFlag(Traits.NotPlain),
            HasTime = column.Seen.HasFlag(Traits.Time),
            HasOffset = column.Seen.HasFlag(Traits.Offset),
            HasNanoseconds = column.Seen.HasFlag(Traits.Nanoseconds),
        };
        return DayFirst is null && column.UnclearDate is { } unclear ? form.With(DoubtKind.DateOrder, unclear) : form;
    }
}
