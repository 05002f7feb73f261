using Cluster.Silo.Tables;

namespace Cluster.Tests.Tables;

[Collection(nameof(TableSilos))]
public sealed class TableWriterTests(TableSilos silos) : TableTest
{
    [Fact]
    public async Task Write_UnsortedRowsBeyondTheBuffer_MakesOneFileAPartition()
    {
        var text = new string('x', 1000);

        await silos.WriteAsync(Name, WriteMode.Create, Enumerable.Range(0, 40_000).Select(id => new Note(id, id % 4, text)), "part");

        var table = await silos.ReadAsync(Name);
        Assert.Equal(["0", "1", "2", "3"], table.Files.Select(file => file.PartitionValues["Part"]));
        Assert.All(table.Files, (file, i) => Assert.Equal(new((long)i, 39_996L + i, 0), file.RangeOf(table.Schema.Columns[0])));
        Assert.Equal(40_000, table.Rows);
    }

    [Fact]
    public async Task Write_ValueThatWouldChange_IsRefusedByName()
    {
        var narrow = await silos.CreateAsync(new TableColumn("value", "byte", IsNullable: false));
        var money = await silos.CreateAsync(new TableColumn("value", "decimal(4,2)"));

        await AssertRefusedAsync("cannot hold 128", () => silos.WriteAsync(narrow, WriteMode.Append, [127, 128]));
        await AssertRefusedAsync("cannot hold null", () => silos.WriteAsync<int?>(narrow, WriteMode.Append, [1, null]));
        await AssertRefusedAsync("cannot hold 0.125", () => silos.WriteAsync(money, WriteMode.Append, [0.120m, 0.125m]));
        await AssertRefusedAsync("cannot hold -100", () => silos.WriteAsync(money, WriteMode.Append, [99, -100]));
        await AssertRefusedAsync("surrogate", () => silos.WriteAsync(Name, WriteMode.Create, ["😀\ud800"]));
        await AssertRefusedAsync("empty string", () => silos.WriteAsync(Name, WriteMode.Create, [new Visit(1, "")], "Shop"));
        await AssertRefusedAsync("record is null", () => silos.WriteAsync<Visit?>(Name, WriteMode.Create, [null]));
        await AssertRefusedAsync("too long", () => silos.WriteAsync(Name, WriteMode.Create, [new Visit(1, new('é', 50))], "Shop"));
        await AssertRefusedAsync("10,000 partitions", () =>
            silos.WriteAsync(Name, WriteMode.Create, Enumerable.Range(0, 10_001).Select(id => new Visit(id)), "Id"));
    }

    [Theory]
    [InlineData("TIME", "9:00", "25:00")]
    [InlineData("TIME", "24:00:00", "24:00:01")]
    [InlineData("UUID", "A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11", "A0EEBC99")]
    [InlineData("JSON", "[1]", "[1")]
    public async Task Write_TextThatIsNotOfTheDeclaredType_IsRefused(string type, string fit, string unfit)
    {
        var table = await silos.CreateAsync(new TableColumn("value", "string") { DeclaredType = type });

        await AssertRefusedAsync($"is {type}, and cannot hold '{unfit}'", () => silos.WriteAsync(table, WriteMode.Append, [fit, unfit]));
    }

    [Fact]
    public async Task Write_RecordsThatDoNotFit_IsRefusedByName()
    {
        var table = await silos.CreateAsync(new("value", "long"), new("key", "string", IsNullable: false));

        await AssertRefusedAsync("is BIGINT", () => silos.WriteAsync(table, WriteMode.Append, [1.5]));
        await AssertRefusedAsync("required column 'key'", () => silos.WriteAsync(table, WriteMode.Append, [1]));
        await AssertRefusedAsync("no column for Id", () => silos.WriteAsync(table, WriteMode.Append, [new Visit(1)]));
        await AssertRefusedAsync("not by (key)", () => silos.WriteAsync(table, WriteMode.Append, [1], "Key"));
        await AssertRefusedAsync("no column 'Day'", () => silos.WriteAsync(Name, WriteMode.Create, [new Visit(1)], "Day"));
        await AssertRefusedAsync("TimeOnly", () => silos.WriteAsync(Name, WriteMode.Create, [TimeOnly.MinValue]));
    }

    internal sealed record Note(int Id, int Part, string Text);
}
