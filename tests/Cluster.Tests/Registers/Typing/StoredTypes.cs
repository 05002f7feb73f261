namespace Cluster.Tests.Registers.Typing;

internal enum Size
{
    Small,
    Large,
}

/// <summary>The original version of a class. The types below are later versions, or other programs' views of it.</summary>
[GenerateSerializer]
internal sealed class Order
{
    [Id(0)]
    public string Customer { get; set; } = "";

    [Id(1)]
    public int Cents { get; set; }

    [Id(2)]
    public Address? To { get; set; }

    [Id(3)]
    public List<int> Amounts { get; set; } = [];
}

[GenerateSerializer]
internal sealed record Address(string Street, int Number);

/// <summary>Renamed, with one number widened, one member removed and one added.</summary>
[GenerateSerializer]
internal sealed class Purchase
{
    [Id(0)]
    public string Buyer { get; set; } = "";

    [Id(1)]
    public long Cents { get; set; }

    [Id(3)]
    public int[] Amounts { get; set; } = [];

    [Id(4)]
    public string Note { get; set; } = "none";
}

[GenerateSerializer]
internal sealed class OrderWithFraction
{
    [Id(1)]
    public double Cents { get; set; }
}

[GenerateSerializer]
internal sealed class OrderWithUnsigned
{
    [Id(1)]
    public uint Cents { get; set; }
}

[GenerateSerializer]
internal sealed class OrderWithShort
{
    [Id(1)]
    public short Cents { get; set; }
}

[GenerateSerializer]
internal sealed class OrderToElsewhere
{
    [Id(2)]
    public Elsewhere? To { get; set; }
}

[GenerateSerializer]
internal sealed record Elsewhere(string Street, bool Number);

[GenerateSerializer]
internal sealed class OrderOfFractions
{
    [Id(3)]
    public List<double> Amounts { get; set; } = [];
}

/// <summary>A member whose type Orleans writes by name.</summary>
[GenerateSerializer]
internal sealed record Drawing([property: Id(0)] IReadOnlyList<int> Lines, [property: Id(1)] Figure Figure);

[GenerateSerializer]
internal abstract class Figure;

[GenerateSerializer]
internal sealed class Circle : Figure
{
    [Id(0)]
    public int Radius { get; set; }
}

/// <summary>A recursive type.</summary>
[GenerateSerializer]
internal sealed class Branch
{
    [Id(0)]
    public int Leaves { get; set; }

    [Id(1)]
    public List<Branch> Branches { get; set; } = [];
}

[GenerateSerializer]
internal sealed class BranchWithFraction
{
    [Id(0)]
    public int Leaves { get; set; }

    [Id(1)]
    public List<InnerBranch> Branches { get; set; } = [];
}

[GenerateSerializer]
internal sealed class InnerBranch
{
    [Id(0)]
    public double Leaves { get; set; }
}
