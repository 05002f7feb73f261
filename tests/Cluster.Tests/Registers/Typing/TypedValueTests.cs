using System.Globalization;
using Cluster.Registers;
using Cluster.Registers.Typing;
using Cluster.Shapes;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;

namespace Cluster.Tests.Registers.Typing;

/// <summary>
/// A stored value is read correctly or rejected. The plain Orleans serializer stands in for programs that predate shapes.
/// </summary>
public sealed class TypedValueTests
{
    private static readonly Serializer Serializer = new ServiceCollection().AddSerializer().BuildServiceProvider()
        .GetRequiredService<Serializer>();

    private static readonly Order Order =
        new() { Customer = "Ada", Cents = 1250, To = new Address("Mill Lane", 7), Amounts = [1, 2_000_000] };

    public static TheoryData<object, object> Converted() => new()
    {
        { 100, 100L },
        { 100, 100u },
        { 100, 100.0 },
        { 100, 100m },
        { 5_000_000, 5_000_000f },
        { 3_000_000_000L, 3_000_000_000u },
        { 12.5, 12.5f },
        { 0.1, 0.1m },
        { 7.0, 7 },
        { (byte)200, (short)200 },
        { Size.Large, 1 },
        { 1, Size.Large },
    };

    public static TheoryData<object, Type> Refused() => new()
    {
        { -1, typeof(uint) },
        { 3_000_000_000L, typeof(int) },
        { long.MaxValue, typeof(double) },
        { 0.5, typeof(int) },
        { 0.1, typeof(float) },
        { true, typeof(int) },
        { 1, typeof(bool) },
        { 'a', typeof(int) },
        { 100, typeof(string) },
        { "100", typeof(int) },
        { new DateTime(2026, 1, 2, 0, 0, 0, DateTimeKind.Utc), typeof(TimeSpan) },
        { 5L, typeof(DateTime) },
        { TimeSpan.FromSeconds(1), typeof(double) },
        { 5, typeof(Order) },
    };

    [Theory]
    [MemberData(nameof(Converted))]
    public void Read_AsANumberThatIsTheSame_ConvertsIt(object written, object expected) =>
        Assert.Equal(expected, Read(Write(written), expected.GetType()));

    [Theory]
    [MemberData(nameof(Refused))]
    public void Read_AsWhatItIsNot_IsRefused(object written, Type wanted)
    {
        var refusal = Assert.Throws<RegisterTypeException>(() => Read(Write(written), wanted));

        Assert.Contains($"written as {written.GetType().Name}", refusal.Message, StringComparison.Ordinal);
        Assert.Contains(wanted.Name, refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Read_OfNull_GivesNullWhereTheTypeHasIt()
    {
        Assert.Null(TypedValue.Read<int?>(Serializer, TypedValue.Write<int?>(Serializer, null)));
        Assert.Null(TypedValue.Read<long?>(Serializer, TypedValue.Write<int?>(Serializer, null)));
        Assert.Null(TypedValue.Read<Order?>(Serializer, TypedValue.Write<Order?>(Serializer, null)));
        Assert.Throws<RegisterTypeException>(() => TypedValue.Read<int>(Serializer, TypedValue.Write<int?>(Serializer, null)));
        Assert.Throws<RegisterTypeException>(() => TypedValue.Read<int>(Serializer, Serializer.SerializeToArray<int?>(null)));
        Assert.Equal(5, TypedValue.Read<int>(Serializer, TypedValue.Write<int?>(Serializer, 5)));
        Assert.Equal(5, TypedValue.Read<int?>(Serializer, TypedValue.Write(Serializer, 5)));
    }

    [Fact]
    public void Read_OfAClassThatHasGrown_TakesWhatBothKnow()
    {
        var read = TypedValue.Read<Purchase>(Serializer, TypedValue.Write(Serializer, Order));

        Assert.Equal(("Ada", 1250L, "none"), (read.Buyer, read.Cents, read.Note));
        Assert.Equal([1, 2_000_000], read.Amounts);
        Assert.Equal(1250, TypedValue.Read<Order>(Serializer, TypedValue.Write(Serializer, read)).Cents);
        Assert.Equal(1250, TypedValue.Read<OrderWithShort>(Serializer, TypedValue.Write(Serializer, Order)).Cents);
    }

    [Fact]
    public void Read_OfAClassWhoseMemberHasAnotherType_IsRefusedAndNamesTheMember()
    {
        var stored = TypedValue.Write(Serializer, Order);

        AssertRefused<OrderWithFraction>(stored, "Cents was Int32 and is Double here");
        AssertRefused<OrderWithUnsigned>(stored, "Cents was Int32 and is UInt32 here");
        AssertRefused<OrderToElsewhere>(stored, "To.Number was Int32 and is Boolean here");
        AssertRefused<OrderOfFractions>(stored, "Amounts<0> was Int32 and is Double here");
        AssertRefused<List<OrderWithFraction>>(TypedValue.Write<Order[]>(Serializer, [Order]), "<0>.Cents was Int32 and is Double here");
        AssertRefused<BranchWithFraction>(
            TypedValue.Write(Serializer, new Branch { Branches = [new Branch()] }), "was Int32 and is Double here");
        Assert.Throws<RegisterTypeException>(
            () => TypedValue.Read<OrderWithShort>(Serializer, TypedValue.Write(Serializer, new Order { Cents = 2_000_000 })));
    }

    [Fact]
    public void Read_OfAMemberThatIsWrittenWithItsTypesName_ComparesThatTypeToo()
    {
        var stored = TypedValue.Write(Serializer, new Drawing(new List<int> { 1, 2 }, new Circle { Radius = 3 }));
        var read = TypedValue.Read<Drawing>(Serializer, stored);

        Assert.Equal([1, 2], read.Lines);
        Assert.Equal(3, Assert.IsType<Circle>(read.Figure).Radius);

        // Patch the shape as if the radius, which is described last, had been stored as a double.
        stored[stored.AsSpan(..^12).LastIndexOf((byte)ValueKind.Int32)] = (byte)ValueKind.Double;
        AssertRefused<Drawing>(stored, "Radius was Double and is Int32 here");
    }

    [Fact]
    public void Read_ByAProgramThatKnowsNoShapes_GivesTheValue()
    {
        Assert.Equal(100, Serializer.Deserialize<int>(TypedValue.Write(Serializer, 100)));
        Assert.Equal("text", Serializer.Deserialize<string>(TypedValue.Write(Serializer, "text")));
        Assert.Null(Serializer.Deserialize<int?>(TypedValue.Write<int?>(Serializer, null)));
        Assert.Equal((1250, 7), (
            Serializer.Deserialize<Order>(TypedValue.Write(Serializer, Order))!.Cents,
            Serializer.Deserialize<Order>(TypedValue.Write(Serializer, Order))!.To!.Number));
    }

    [Fact]
    public void Read_OfAValueWithoutAShape_IsWhatItAlwaysWas()
    {
        Assert.Equal(100, TypedValue.Read<int>(Serializer, Serializer.SerializeToArray(100)));
        Assert.Equal("text", TypedValue.Read<string>(Serializer, Serializer.SerializeToArray("text")));
        Assert.Equal(1250, TypedValue.Read<Order>(Serializer, Serializer.SerializeToArray(Order)).Cents);
        Assert.Equal(0.5, TypedValue.Read<double>(Serializer, Serializer.SerializeToArray(0.5)));
        Assert.Throws<RegisterTypeException>(() => TypedValue.Read<double>(Serializer, Serializer.SerializeToArray(100)));
    }

    [Fact]
    public void Read_OfBytesThatEndLikeAStoredValue_TakesThemAsTheyAre()
    {
        var inner = TypedValue.Write(Serializer, 100);

        Assert.Equal(inner, TypedValue.Read<byte[]>(Serializer, Serializer.SerializeToArray(inner)));
        Assert.Equal(inner, TypedValue.Read<byte[]>(Serializer, TypedValue.Write(Serializer, inner)));
    }

    [Fact]
    public void Read_AsObject_GivesTheSimpleValue() =>
        Assert.Equal(100, TypedValue.Read<object>(Serializer, TypedValue.Write(Serializer, 100)));

    [Fact]
    public void Describe_ShowsSimpleValuesAsText_AndOthersByTypeAndSize()
    {
        Assert.Equal(["42", "-0.5", "true", "héllo", "2026-01-02T03:04:05.0000000Z", "00:00:01", "1"], new object[]
        {
            42L, -0.5m, true, "héllo", new DateTime(2026, 1, 2, 3, 4, 5, DateTimeKind.Utc), TimeSpan.FromSeconds(1), Size.Large,
        }.Select(value => TypedValue.Describe(Serializer, Write(value)).ToString()));
        var order = TypedValue.Describe(Serializer, TypedValue.Write(Serializer, Order));

        Assert.Equal(
            ("Order", null, false, Serializer.SerializeToArray(Order).Length), (order.Type, order.Text, order.IsNull, order.Bytes));
        Assert.Equal(string.Create(CultureInfo.InvariantCulture, $"(Order, {order.Bytes} bytes)"), order.ToString());
        Assert.Equal("List<Int32>", TypedValue.Describe(Serializer, TypedValue.Write<List<int>>(Serializer, [1])).Type);
        Assert.Equal(
            ("Size", "1"),
            (TypedValue.Describe(Serializer, Write(Size.Large)).Type, TypedValue.Describe(Serializer, Write(Size.Large)).Text));
        Assert.Equal("null", TypedValue.Describe(Serializer, TypedValue.Write<string?>(Serializer, null)).ToString());
        Assert.Equal("text", TypedValue.Describe(Serializer, Serializer.SerializeToArray("text")).ToString());
        Assert.Equal("(unrecorded type, 3 bytes)", TypedValue.Describe(Serializer, Serializer.SerializeToArray(100)).ToString());
    }

    private static byte[] Write(object value) =>
        (byte[])typeof(TypedValue).GetMethod(nameof(TypedValue.Write))!.MakeGenericMethod(value.GetType()).Invoke(
            null, [Serializer, value])!;

    private static object? Read(byte[] stored, Type type) =>
        ((IReader)Activator.CreateInstance(typeof(Reader<>).MakeGenericType(type))!).Read(stored);

    private static void AssertRefused<T>(byte[] stored, string why) =>
        Assert.Contains(
            why, Assert.Throws<RegisterTypeException>(() => TypedValue.Read<T>(Serializer, stored)).Message, StringComparison.Ordinal);

    private interface IReader
    {
        object? Read(byte[] stored);
    }

    private sealed class Reader<T> : IReader
    {
        public object? Read(byte[] stored) => TypedValue.Read<T>(Serializer, stored);
    }
}
