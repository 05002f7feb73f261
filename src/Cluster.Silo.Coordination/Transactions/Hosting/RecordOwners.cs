namespace Cluster.Silo.Transactions.Hosting;

/// <summary>Creates the activation IDs stored in records. An ID shows which silo last wrote the record.</summary>
internal sealed class RecordOwners(ILocalSiloDetails silo)
{
    private const int RandomBits = 39;

    /// <summary>Creates a unique activation ID from this silo's hash and a random number.</summary>
    public long Next() => ((long)Of(silo.SiloAddress) << RandomBits) | Random.Shared.NextInt64(1, 1L << RandomBits);

    /// <summary>Extracts the silo hash (<see cref="Of"/>) from an activation ID.</summary>
    public static int SiloOf(long owner) => (int)(owner >> RandomBits);

    /// <summary>A 24-bit hash of a silo incarnation. A collision only delays recovery when one of the two silos dies.</summary>
    public static int Of(SiloAddress address) => (int)((uint)address.GetConsistentHashCode() >> 8);
}
