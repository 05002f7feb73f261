using System.Reflection;
using System.Text.Json;
using Cluster.Streams.Pipelines;

namespace Cluster.Tests.Shapes;

internal enum StoredAs
{
    Row,
    SagaState,
    Register,
    Json,
    PushedEvent,
}

/// <summary>A value from the old build, with the value or the error message that is expected from the new build.</summary>
internal sealed record TypeChange(object Old, Type NewType, object? Carried, string? Difference)
{
    private static readonly JsonSerializerOptions Json = EventJson.Create();

    /// <summary>The storage locations that accept the change anyway, and the value that each reads.</summary>
    public Dictionary<StoredAs, object> Allowed { get; init; } = [];

    /// <summary>The error message for a signal, if it differs.</summary>
    public string? InJson { get; init; }

    public static string TextOf(object? value) => JsonSerializer.Serialize(value, Json);

    public TypeChange For(StoredAs place) => place == StoredAs.Json && InJson is not null
        ? this with { Carried = null, Difference = InJson }
        : this with { Carried = Allowed.GetValueOrDefault(place) ?? Carried };

    public void Verify(object? read, string? refusal)
    {
        if (Carried is null)
        {
            Assert.Contains(Difference!, refusal, StringComparison.OrdinalIgnoreCase);
        }
        else
        {
            Assert.Null(refusal);
            Assert.Equal(TextOf(Carried), TextOf(read));
        }
    }

    /// <summary>Calls a private method of a test with the old and the new type as its type arguments.</summary>
    public object? Run(object test, string method, params object[] arguments) => test.GetType()
        .GetMethod(method, BindingFlags.NonPublic | BindingFlags.Instance | BindingFlags.Static)!.MakeGenericMethod(Old.GetType(), NewType)
        .Invoke(test, BindingFlags.DoNotWrapExceptions, null, [this, .. arguments], null);
}

/// <summary>The type changes that are tested wherever user values are stored.</summary>
public static class TypeChanges
{
    private static readonly Pay Paid = new(100, 19);

    internal static readonly Dictionary<string, TypeChange> All = new()
    {
        ["enum member inserted"] = Carried(new Box<Phase>(Phase.Paid), new Box<PhaseWithHeld>(PhaseWithHeld.Paid)),
        ["nullable enum reordered"] = Carried(new Box<Phase?>(Phase.Open), new Box<PhaseTurned?>(PhaseTurned.Open)),
        ["flag inserted"] = Carried(new Box<Rights>(Rights.Read | Rights.Write), new Box<MoreRights>(MoreRights.Read | MoreRights.Write)),
        ["properties reordered"] = Carried(Paid, new PaySwapped(19, 100)),
        ["recursive record reordered"] = Carried(new Route("a", "b", new("b", "a", null)), new RouteTurned(new(null, "a", "b"), "b", "a")),
        ["parameter with a default"] = Carried(Paid, new PayInCurrency(100, "EUR", 19)),
        ["nullable parameter"] = Carried(Paid, new PayWithNote(null, 100, 19)) with { InJson = "Note" },
        ["property with an initializer"] = Carried(Paid, new PayWithTries(100, 19) { Tries = 3 }),
        ["enum in collections"] = Carried(BagOf(Phase.Shipped), BagOf(PhaseWithHeld.Shipped)),
        ["record in collections"] = Carried(BagOf(Paid), BagOf(new PayInCurrency(100, "EUR", 19))),
        ["enum member renamed"] = new(new Box<Phase>(Phase.Paid), typeof(Box<PhaseUnpaid>), null, "Paid") { InJson = "$.value" },
        ["property of another type"] = new(Paid, typeof(PayDated), null, "Net"),
        ["parameter without a default"] = Refused("Fee", new PayWithFee(100, 19, 0), StoredAs.Register),
        ["property removed"] = Refused("Tax", new PayUntaxed(100), StoredAs.Register, StoredAs.PushedEvent),
        ["property renamed"] = Refused("Tax", new PayRenamed(100, 19)),
        ["number widened"] =
            Refused("Net", new PayWide(100, 19), StoredAs.Register, StoredAs.SagaState, StoredAs.Json, StoredAs.PushedEvent),
        ["property computed from others"] = new(Paid, typeof(PayWithGross), null, "Gross")
        {
            Allowed =
            {
                [StoredAs.Register] = new PayWithGross(100, 19) { Gross = 0 },
                [StoredAs.Json] = new PayWithGross(100, 19),
                [StoredAs.PushedEvent] = new PayWithGross(100, 19),
            },
        },
    };

    public static TheoryData<string> Names => [.. All.Keys];

    internal static TypeChange Get(string name) => All[name];

    private static TypeChange Carried(object old, object carried) => new(old, carried.GetType(), carried, null);

    private static TypeChange Refused(string difference, object read, params StoredAs[] except) =>
        new(Paid, read.GetType(), null, difference) { Allowed = except.ToDictionary(place => place, _ => read) };

    private static Bag<T> BagOf<T>(T item) => new([item, item], [item], [item], new() { ["a"] = item }, (1, item));
}
