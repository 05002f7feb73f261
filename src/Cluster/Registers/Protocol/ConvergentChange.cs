namespace Cluster.Registers.Protocol;

/// <summary>
/// A change to a convergent register: an addition to a counter, or a put or removal in a map. Sets and multi-value registers are
/// implemented as maps.
/// </summary>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.ConvergentChange")]
internal sealed record ConvergentChange([property: Id(0)] ConvergentType Type)
{
    [Id(1)]
    public long Amount { get; init; }

    /// <summary>The key to put or remove.</summary>
    [Id(2)]
    public string Key { get; init; } = "";

    /// <summary>The value to put, or null to remove the key.</summary>
    [Id(3)]
    public byte[]? Value { get; init; }

    public bool IsCounter => Type is ConvergentType.Counter or ConvergentType.GrowOnlyCounter;
}
