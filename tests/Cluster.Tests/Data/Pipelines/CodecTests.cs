using Cluster.Data;
using Cluster.Data.Pipelines;
using CsCheck;

namespace Cluster.Tests.Data;

/// <summary>Tests the binary encoding of rows and keys.</summary>
public sealed class CodecTests
{
    [Fact]
    public void Rows_KeepValuesAsTheyAre()
    {
        AssertKept(Gen.Double);
        AssertKept(Gen.Decimal.Select(value => new { Value = value, Text = value.ToString() }));
        AssertKept(Gen.Select(Gen.String.Null(), Gen.Int.Nullable(), Gen.Guid, (text, number, id) => new Row(text, number, id, null)));
        AssertKept(Gen.Select(Gen.DateTimeOffset, Gen.DateOnly, Gen.TimeSpan, Gen.Char, (moment, day, span, letter) =>
            (moment.Offset, moment, day, span, letter)));
        AssertKept(
            Gen.Select(Gen.String.Array, Gen.Dictionary(Gen.String, Gen.Long), (texts, numbers) => new Lists(texts, numbers)),
            lists => lists.ToString());
        Assert.Equal(
            new Row("outer", 1, Guid.Empty, new Row("inner", null, Guid.Empty, null)),
            Kept(new Row("outer", 1, Guid.Empty, new Row("inner", null, Guid.Empty, null))));
        Assert.Equal(DateTimeKind.Utc, Kept(DateTime.UtcNow).Kind);
        Assert.Equal(DayOfWeek.Friday, Kept<DayOfWeek?>(DayOfWeek.Friday));
        Assert.Equal("1.50", Kept(1.50m).ToString(System.Globalization.CultureInfo.InvariantCulture));
    }

    [Fact]
    public void Keys_SortAsTheirValuesDo()
    {
        AssertSorted(Gen.Int);
        AssertSorted(Gen.Long);
        AssertSorted(Gen.Short);
        AssertSorted(Gen.SByte);
        AssertSorted(Gen.Double);
        AssertSorted(Gen.Float);
        AssertSorted(Gen.Decimal);
        AssertSorted(Gen.Guid);
        AssertSorted(Gen.DateTime);
        AssertSorted(Gen.DateTimeOffset);
        AssertSorted(Gen.Select(Gen.Decimal[-10, 10], Gen.Long, (value, other) => (decimal.Round(value, 1), other)));
        AssertSorted(Gen.Select(Gen.Int[0, 2], Gen.Int.Nullable(), (left, right) => (left, right)));
        AssertSorted(Gen.String[Gen.Char['\0', '\u0300'], 0, 4], StringComparer.Ordinal);
        AssertSorted(
            Gen.Select(Gen.String[Gen.Char['\0', '\u0002'], 0, 3], Gen.Byte, (text, number) => (text, number)),
            Comparer<(string Text, byte Number)>.Create((left, right) =>
                string.CompareOrdinal(left.Text, right.Text) is var order and not 0 ? order : left.Number.CompareTo(right.Number)));
    }

    [Fact]
    public void Keys_OfEqualValues_AreTheSame()
    {
        Assert.Equal(Key(1.0m), Key(1.000m));
        Assert.Equal(Key(0.0), Key(-0.0));
        Assert.Equal(
            Key(new DateTimeOffset(2024, 1, 1, 12, 0, 0, TimeSpan.Zero)),
            Key(new DateTimeOffset(2024, 1, 1, 14, 0, 0, TimeSpan.FromHours(2))));
    }

    [Fact]
    public void Comparer_OfASet_TravelsAlong_OrIsRefused()
    {
        Assert.Contains("A", Kept(new HashSet<string>(StringComparer.OrdinalIgnoreCase) { "a" }));
        Assert.DoesNotContain("A", Kept(new HashSet<string> { "a" }));
        Assert.Throws<CannotTravelException>(
            () => Kept(new HashSet<int>(EqualityComparer<int>.Create((left, right) => left % 10 == right % 10, value => value % 10))));
    }

    [Fact]
    public void Digits_OfNumbers_AddUpExactly()
    {
        Gen.Double.Sample(value => Sum([value]).Equals(value == 0 ? 0.0 : value));
        Assert.Equal(1, Sum([1e100, 1, -1e100]));
        Assert.Equal(1, Sum([0.1, 0.1, 0.1, 0.1, 0.1, 0.1, 0.1, 0.1, 0.1, 0.1]));
        Assert.Equal(double.Epsilon, Sum([double.Epsilon, 5, -5]));
        Assert.Equal(double.PositiveInfinity, Sum([double.MaxValue, double.MaxValue]));
        Assert.Equal(double.NaN, Sum([double.PositiveInfinity, double.NegativeInfinity]));
        Gen.Int.Array.Sample(values => Sum([.. values.Select(value => value / 16.0)]).Equals(values.Sum(value => value / 16.0)));
    }

    private static double Sum(double[] values) => DoubleDigits.Sum([.. values.SelectMany(value => new DoubleDigits(value))]);

    private static void AssertKept<T>(Gen<T> values) => AssertKept(values, value => value);

    private static void AssertKept<T, TSeen>(Gen<T> values, Func<T, TSeen> seen) =>
        values.Sample(value => Equals(seen(Kept(value)), seen(value)));

    private static T Kept<T>(T value)
    {
        var writer = new RowWriter();
        new CodecSet(forKeys: false).Get<T>().Write(writer, value);
        var reader = new RowReader();
        reader.Load(writer.Written);
        var kept = new CodecSet(forKeys: false).Get<T>().Read(reader);
        Assert.True(reader.IsAtEnd);
        return kept;
    }

    private static void AssertSorted<T>(Gen<T> values, IComparer<T>? comparer = null) => Gen.Select(values, values).Sample((left, right) =>
    {
        var order = Math.Sign(Key(left).AsSpan().SequenceCompareTo(Key(right)));
        return order == Math.Sign((comparer ?? Comparer<T>.Default).Compare(left, right));
    });

    private static byte[] Key<T>(T value)
    {
        var writer = new RowWriter();
        var codec = new CodecSet(forKeys: true).Get<T>();
        codec.Write(writer, value);
        var reader = new RowReader();
        reader.Load(writer.Written);
        Assert.True(EqualityComparer<T>.Default.Equals(value, codec.Read(reader)), $"{value} came back as another value.");
        return writer.Written.ToArray();
    }

    private sealed record Row(string? Text, int? Number, Guid Id, Row? Inner);

    private sealed record Lists(string[] Texts, IReadOnlyDictionary<string, long> Numbers)
    {
        public override string ToString() =>
            string.Join('|', [.. Texts, .. Numbers.Select(pair => $"{pair.Key}={pair.Value}").Order(StringComparer.Ordinal)]);
    }
}
