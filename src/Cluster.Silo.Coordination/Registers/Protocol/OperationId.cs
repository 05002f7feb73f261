namespace Cluster.Silo.Registers.Protocol;

/// <summary>One attempt of one proposer to change a register.</summary>
/// <param name="Proposer">The proposer's ID.</param>
/// <param name="Number">
/// Increases with each attempt, and exceeds the base value's number. On silos it is at least the time, in microseconds since 1970.
/// </param>
[GenerateSerializer, Immutable, Alias("Cluster.Registers.OperationId")]
internal readonly record struct OperationId([property: Id(0)] long Proposer, [property: Id(1)] long Number)
{
    public override string ToString() => $"{Proposer}#{Number}";
}
