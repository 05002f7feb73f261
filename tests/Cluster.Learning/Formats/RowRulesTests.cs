using System.Text;

namespace Cluster.Formats;

/// <summary>Tests which rows of a text are data. Expected rows have spaces between them, and bars between their fields.</summary>
public sealed class RowRulesTests
{
    [Theory]
    [InlineData("item,n\na,10\nb,20\nTotal,30\n", "4")]
    [InlineData("item,n\na,10\nb,20\nSubtotal,30\nc,5\nGrand Total,35\n", "4 6")]
    [InlineData("item,n\na,1\nA Total,1\nb,2\nB Total,2\nTotal A-B,3\nc,4\nC Total,4\nTotal C,4\nTotal:,7\n", "3 5 6 8 9 10")]
    [InlineData("region,item,n\nNorth,a,1\nNorth,b,2\nNorth,Total,3\n", "4")]
    [InlineData("item;n\na;1.000,5\nb;2.000\nSumme;3.000,50 €\n", "4")]
    [InlineData("item,n\na,0.33\nb,0.33\nc,0.33\nTotal,1.00\n", "5")]
    [InlineData("item,n,price\na,1,4\nb,2,7\nTotal,3,6\n", "4")]
    [InlineData("项目,n\na,1\nb,2\n合计,3\n", "4")]
    [InlineData("item,n\na,1\nTotal,1\nitem,n\nb,2\nTotal,2\n", "3 6")]
    [InlineData("firm,n\nShell,10\nBP,20\nTotal,31\n", "")]
    [InlineData("firm,n,sales\nShell,1,500\nBP,1,700\nTotal,2,300\n", "")]
    [InlineData("firm,n,sales\nShell,0,500\nBP,0,700\nTotal,0,600\n", "")]
    [InlineData("firm,n\nTotal,0\nBP,20\n", "")]
    [InlineData("firm,city\nBP,London\nTotal,Paris\n", "")]
    [InlineData("item,n\na,10\nb,20\nTotally,30\n", "")]
    public void LabeledRow_IsTotals_OnlyIfItRepeatsTheSums(string text, string lines)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        var (dialect, start) = CsvDetection.Detect(bytes, new CsvSettings(), "t.csv");
        var all = Enumerable.Range(1, text.Count('\n')).ToList();

        using var whole = Finder();
        Assert.Equal(lines, string.Join(' ', all.Where(line => whole.IsTotals(line))));
        Assert.Equal(lines, string.Join(' ', all.Where(IsTotalsInItsOwnSplit)));

        TotalsFinder Finder() => new(() => new MemoryStream(bytes[(int)start.Offset..]), dialect, start.Line, "t.csv");

        bool IsTotalsInItsOwnSplit(int line)
        {
            using var finder = Finder();
            return finder.IsTotals(line);
        }
    }

    [Theory]
    [InlineData("first,last\nA,B\nfirst,last\n\uFEFFfirst,last\nfirst,C\n", "first|last A|B first|C")]
    [InlineData("name\nname\nA\n", "name name A")]
    [InlineData("a,b\n1,2\n,\n\"\",\n3,4\n", "a|b 1|2 | 3|4")]
    [InlineData("item,bin,\nbolt,left,x\nnut,top,y\n", "item|bin| bolt|left|x nut|top|y")]
    [InlineData("Staff\nname,city,job,\nA,B,C,x\nD,E,F,y\n", "name|city|job| A|B|C|x D|E|F|y")]
    [InlineData("Staff of 2024,\nname,city\nAda,Oslo\n", "name|city Ada|Oslo")]
    [InlineData("city,2020,2025\nOslo,5,6\n", "city|2020|2025 Oslo|5|6")]
    [InlineData("0,1\n1,2\n5,3\n", "1|2 0|1 1|2 5|3")]
    [InlineData("1,2,3\n7,1,9\n4,4,4\n", "1|2|3 1|2|3 7|1|9 4|4|4")]
    [InlineData("0,1,2\n3,4,5\n6,7,8\n", "1|2|3 0|1|2 3|4|5 6|7|8")]
    [InlineData("n\ttext\n1\t\"Great\" he said\n2\ta 24\" screen\n", "n|text 1|\"Great\" he said 2|a 24\" screen")]
    [InlineData("n,address\n1,\"Main St\nApt 2,Oslo\"\n", "n|address 1|Main St\nApt 2,Oslo")]
    [InlineData("name,address\nA,\"Main St\nOslo, Norway\"\n", "name|address A|Main St\nOslo, Norway")]
    [InlineData("text,n\n\"one,two\nthree\",1\n", "text|n one,two\nthree|1")]
    public void OrdinaryFile_IsRead(string text, string rows) => Assert.Equal(rows, Read(text, new CsvSettings()));

    [Theory]
    [InlineData(",0,1\n0,5.5,7\n1,6.5,8\n", "|0|1 0|5.5|7 1|6.5|8")]
    [InlineData("0,1,2\n5,3,9\n0,1,2\n", "0|1|2 5|3|9 0|1|2")]
    [InlineData("0,1\n0.5,7.5\n1.5,8.5\n2.5,9\n", "0|1 0.5|7.5 1.5|8.5 2.5|9")]
    [InlineData("city,2024\nOslo,5.5\nRome,7\n", "city|2024 Oslo|5.5 Rome|7")]
    [InlineData("2019,2024\n5,6\n7,8\n", "2019|2024 5|6 7|8")]
    [InlineData("name,\nAda,Oslo\nBo,Rome\n", "name| Ada|Oslo Bo|Rome")]
    public void UnclearHeader_IsRefusedUntilTheUserSays(string text, string rows)
    {
        var fault = Assert.Throws<TableException>(() => Read(text, new CsvSettings()));

        Assert.Matches("^Line 1 of t.csv may be .* Use Header.$", fault.Explain(option => $"{option}"));
        Assert.Equal(rows, Read(text, new CsvSettings(HasHeader: true)));
        Assert.EndsWith($" {rows}", Read(text, new CsvSettings(HasHeader: false)));
    }

    [Theory]
    [InlineData("n\ttext\n1\t\"a\n2\tb\n3\t5\"\n", "n|text 1|\"a 2|b 3|5\"", "n|text 1|a\n2\tb\n3\t5")]
    [InlineData("text,n\r\n\"a,1\r\n5\",2", "text|n \"a|1 5\"|2", "text|n a,1\r\n5|2")]
    public void Quote_ThatSwallowsRows_IsRefusedUntilTheUserSays(string text, string without, string with)
    {
        var fault = Assert.Throws<TableException>(() => Read(text, new CsvSettings()));

        Assert.Matches("^Line 2 of t.csv opens a quote .* Use Quoting.$", fault.Explain(option => $"{option}"));
        Assert.Equal(without, Read(text, new CsvSettings { Quoting = false }));
        Assert.Equal(with, Read(text, new CsvSettings { Quoting = true }));
    }

    [Theory]
    [InlineData('a', "longer than 16 MiB")]
    [InlineData(',', "more than a million fields")]
    public void EndlessLine_IsRefusedEarly(char letter, string message)
    {
        var text = new EndlessText(letter);

        var fault = Assert.Throws<TableException>(() => new CsvTokenizer(text, (byte)',').Read());

        Assert.Contains(message, fault.Message);
        Assert.InRange(text.Bytes, 0, 2 * CsvTokenizer.MaxRowLength);
    }

    private static string Read(string text, CsvSettings settings)
    {
        var bytes = Encoding.UTF8.GetBytes(text);
        var (dialect, start) = CsvDetection.Detect(bytes, settings, "t.csv");
        var reader = dialect.Rows(new MemoryStream(bytes[(int)start.Offset..]), start.Line, "t.csv");
        List<string> rows = [string.Join('|', dialect.Names)];
        while (reader.Read())
            rows.Add(string.Join('|', Enumerable.Range(0, reader.Count).Select(reader.Text)));
        return string.Join(' ', rows);
    }

    private sealed class EndlessText(char letter) : ReadStream
    {
        public long Bytes { get; private set; }

        public override int Read(Span<byte> buffer)
        {
            buffer.Fill((byte)letter);
            Bytes += buffer.Length;
            return buffer.Length;
        }
    }
}
