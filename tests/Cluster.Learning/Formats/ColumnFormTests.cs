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
        "2024-01-15 08:00:00.1234567+00:00|2024-01-15 08:00:00+05:30")]
    [InlineData(',', "1.2.10|2024.1.2|2024-02-30", "Text", "1.2.10|2024.1.2|2024-02-30")]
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
    [InlineData("Total,3378.8,102", true)]
    [InlineData(";\"Summe:\";5", true)]
    [InlineData("Grand Total", true)]
    [InlineData("Total Recall,1990", false)]
    [InlineData("7,Total,1990", false)]
    public void TotalsRow_IsKnownByItsLabel(string row, bool isTotals) => Assert.Equal(isTotals, TotalsRow.Is(row));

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
