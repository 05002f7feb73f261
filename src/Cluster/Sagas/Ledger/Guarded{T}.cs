namespace Cluster.Sagas;

/// <summary>A register value together with the barrier for the steps that change it. See <see cref="StepRegisters"/>.</summary>
/// <typeparam name="T">The type of the value.</typeparam>
[GenerateSerializer, Alias("Cluster.Sagas.Guarded`1")]
public sealed class Guarded<T>
{
    /// <summary>Gets or sets the value.</summary>
    [Id(0)]
    public T? Value { get; set; }

    [Id(1)]
    internal StepLedger Ledger { get; set; } = new();
}
