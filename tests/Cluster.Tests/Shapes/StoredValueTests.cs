using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using Cluster.Registers;
using Cluster.Registers.Typing;
using Cluster.Sagas;
using Cluster.Shapes;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;

namespace Cluster.Tests.Shapes;

/// <summary>Type changes in the encodings of registers, transactional state, outbox messages, saga state and signals.</summary>
public sealed class StoredValueTests
{
    private static readonly Serializer Serializer = new ServiceCollection().AddSerializer().BuildServiceProvider()
        .GetRequiredService<Serializer>();

    [Theory]
    [MemberData(nameof(TypeChanges.Names), MemberType = typeof(TypeChanges))]
    public void Value_ReadByTheNextBuild_IsCarriedOverOrRefused(string name) => TypeChanges.Get(name).Run(this, nameof(ReadEverywhere));

    [Fact]
    public void Enum_OnItsOwn_IsReadByName()
    {
        Assert.Equal(PhaseWithHeld.Paid, Read<Phase, PhaseWithHeld>(Phase.Paid));
        Assert.Equal(Phase.Paid, Read<PhaseWithHeld?, Phase?>(PhaseWithHeld.Paid));
        Assert.Throws<RegisterTypeException>(() => Read<PhaseWithHeld, Phase>(PhaseWithHeld.Held));
        Assert.Throws<RegisterTypeException>(() => Read<Phase, PhaseWithHeld>((Phase)3));
    }

    [Fact]
    public void Enum_InOtherCollections_IsCarriedOverOrRefused()
    {
        var map = ImmutableDictionary<Phase, int>.Empty.Add(Phase.Paid, 1);

        Assert.Equal(PhaseWithHeld.Paid, Read<ImmutableArray<Phase>, ImmutableArray<PhaseWithHeld>>([Phase.Paid])[0]);
        Assert.Equal([PhaseWithHeld.Paid], Read<ImmutableList<Phase>, ImmutableList<PhaseWithHeld>>([Phase.Paid]));
        Assert.Equal([PhaseWithHeld.Paid], Read<ImmutableHashSet<Phase>, ImmutableHashSet<PhaseWithHeld>>([Phase.Paid]));
        Assert.Equal([PhaseWithHeld.Paid], Read<Queue<Phase>, Queue<PhaseWithHeld>>(new([Phase.Paid])));
        Assert.Equal(1, Read<ImmutableDictionary<Phase, int>, ImmutableDictionary<PhaseWithHeld, int>>(map)[PhaseWithHeld.Paid]);
        Assert.Throws<RegisterTypeException>(() => Read<SortedSet<Phase>, SortedSet<PhaseWithHeld>>([Phase.Paid]));
    }

    [Fact]
    public void Enum_InAValueOfAnotherTypeThanDeclared_IsReadByName()
    {
        // As if the earlier build had numbered the same enum differently.
        static T Swapped<T>(T value) =>
            TypedValue.Read<T>(Serializer, Edit(TypedValue.Write(Serializer, value), "Open 0 Paid 1", "Paid 0 Open 1"));

        Assert.Equal(new Ring<Phase>(1, Phase.Paid), Swapped(new Box<Outline>(new Ring<Phase>(1, Phase.Open))).Value);
        Assert.Equal(new Box<Phase>(Phase.Paid), Swapped<object>(new Box<Phase>(Phase.Open)));
        Assert.Equal([Phase.Paid, Phase.Open], Swapped(new Box<IReadOnlyList<Phase>>([Phase.Open, Phase.Paid])).Value);
    }

    [Fact]
    public void Tuple_WithSwappedNames_IsRefused() => Assert.Contains(
        "Range.Low has moved",
        Assert.Throws<RegisterTypeException>(() => Read<Bounds, BoundsTurned>(new((1, 2)))).Message,
        StringComparison.Ordinal);

    [Fact]
    public void DerivedValue_WhoseTypeIsGone_IsRefused()
    {
        var stored = Edit(TypedValue.Write(Serializer, new Box<Outline>(new Ring<int>(1, 2))), "Ring", "Gone");

        var refusal = Assert.Throws<RegisterTypeException>(() => TypedValue.Read<Box<Outline>>(Serializer, stored));

        Assert.Contains("Gone", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Value_StoredWithoutNames_IsReadByIdsAndGetsNamesWhenCarried()
    {
        var named = TypedValue.Write(Serializer, new Pay(100, 19));
        var (value, shape) = (named[..TypedValue.LengthOf(named)], TypeShape.Decode(TypedValue.ShapesOf(named))[0].Encode());
        byte[] old = [.. value, .. shape, .. BitConverter.GetBytes(value.Length), .. BitConverter.GetBytes(shape.Length), .. named[^4..]];

        Assert.Equal(named, TypedValue.Carry<Pay>(Serializer, old));
        Assert.Equal(new PayWithTries(100, 19), TypedValue.Read<PayWithTries>(Serializer, old));
        Assert.Equal(TypedValue.Write(Serializer, new PayUntaxed(100)), TypedValue.Carry<PayUntaxed>(Serializer, old));
    }

    [Fact]
    public void RemovedParameter_IsNeverReadAsItsSuccessor()
    {
        var refusal = Assert.Throws<RegisterTypeException>(() => Read<Indebted, Rewarded>(new(10, 999)));

        Assert.Contains("Put [RemovedMembers(\"Debt\")] on Rewarded", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(new(10, 5), Read<Indebted, Forgiven>(new(10, 999)));
        Assert.Equal(new(10, 0), Read<CustomerWithPoints, CustomerWithLevel>(new(10, 700)));
        Assert.Equal(
            TypedValue.Write(Serializer, new Forgiven(10)),
            TypedValue.Carry<Forgiven>(Serializer, TypedValue.Write(Serializer, new Indebted(10, 999))));
    }

    [Fact]
    public void RenamedParameter_WithItsStoredName_IsReadByBothBuilds()
    {
        Assert.Equal(new(10, 999), Read<Indebted, Owing>(new(10, 999)));
        Assert.Equal(new(10, 999), Read<Owing, Indebted>(new(10, 999)));
        Assert.Equal(999, TypedValue.Read<Owing>(Serializer, Edit(TypedValue.Write(Serializer, new Owing(10, 999)), "Debt", "Owed")).Owed);
    }

    [Fact]
    public void UnknownMember_IsFoundAtAnyDepth_IfItHasData()
    {
        CustomerWithPoints blank = new(10, 0), filled = new(10, 700);

        Assert.Equal("Points", Unknown<Box<Box<CustomerWithPoints>>, Box<Box<Customer>>>(new(new(filled))));
        Assert.Equal("Points", Unknown<List<CustomerWithPoints>, Customer[]>([blank, blank, filled]));
        Assert.Equal("Points", Unknown<Dictionary<int, CustomerWithPoints>, Dictionary<int, Customer>>(new() { [1] = filled }));
        Assert.Equal("Points", Unknown<Stack<CustomerWithPoints>, Stack<Customer>>(new([filled])));
        Assert.Equal("Note", Unknown<PayWithNote, Pay>(new("", 100, 19)));
        Assert.Null(Unknown<PayWithNote, Pay>(new(null, 100, 19)));
        Assert.Null(Unknown<List<CustomerWithPoints>, List<Customer>>([blank]));
        Assert.Null(Unknown<List<CustomerWithPoints>, List<CustomerWithoutPoints>>([filled]));
        Assert.Null(Unknown<Customer, CustomerWithPoints>(new(10)));
    }

    [Fact]
    public void UnknownMember_ThatIsZeroAgainstItsDefault_HasData()
    {
        Assert.Equal("IsActive", Unknown<ActiveCustomer, Customer>(new() { IsActive = false }));
        Assert.Equal("Tries", Unknown<PayWithTries, Pay>(new(100, 19) { Tries = 0 }));
        Assert.Equal("Currency", Unknown<PayInCurrency, Pay>(new(100, null!, 19)));
    }

    [Fact]
    public void UnknownMember_InAValueOfAnotherTypeThanDeclared_IsFound()
    {
        // As if the class of that name had no Points in this build.
        var stored = TypedValue.Write(Serializer, new Box<object>(new Box<CustomerWithPoints>(new(10, 700))));
        var older = Edit(stored, "Shapes.CustomerWithPoints", "Shapes.CustomerOfYearsAgo");

        Assert.Null(TypedValue.FindUnknown<Box<object>>(Serializer, stored));
        Assert.Equal("Points", TypedValue.FindUnknown<Box<object>>(Serializer, older)?.Name);
    }

    [Fact]
    public void Value_WithoutASerializer_SaysWhatToAdd() => Assert.All(
        [
            Assert.Throws<ArgumentException>(() => TypedValue.Write(Serializer, new Unmarked(1))),
            Assert.Throws<ArgumentException>(() => TypedValue.Write<object>(Serializer, new Unmarked(1))),
            Assert.Throws<ArgumentException>(() => TypedValue.Write(Serializer, new List<Box<Unmarked>> { new(new(1)) })),
            (Exception)Assert.Throws<RegisterTypeException>(() => Read<Customer, Unmarked>(new(1))),
        ],
        refusal => Assert.Contains("Unmarked. Put [GenerateSerializer] on that type", refusal.Message, StringComparison.Ordinal));

    private static string? Unknown<TNew, TOld>(TNew value) =>
        TypedValue.FindUnknown<TOld>(Serializer, TypedValue.Write(Serializer, value))?.Name;

    private static byte[] Edit(byte[] stored, string text, string replacement) =>
        Encoding.Latin1.GetBytes(Encoding.Latin1.GetString(stored).Replace(text, replacement, StringComparison.Ordinal));

    private static TNew Read<TOld, TNew>(TOld value) => TypedValue.Read<TNew>(Serializer, TypedValue.Write(Serializer, value));

    private static void ReadEverywhere<TOld, TNew>(TypeChange change)
    {
        var stored = TypedValue.Write(Serializer, (TOld)change.Old);
        Verify(change.For(StoredAs.Register), () => TypedValue.Read<TNew>(Serializer, stored));
        Verify(change.For(StoredAs.SagaState), () => TypedValue.Read<TNew>(Serializer, TypedValue.Carry<TNew>(Serializer, stored)));
        Verify(change.For(StoredAs.Json), () => SagaPayload.Read<TNew>(SagaPayload.Write(change.Old)));
    }

    private static void Verify(TypeChange change, Func<object?> read)
    {
        try
        {
            change.Verify(read(), null);
        }
        catch (Exception e) when (e is RegisterTypeException or JsonException)
        {
            change.Verify(null, e.Message);
        }
    }
}
