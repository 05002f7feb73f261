namespace Cluster.Transactions.Declared;

/// <summary>One message from a process to the sequencer.</summary>
/// <param name="Session">The process's session, or 0 to request a new one, in which case there are no calls.</param>
/// <param name="Token">Echoed in the response that opens the session.</param>
/// <param name="Through">The highest call number assigned in the session.</param>
/// <param name="Open">The numbers of the calls whose results are still awaited.</param>
/// <param name="Calls">The calls to run.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Transactions.DeclaredSubmission")]
internal sealed record DeclaredSubmission(
    [property: Id(0)] long Session, [property: Id(1)] long Token, [property: Id(2)] long Through, [property: Id(3)] long[] Open,
    [property: Id(4)] DeclaredCall[] Calls);
