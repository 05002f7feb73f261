using System.Text;

namespace Cluster.Formats;

/// <summary>Tests the type detection for a column. The test data separates values with vertical bars.</summary>
public sealed class ColumnFormTests
{
    [Theory]
    [InlineData(',', "10|-|9|#DIV/0!|\\N|?|null", "Integer", "10||9||||")]
    [InlineData(',', "1.5|NaN|-inf|NA", "Number", "1.5|NaN|-inf|")]
    [InlineData(',', "NA|DE|-", "Text", "NA|DE|-")]
    [InlineData(',', "TRUE|n/a|false", "Boolean", "true||false")]
    [InlineData(',', "12%|7.5 %|0|(3%)", "Number", "0.12|0.075|0|-0.03")]
    [InlineData(',', "$5|-$1,200.50|($3)|$ 4|6", "Number", "5|-1200.50|-3|4|6")]
    [InlineData(';', "1.234,50 €|-5\u00A0€", "Number", "1234.50|-5")]
    [InlineData(',', "1.234|2.500", "Number", "1.234|2.500")]
    [InlineData(';', "1.234|2.5", "Number", "1.234|2.5")]
    [InlineData(';', "1.234|2,5", "Number", "1234|2.5")]
    [InlineData(';', "1.234|1.234.567", "Integer", "1234|1234567")]
    [InlineData(',', "1,2|2,05", "Number", "1.2|2.05")]
    [InlineData(';', "192.168.100.200|192.168.100.201", "Text", "192.168.100.200|192.168.100.201")]
    [InlineData(',', "+4917012345678|+15551234567", "Id", "+4917012345678|+15551234567")]
    [InlineData(',', "007|12", "Id", "007|12")]
    [InlineData(',', "89490200001234567891|1", "Id", "89490200001234567891|1")]
    [InlineData(',', "9223372036854775807|NA", "Integer", "9223372036854775807|")]
    [InlineData(',', "01/02/2024|15/01/2024|-", "Date", "2024-02-01|2024-01-15|")]
    [InlineData(',', "1/2/2024 3:04 PM|1/15/24", "Date", "2024-01-02 15:04:00|2024-01-15")]
    [InlineData(';', "01.02.2024|3.4.2024 08:30", "Date", "2024-02-01|2024-04-03 08:30:00")]
    [InlineData(',', "15 Jan 2024|1-Feb-24|March 3, 2024|2024/04/05", "Date", "2024-01-15|2024-02-01|2024-03-03|2024-04-05")]
    [InlineData(',', "2024-01-15T08:00:00.123456789Z|2024-01-15 08:00+0530", "Date",
        "2024-01-15 08:00:00.123456789+00:00|2024-01-15 08:00:00+05:30")]
    [InlineData(',', "1.2.10|2024.1.2|2024-02-30", "Text", "1.2.10|2024.1.2|2024-02-30")]
    [InlineData(',', "536365|536366|C536379", "Text", "536365|536366|C536379")]
    [InlineData(',', "12|14|12a|3|PC 17", "Text", "12|14|12a|3|PC 17")]
    public void Column_ThatSettlesItsForm_IsRead(char separator, string values, string kind, string plain)
    {
        var form = Decide(separator, null, values)[0];

        Assert.Equal((kind, null), (form.Kind.ToString(), form.Doubt));
        Assert.Equal(plain, Plain(form, values));
    }

    [Theory]
    [InlineData(';', "750|1.234|2.500", "DecimalSign", 2)]
    [InlineData(',', "7|$1,234", "DecimalSign", 2)]
    [InlineData(',', "01/01/2024|01/02/2024", "DateOrder", 2)]
    [InlineData(',', "15/01/24|16/01/24", "DateOrder", 1)]
    [InlineData(',', "1,2|3,4|10,12", "CommaInValue", 1)]
    [InlineData(',', "$5|6|€7", "MixedUnits", 3)]
    [InlineData(',', "12%|12", "MixedUnits", 2)]
    [InlineData(',', "12|12%", "MixedUnits", 2)]
    [InlineData(',', "1|2|oops", "StrayText", 3)]
    [InlineData(';', "1.5|2,5", "StrayText", 2)]
    [InlineData(',', "15/01/2024|01/15/2024", "StrayText", 2)]
    [InlineData(',', "1|2|5 kg", "StrayText", 3)]
    [InlineData(',', "1|#REF!", "BrokenCell", 2)]
    [InlineData(',', "#UNCALCULATED!|#UNCALCULATED!", "BrokenCell", 1)]
    public void Column_WithTwoMeanings_NamesTheValue(char separator, string values, string kind, int line)
    {
        var doubt = Decide(separator, null, values)[0].Doubt!;

        Assert.Equal((kind, line, values.Split('|')[line - 1]), (doubt.Kind.ToString(), (int)doubt.Line, doubt.Value));
    }

    [Theory]
    [InlineData(';', "1.234", "0,5", "1234")]
    [InlineData(';', "1.234", "0.5", "1.234")]
    [InlineData(',', "1.234", "1,2", "1.234")]
    [InlineData(',', "1,2", "1.234,5", "1.2")]
    [InlineData(',', "01/02/2024", "01/15/2024", "2024-01-02")]
    public void Column_BesideOneThatSettlesTheForm_FollowsIt(char separator, string value, string other, string plain) =>
        Assert.Equal(plain, Plain(Decide(separator, null, value, other)[0], value));

    [Theory]
    [InlineData("1,2", true, "1.2")]
    [InlineData("1,234", false, "1234")]
    [InlineData("15/01/24", true, "2024-01-15")]
    [InlineData("01/02/2024", false, "2024-01-02")]
    public void Option_SettlesTheForm(string value, bool option, string plain) =>
        Assert.Equal(plain, Plain(Decide(',', option, value)[0], value));

    [Theory]
    [InlineData("1|2", "2.5")]
    [InlineData("1|2", "$2")]
    [InlineData("$1|$2", "€2")]
    [InlineData("1%|2%", "2")]
    [InlineData("2024-01-15", "2024-01-15 08:00")]
    public void LaterValue_OfAnotherForm_DoesNotFit(string values, string later) => Assert.Null(Plain(Decide(',', null, values)[0], later));

    [Theory]
    [InlineData("a,b\n1,ok\n2,\"big sale\n3,next\n")]
    [InlineData("a,b\n1,ok\n2,\"big sale\n3,\"next\"\n")]
    public void Quote_ThatIsNotClosed_IsRefused(string text)
    {
        var rows = new CsvTokenizer(new MemoryStream(Encoding.UTF8.GetBytes(text)), (byte)',', path: "t.csv");

        Assert.True(rows.Read() && rows.Read());
        Assert.StartsWith("Line 3 of t.csv has a quote that is not closed", Assert.Throws<TableException>(() => rows.Read()).Message);
    }

    [Theory]
    [InlineData("12345678901234567.89|0.01", "(19, 2)")]
    [InlineData("9007199254740993|1.5", "(17, 1)")]
    [InlineData("99999999999999.99|0.125", "(17, 3)")]
    [InlineData("0.1234567890123456789", "(20, 19)")]
    [InlineData("$12,345,678,901,234,567.89", "(19, 2)")]
    [InlineData("0.30000000000000004|1.234567890123456789e+00|1.50000000000000000000", "")]
    [InlineData("0.30000000000000004|1234.5678901234567|1.50000000000000000000", "")]
    public void Numbers_ThatADoubleWouldRound_GetTheirDigits(string values, string digits) =>
        Assert.Equal(digits, $"{Decide(',', null, values)[0].Digits}");

    [Theory]
    [InlineData("1.1|1.10", "Id")]
    [InlineData("1E5|100000", "Id")]
    [InlineData("12|1.5", "Number")]
    public void TextCells_AreNumbers_OnlyIfThatKeepsTheirText(string values, string kind)
    {
        var survey = new ColumnSurvey();
        foreach (var value in values.Split('|'))
            survey.SeeTextCell(Encoding.UTF8.GetBytes(value), 1);

        Assert.Equal(kind, $"{ColumnForm.Decide([survey], (byte)',', false, null)[0].Kind}");
    }

    [Theory]
    [InlineData("10:00 PM|09:00:00 am|23:15", "TimeOfDay")]
    [InlineData("23:10:00|37:15:00", "Duration")]
    [InlineData("23:10:00|45", "None")]
    [InlineData("16:9|4:3", "None")]
    public void Column_OfHoursAndMinutes_IsKnown(string values, string clock) =>
        Assert.Equal(clock, $"{Decide(',', null, values)[0].Clock}");

    [Theory]
    [InlineData("24:00:00", "1.00:00:00")]
    [InlineData("37:15", "1.13:15:00")]
    [InlineData("-0:30:00.5", "-00:30:00.5000000")]
    [InlineData("1.13:15:00", "1.13:15:00")]
    [InlineData("45", "")]
    [InlineData("1:75", "")]
    public void Duration_BeginsWithItsHours(string text, string duration) => Assert.Equal(duration, $"{PlainValues.Duration(text)}");

    [Theory]
    [InlineData("Y", true)]
    [InlineData("n", false)]
    [InlineData("FALSE", false)]
    [InlineData("unknown", null)]
    public void Boolean_HasSeveralSpellings(string text, bool? value) => Assert.Equal(value, PlainValues.Boolean(text));

    private static string? Plain(ColumnForm form, string values) =>
        values.Split('|').Select(value => form.ToPlain(Encoding.UTF8.GetBytes(value))).ToList() is var all && all.Contains(null)
            ? null
            : string.Join('|', all);

    // Also surveys each value alone and merges the surveys: a split file must give the same result as the whole file.
    private static ColumnForm[] Decide(char separator, bool? option, params string[] columns)
    {
        var whole = Array.ConvertAll(columns, _ => new ColumnSurvey());
        var merged = Array.ConvertAll(columns, _ => new ColumnSurvey());
        foreach (var (column, values) in columns.Index())
        {
            foreach (var (row, value) in values.Split('|').Index())
            {
                var part = new ColumnSurvey();
                part.See(Encoding.UTF8.GetBytes(value), row + 1);
                merged[column].Merge(part);
                whole[column].See(Encoding.UTF8.GetBytes(value), row + 1);
            }
        }

        var forms = ColumnForm.Decide(whole, (byte)separator, option, option);
        Assert.Equal(forms.Select(Meaning), ColumnForm.Decide(merged, (byte)separator, option, option).Select(Meaning));
        return forms;

        static object Meaning(ColumnForm form) => (form with { Doubt = null }, form.Doubt?.Kind);
    }
}
