using Cluster.Learning.Onnx;
using Cluster.Learning.Running;

namespace Cluster.Learning.Serving;

/// <summary>Calendar arithmetic as ONNX operators. Integers are held in doubles, so a missing value stays NaN.</summary>
internal sealed class DateGraph(OnnxGraph graph)
{
    // Years are counted from 1 March here, which makes the leap day their last. This is the distance from 0000-03-01 to 1970-01-01.
    private const int DaysBefore1970 = 719_468;
    private const int DaysBeforeJanuary = 306;
    private const int DaysPerFourYears = 1461;
    private const int DaysPerFiveMonths = 153;

    /// <summary>Computes the same as <see cref="DateFeature.Read"/>.</summary>
    public string Add(string days, DateParts part)
    {
        var day = graph.Add("Floor", [days]);
        if (part == DateParts.Weekday)
            return Remainder(Line(day, 1, 3), 7);
        if (part is DateParts.Hour or DateParts.Minute)
        {
            var minute = graph.Add("Floor", [Line(Minus(days, day), DateFeature.MinutesPerDay, DateFeature.Rounding)]);
            minute = Minus(minute, Quotient(minute, DateFeature.MinutesPerDay));
            return part == DateParts.Hour ? Quotient(minute, 60) : Remainder(minute, 60);
        }

        // In quarters of days, all centuries are equally long, and so are all years of a century.
        var quarters = Line(day, 4, 4 * DaysBefore1970 + 3);
        var inCentury = Line(Quotient(Remainder(quarters, DateFeature.DaysPerEra), 4), 4, 3);
        var inYear = Quotient(Remainder(inCentury, DaysPerFourYears), 4);
        if (part == DateParts.Month)
            return Line(Remainder(Line(Quotient(Line(inYear, 5, 2), DaysPerFiveMonths), 1, 2), 12), 1, 1);
        if (part == DateParts.Day)
            return Line(Quotient(Remainder(Line(inYear, 5, 2), DaysPerFiveMonths), 5), 1, 1);

        var year = Plus(Line(Quotient(quarters, DateFeature.DaysPerEra), 100, 0), Quotient(inCentury, DaysPerFourYears));
        year = Plus(year, Quotient(inYear, DaysBeforeJanuary));
        if (part == DateParts.Year)
            return year;
        var past = Line(year, 1, -1);
        var leapDays = Plus(Minus(Quotient(past, 4), Quotient(past, 100)), Quotient(past, 400));
        return Minus(day, Plus(Line(past, 365, DaysBeforeJanuary - DaysBefore1970 - 1), leapDays));
    }

    private string Plus(string left, string right) => graph.Add("Add", [left, right]);

    private string Minus(string left, string right) => graph.Add("Sub", [left, right]);

    private string Line(string value, double factor, double offset) => Plus(graph.Add("Mul", [value, Constant(factor)]), Constant(offset));

    private string Quotient(string value, int divisor) => graph.Add("Floor", [graph.Add("Div", [value, Constant(divisor)])]);

    private string Remainder(string value, int divisor) => Minus(value, graph.Add("Mul", [Quotient(value, divisor), Constant(divisor)]));

    private string Constant(double value) => graph.AddConstant([value], 1);
}
