using static Cluster.Workbooks;

namespace Cluster.Formats;

/// <summary>Tests the text of workbooks.</summary>
public sealed class WorkbookTests
{
    private const string One = "<c><v>1</v></c>";
    private const string North = "<c t=\"inlineStr\"><is><t> North </t></is></c>";

    [Theory]
    [InlineData("<c><f>A1</f><v>5</v></c>", "5")]
    [InlineData("<c><f>A1</f><v>0</v></c>", "0")]
    [InlineData("<c t=\"str\"><f>A1</f><v></v></c>", "")]
    [InlineData("<c><f>A1</f><v /></c>", "#UNCALCULATED!")]
    [InlineData("<c r=\"B2\"><f>A1</f></c>", "#UNCALCULATED!")]
    [InlineData("<c t=\"e\"><v>#REF!</v></c>", "#REF!")]
    [InlineData("<c t=\"e\"><f>1/0</f><v>#DIV/0!</v></c>", "#DIV/0!")]
    [InlineData("<c s=\"1\"><v>1.5520833333333333</v></c>", "37:15:00")]
    [InlineData(North, "\"North\"")]
    public void Cell_HasTheTextOfItsValue(string cell, string text) =>
        Assert.Equal($"1,1\n1,{text}\n1,1\n", Read(Workbook([$"{One}{One}|{One}{cell}|{One}{One}"])));

    [Theory]
    [InlineData("0", "#UNCALCULATED!")]
    [InlineData("5", "5")]
    public void Formula_ThatTheWriterLeavesToASpreadsheet_HasNoResultOfZero(string result, string text) =>
        Assert.Equal($"1,{text}\n", Read(Workbook([$"{One}<c><f>A1</f><v>{result}</v></c>"], "<calcPr fullCalcOnLoad=\"1\"/>")));

    [Theory]
    [InlineData($"{One}{North}|{One}|{One}", "B1:B2", "1,\"North\"\n1,\"North\"\n1,\n")]
    [InlineData($"{One}{One}|<c/>{One}", "A1:A2", "1,1\n1,1\n")]
    [InlineData($"{One}{One}|{One}", "B1:B2", "1,1\n1,#MERGED!\n")]
    [InlineData($"{North}|{One}{One}", "A1:B1", "\"North\",\n1,1\n")]
    public void MergedCell_BelongsToEachRow_UnlessItMayBeAnAmount(string sheet, string range, string text) =>
        Assert.Equal(text, Read(Workbook([sheet], merged: $"<mergeCells><mergeCell ref=\"{range}\"/></mergeCells>")));

    [Fact]
    public void SeveralSheets_AreRefusedUntilOneIsNamed()
    {
        var fault = Assert.Throws<TableException>(() => Read(Workbook([North, "", One])));

        Assert.Equal(ReadOption.Sheet, fault.Option);
        Assert.Equal("The workbook t.xlsx has several sheets with data. Choose among 's0', 's2'.", fault.Message);
        Assert.Equal("1,#REF!\n", Read(Workbook([North, $"{One}<c t=\"e\"><v>#REF!</v></c>|{One}{One}"]), "S1")[..8]);
        Assert.Equal("1\n", Read(Workbook(["", One])));
    }

    [Fact]
    public void EmptyWorkbook_IsCalledOne()
    {
        Assert.Contains("workbook t.xlsx has no sheet with data", Assert.Throws<TableException>(() => Read(Workbook([""]))).Message);
        Assert.Contains(
            "workbook t.xlsx is empty",
            Assert.Throws<TableException>(() => TextFormat.Plain.Detect([], () => Stream.Null, "t.xlsx", new(null))).Message);
    }

    [Fact]
    public void HugeCell_IsRefusedBeforeItIsLoaded()
    {
        var file = Workbook([$"<c t=\"inlineStr\"><is><t>{new string('a', CsvTokenizer.MaxRowLength + (1 << 20))}</t></is></c>"]);
        var before = GC.GetAllocatedBytesForCurrentThread();

        var fault = Assert.Throws<TableException>(() => Read(file));

        Assert.Contains("a cell or a row of more than 16 MiB", fault.Message);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 4 << 20);
    }

    private static string Read(Stream file, string? sheet = null)
    {
        using var text = new StreamReader(WorkbookText.Open(file, "t.xlsx", sheet));
        return text.ReadToEnd();
    }
}
