using System.Numerics;
using Cluster.Sql;
using Cluster.Sql.Protocol;

namespace Cluster.Tests.Sql;

public sealed class RowMapperTests
{
    private enum Colour
    {
        Red = 1,
        Green = 2,
    }

    private sealed record Item(string Name, long Total, Colour Colour, DateOnly? Since = null)
    {
        public int[] SizesInMm { get; init; } = [];
    }

    [Fact]
    public void Record_TakesColumnsByName()
    {
        var row = Assert.Single(RowMapper<Item>.Map(Table(
            ["TOTAL", "name", "sizes_in_mm", "colour", "other"], [new BigInteger(7), "a", new List<object?> { 1, 2 }, "green", 1.5])));

        Assert.Equal(("a", 7L, Colour.Green, null), (row.Name, row.Total, row.Colour, row.Since));
        Assert.Equal([1, 2], row.SizesInMm);
    }

    [Fact]
    public void Dictionary_TakesAllColumns() =>
        Assert.Equal(
            new Dictionary<string, object?> { ["a"] = 1, ["b"] = null },
            Assert.Single(RowMapper<Dictionary<string, object?>>.Map(Table(["a", "b"], [1, null]))));

    [Fact]
    public void Mismatch_NamesColumnAndRemedy()
    {
        Fails<Item>(["name"], ["a"], "Item needs a column Total");
        Fails<(int, int)>(["a"], [1], "the tuple has 2 elements");
        Fails<int>(["a"], [null], "Column a, row 1: the value is NULL");
        Fails<int>(["a"], [1.5], "1.5 is not an integer");
        Fails<int>(["a"], ["1"], "does not fit Int32");
        Fails<byte>(["a"], [300], "Column a, row 1");
        Fails<Dictionary<string, object?>>(["a", "a"], [1, 2], "several columns named a");
    }

    [Fact]
    public void Values_OfEachKind_ArriveAsTheyWere()
    {
        object?[] values =
        [
            null, true, false, (sbyte)-1, (byte)1, (short)-2, (ushort)2, -3, 3u, -4L, 4UL, BigInteger.Pow(10, 30), 1.5f, 2.5, 3.25m,
            "text \U0001F600",
            new byte[] { 1, 2 }, new DateTime(2020, 1, 2, 3, 4, 5), new DateTimeOffset(2020, 1, 2, 3, 4, 5, TimeSpan.FromHours(2)),
            new DateOnly(2020, 1, 2),
            new TimeOnly(3, 4), TimeSpan.FromDays(2), Guid.NewGuid(), new List<object?> { 1, null },
            new Dictionary<string, object?> { ["a"] = 1 },
        ];

        Assert.Equal(values, Assert.Single(Table([.. values.Select((_, i) => $"c{i}")], values).Rows));
    }

    private static void Fails<T>(string[] columns, object?[] row, string expected) =>
        Assert.Contains(
            expected, Assert.Throws<SqlFailedException>(() => RowMapper<T>.Map(Table(columns, row))).Message, StringComparison.Ordinal);

    private static SqlTable Table(string[] columns, object?[] row)
    {
        var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream);
        writer.Write(columns.Length);
        foreach (var column in columns)
        {
            writer.Write(column);
            writer.Write("Integer");
        }

        writer.Write(1);
        writer.Write(false);
        foreach (var value in row)
            SqlValues.Write(writer, value);

        return SqlTable.Read(stream.ToArray());
    }
}
