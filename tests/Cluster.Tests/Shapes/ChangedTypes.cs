namespace Cluster.Tests.Shapes;

[GenerateSerializer]
internal sealed record Box<T>(T Value);

[GenerateSerializer]
internal sealed record Pay(int Net, int Tax);

[GenerateSerializer]
internal sealed record PaySwapped(int Tax, int Net);

[GenerateSerializer]
internal sealed record PayInCurrency(int Net, string Currency = "EUR", int Tax = 0);

[GenerateSerializer]
internal sealed record PayInDollars(int Tax, int Net, string Currency = "USD", int Fee = 7);

[GenerateSerializer]
internal sealed record PayWithNote(string? Note, int Net, int Tax);

[GenerateSerializer]
internal sealed record PayWithFee(int Net, int Tax, int Fee);

[GenerateSerializer]
internal sealed record PayUntaxed(int Net);

[GenerateSerializer]
internal sealed record PayRenamed(int Net, int Tip);

[GenerateSerializer]
internal sealed record PayWide(long Net, int Tax);

[GenerateSerializer]
internal sealed record PayDated(DateTime Net, int Tax);

[GenerateSerializer]
internal sealed record Route(string From, string To, Route? Next);

[GenerateSerializer]
internal sealed record RouteTurned(RouteTurned? Next, string To, string From);

[GenerateSerializer]
internal sealed record Bag<T>(List<T> List, T[] Array, HashSet<T> Set, Dictionary<string, T> Map, (int, T) Pair);

[GenerateSerializer]
internal sealed record PayWithTries(int Net, int Tax)
{
    [Id(0)]
    public int Tries { get; init; } = 3;
}

[GenerateSerializer]
internal sealed record PayWithGross(int Net, int Tax)
{
    [Id(0)]
    public int Gross { get; init; } = Net + Tax;
}

[GenerateSerializer]
internal record Outline(int Corners);

[GenerateSerializer]
internal sealed record Ring<T>(int Corners, T Inner) : Outline(Corners);

[GenerateSerializer]
internal sealed record Bounds((int Low, int High) Range);

[GenerateSerializer]
internal sealed record BoundsTurned((int High, int Low) Range);

internal enum Phase
{
    Open,
    Paid,
    Shipped,
}

internal enum PhaseWithHeld
{
    Open,
    Held,
    Paid,
    Shipped,
}

internal enum PhaseTurned
{
    Lost,
    Shipped,
    Held,
    Open,
    Paid,
}

internal enum PhaseUnpaid
{
    Open,
    Settled,
    Shipped,
}

[Flags, GenerateSerializer]
internal enum Rights
{
    None = 0,
    Read = 1,
    Write = 2,
}

[Flags, GenerateSerializer]
internal enum MoreRights
{
    None = 0,
    List = 1,
    Read = 2,
    Write = 4,
}
