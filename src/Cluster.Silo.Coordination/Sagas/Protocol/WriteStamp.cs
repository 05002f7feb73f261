namespace Cluster.Silo.Sagas.Protocol;

/// <summary>Identifies one write of a record, so that a driver can resolve an unknown outcome by reading the record.</summary>
/// <param name="Driver">The driver's unique ID.</param>
/// <param name="Number">The write's sequence number within that driver.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Sagas.WriteStamp")]
internal readonly record struct WriteStamp([property: Id(0)] Guid Driver, [property: Id(1)] long Number);
