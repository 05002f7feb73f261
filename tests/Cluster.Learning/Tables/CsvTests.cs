using System.Text;
using Cluster.Formats;

namespace Cluster.Learning.Training;

public sealed class CsvTests
{
    private const string Plain = "height,weight,kind\n1.5,20,cat\n2.25,30,dog\n3,41.5,cat\n";

    [LongTheory]
    [InlineData(Plain)]
    [InlineData("height;weight;kind\r\n1,5;20;cat\r\n2,25;30;dog\r\n3;41,5;cat\r\n")]
    [InlineData("height\tweight\tkind\n1.5\t20\tcat\n2.25\t30\tdog\n3\t41.5\tcat")]
    [InlineData("height|weight|kind\r1.5|20|cat\r2.25|30|dog\r3|41.5|cat\r")]
    [InlineData("Animals of 2026\n\nheight,weight,kind\n1.5,20,cat\n2.25,30,dog\n3,41.5,cat\n,,\n")]
    [InlineData("Animals of 2026,,\nheight,weight,kind,\n1.5,20,cat,\n2.25,30,dog,\n3,41.5,cat,\n")]
    [InlineData("sep=;\r\nheight;weight;kind\r\n1,5;20;cat\r\n2,25;30;dog\r\n3;41,5;cat\r\n")]
    [InlineData("\"height\", \"weight\" ,\"kind\"\n \"1.5\",\"20\", cat \n\"2.25\",30,\"dog\"\n\"3\",\"41.5\",\"cat\"\n")]
    [InlineData("height,weight,kind\n1.5,20,cat\nheight,weight,kind\n2.25,30,dog\nSubtotal,50,\n3,41.5,cat\nTotal,91.5,\n")]
    public void Table_AsPeopleSaveIt_HasTheSameValues(string text)
    {
        var table = Read(text);
        Assert.Equal(["height", "weight", "kind"], table.Columns.Select(column => column.Name).Take(3));
        Assert.Equal([1.5, 2.25, 3], table.Values[0]);
        Assert.Equal([20, 30, 41.5], table.Values[1]);
        Assert.Equal([0, 1, 0], table.Values[2]);
        Assert.Equal(["cat", "dog"], table.Columns[2].Categories);
    }

    [LongFact]
    public void Fields_WithLineBreaksQuotesAndSeparators_AreKept()
    {
        var table = Read("name,n\n\"a\nb\",1\n\"say \"\"hi\"\"\",2\n\"x, y\",3\n5\" pipe,4\n\"open\" end,5\n");
        Assert.Equal(["\"open\" end", "5\" pipe", "a\nb", "say \"hi\"", "x, y"], table.Columns[0].Categories);
        Assert.Equal([1, 2, 3, 4, 5], table.Values[1]);
    }

    [LongFact]
    public void Cut_AnySize_GivesTheSameRows()
    {
        var random = new MersenneTwister(3);
        var text = new StringBuilder("name,n\n");
        for (var row = 0; row < 500; row++)
        {
            text.Append('"').Append('x', (int)random.NextBelow(90)).Append(random.NextBelow(2) == 0 ? "\n" : "\"\"").Append(row % 7)
                .Append("\",").Append(row).Append('\n');
        }
        var whole = Read(text.ToString());
        Assert.Equal(Enumerable.Range(0, 500).Select(row => (double)row), whole.Values[1]);
        foreach (var bytes in new[] { 1, 100, 5000 })
        {
            var parts = Read(text.ToString(), bytes: bytes);
            Assert.Equal(whole.Values[0], parts.Values[0]);
            Assert.Equal(whole.Values[1], parts.Values[1]);
        }
    }

    [LongFact]
    public void MissingValues_AreNoNumbers()
    {
        var table = Read("a,b,c\n1,NA,x\n,2,?\nNaN,3,y\nunknown,4,y\n", new CsvSettings(Missing: ["unknown"]));
        Assert.Equal([1, double.NaN, double.NaN, double.NaN], table.Values[0]);
        Assert.Equal([double.NaN, 2, 3, 4], table.Values[1]);
        Assert.Equal([0, double.NaN, 1, 1], table.Values[2]);
        Assert.Equal([3, 1, 1], table.Columns.Select(column => column.Missing));
    }

    [LongTheory]
    [InlineData("1,2\n3,4\n5,6\n", "1,2", 3)]
    [InlineData("5.1,a\n4.9,b\n4.7,b\n", "1,2", 3)]
    [InlineData("x,y\na,b\nc,d\n", "x,y", 2)]
    [InlineData("city,2023,2024\nOslo,5,6\nRome,7,8\n", "city,2023,2024", 2)]
    [InlineData("2024-01-01,login\n2024-01-02,logout\n", "1,2", 2)]
    [InlineData("country,1/22/20,1/23/20\nPeru,1,2\n", "country,1/22/20,1/23/20", 1)]
    [InlineData("1,,\n2,3,4\n5,6,7\n", "1,2,3", 3)]
    public void Header_IsFound(string text, string names, int rows)
    {
        var table = Read(text);
        Assert.Equal(names.Split(','), table.Columns.Select(column => column.Name));
        Assert.Equal(rows, table.Values[0].Length);
    }

    [LongFact]
    public void Columns_ThatHoldNoValues_AreDetected()
    {
        var names = string.Concat(Enumerable.Range(0, 1200).Select(row => $"{row},n{row},,{row % 3}\n"));
        var table = Read(",name,note,n\n" + names);
        Assert.Equal(
            [SourceColumnKind.RowNames, SourceColumnKind.Text, SourceColumnKind.Empty, SourceColumnKind.Number],
            table.Columns.Select(column => column.Kind));
    }

    [LongTheory]
    [InlineData("a;b\n1,234;5\n2,345;6\n", "'1,234' in line 2")]
    [InlineData("a,b\n1,2\n1,2,3\n", "Line 3 of table.csv has 3 fields; the table has 2 columns")]
    [InlineData("a,b,c\n1,2,3\n4,5,6\nSource: the zoo\n", "Line 4 of table.csv has 1 field")]
    [InlineData("id,name,amount\n1,tea,1,234\n2,jam,2,345\n", "Line 2 of table.csv has 4 fields; the table has 3 columns")]
    [InlineData("a,b\n1,01/02/2024\n", "'01/02/2024' in line 2 of table.csv, and no other date tells")]
    [InlineData("a,b,c\n1,2,3\n4,5,6\n7,8", "Line 4 of table.csv has 2 fields")]
    [InlineData("id,note,n\n1,said \"a, b\" ok,2\n", "Line 2 of table.csv has 4 fields")]
    [InlineData("a,b\n1,$5\n2,€5\n", "'€5' in line 3 of table.csv, whose unit differs")]
    [InlineData("a,b\n1,\"1,5\"\n2,\"2,5\"\n", "--decimal")]
    [InlineData("a,b\nx,9\ny,100\nz,20\nw,pending\n", "'pending' in line 5")]
    [InlineData("a,b\n1,2\n2,3\n3,#REF!\n", "'#REF!' in line 4")]
    [InlineData("", "table.csv is empty")]
    public void Fault_OfTheFile_IsNamedWithItsLine(string text, string message) =>
        Assert.Contains(message, Assert.Throws<TableException>(() => Read(text)).Message);

    [LongTheory]
    [InlineData(1)]
    [InlineData(12)]
    [InlineData(1000)]
    public void Totals_AreLeftOut_WhereverThePartsEnd(long bytes) =>
        Assert.Equal([1, 2, 4, 5], Read("a,b\nx,1\ny,2\nSubtotal,3\nz,4\nTotal,5\nGrand Total,12\n", bytes: bytes).Values[1]);

    [LongTheory]
    [InlineData("  57.80   21.50  115.60\n   1.00    2.50    3.00\n", 3)]
    [InlineData("x y\n1.5 2\n2.5 3\n", 2)]
    [InlineData("phone number\n555 1234\n555 4321\n", 1)]
    [InlineData("1 234.5\n2 345.5\n", 1)]
    public void Numbers_ThatAreAlignedWithSpaces_AreColumns(string text, int columns) =>
        Assert.Equal(columns, Read(text, new CsvSettings { ReadsAlignedNumbers = true }).Columns.Length);

    [LongTheory]
    [InlineData("r,n\nNA,1\nDE,2\n,3\n", 1.0)]
    [InlineData("r,n\nNA,1\nDE,2\n?,3\n", double.NaN)]
    public void NA_BesideEmptyCells_IsACategory(string text, double code) => Assert.Equal([code, 0, double.NaN], Read(text).Values[0]);

    [LongTheory]
    [InlineData("Staff,\nname,age\nAda,31\n")]
    [InlineData("Staff,\n,\nname,city\nAda,Oslo\n")]
    [InlineData("Staff\nname,city\nAda,Oslo\n")]
    [InlineData("Staff,,\nname,city,job\nAda,Oslo,cook\n")]
    public void Title_ThatIsClearlyOne_IsSkipped(string text) => Assert.Equal("name", Read(text).Columns[0].Name);

    [LongFact]
    public void Categories_ThatAreNearlyAllDifferent_GetAWarning()
    {
        var text = "weight,kind\n" + string.Concat(Enumerable.Range(0, 30).Select(row => $"{row} kg,k{row % 3}\n"));
        Assert.Equal([true, false], Read(text).Columns.Select(column => column.Warning is not null));
    }

    [LongTheory]
    [InlineData("12%", 0.12)]
    [InlineData(" -$5 ", -5.0)]
    [InlineData("1970-01-02T12:00:00+06:00", 1.25)]
    [InlineData("15/01/1970", 14.0)]
    [InlineData("n/a", double.NaN)]
    [InlineData("01/02/2025", null)]
    [InlineData("1,234", null)]
    public void SingleValue_IsReadUnlessItHasTwoMeanings(string text, double? expected) =>
        Assert.Equal(expected, FeatureText.TryNumber(text, out var number) ? number : null);

    [LongTheory]
    [InlineData("true", 0)]
    [InlineData("1067.0", 1)]
    [InlineData("07", 3)]
    [InlineData("7", -1)]
    [InlineData("1.10", -1)]
    [InlineData("9007199254740992", -1)]
    public void Category_IsFoundByWhatItMeans(string text, int index) =>
        Assert.Equal(index, new CategoryMatch(["True", "01067", "007", "07", "9007199254740993", "1.1"]).IndexOf(text));

    [LongFact]
    public void Text_AmongManyNumbers_IsNamed()
    {
        var text = "a,b\n" + string.Concat(Enumerable.Range(0, 100).Select(row => row == 50 ? "oops,1\n" : $"{row},1\n"));
        Assert.Contains("'a' holds numbers, but 'oops' in line 52 of table.csv", Assert.Throws<TableException>(() => Read(text)).Message);
        Assert.Equal(double.NaN, Read(text, new CsvSettings(Missing: ["oops"])).Values[0][50]);
        Assert.Equal(SourceColumnKind.Category, Read(text, new CsvSettings(Categories: ["a"])).Columns[0].Kind);
        Assert.Contains(
            "but 'unknown' in line 4",
            Assert.Throws<TableException>(() => Read("a,b\n1.5,1\n2.5,1\nunknown,1\n3,1\n3.5,1\n4,1\n")).Message);
        Assert.Equal(SourceColumnKind.Category, Read("floor,b\n1,1\n1,1\n2,1\n2B,1\n3,1\n").Columns[0].Kind);
    }

    [LongTheory]
    [InlineData("1.5", false, 1.5)]
    [InlineData("-1e-3", false, -0.001)]
    [InlineData("1,234,567.5", false, 1234567.5)]
    [InlineData("1.234.567,5", true, 1234567.5)]
    [InlineData("1 234,5", true, 1234.5)]
    [InlineData("1\u202F234,5", true, 1234.5)]
    [InlineData("+0,25", true, 0.25)]
    [InlineData("-0.1", false, -0.1)]
    [InlineData("123456789.123456789", false, 123456789.123456789)]
    [InlineData("9007199254740993", false, 9007199254740992.0)]
    [InlineData("0.00000000000000000000000012345", false, 1.2345e-25)]
    [InlineData("(1.234,5)", true, -1234.5)]
    [InlineData("\u22125", false, -5.0)]
    [InlineData("5.5-", false, -5.5)]
    [InlineData("5-", false, -5.0)]
    [InlineData(".", false, null)]
    [InlineData("12,34", false, null)]
    [InlineData("1.2.3", false, null)]
    [InlineData("1.5", true, null)]
    [InlineData("Infinity", false, null)]
    [InlineData("12 Main Street", false, null)]
    [InlineData("2026-12-23", false, null)]
    public void Number_IsRead(string text, bool decimalComma, double? expected) =>
        Assert.Equal(expected, NumberText.TryParse(Encoding.UTF8.GetBytes(text), decimalComma, out var number) ? number : null);

    private static (SourceColumn[] Columns, double[][] Values) Read(
        string text, CsvSettings? settings = null, long bytes = long.MaxValue)
    {
        settings ??= new CsvSettings();
        var file = Encoding.UTF8.GetBytes(text);
        var (dialect, start) = CsvDetection.Detect(file, settings, "table.csv");
        var parts = CsvPart.Cut(Rows(start.Offset), "table.csv", dialect, start, long.MaxValue, bytes, [], default).Parts;
        var totals = CsvPart.RemoveTotals(parts, dialect.Rows(Rows(start.Offset), start.Line, "table.csv"), default);
        dialect = dialect with { TotalsLines = totals };

        // Merge in reverse, because silos can respond in any order.
        var profile = (TableProfile)parts.Select((part, number) => (Partial)TableProfile.Of(number, 0, Block(part).Profile()))
            .Reverse().Aggregate((one, other) => one.Merge(other));
        var columns = SourceColumns.Decide(dialect.Names, profile, [new("table.csv", dialect.Separator, settings.DecimalComma)], settings);
        if (Array.Find(columns, column => column.Refusal is not null) is { } unclear)
            throw new TableException(unclear.Refusal!);
        var loaded = parts.ConvertAll(part => Block(part).Load(columns));
        return (columns, [.. columns.Select((_, column) => loaded.SelectMany(values => values[column]).ToArray())]);

        MemoryStream Rows(long offset) => new(file[(int)offset..]);

        CsvBlock Block(CsvPart part) => new(Rows(part.Offset), "table.csv", dialect, settings, 0, part.Line, part.Rows);
    }
}
