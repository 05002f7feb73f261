namespace Cluster.Silo.Data.Messages;

/// <summary>A request for a segment of an output, starting at a given block.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Data.FetchItem")]
internal readonly record struct FetchItem(
    [property: Id(0)] TaskAttempt Attempt, [property: Id(1)] int Segment, [property: Id(2)] int FromBlock);

/// <summary>Blocks of a segment.</summary>
/// <param name="Blocks">
/// Consecutive blocks, starting at the requested one. They are arrays because Orleans copies other byte sequences bytewise.
/// </param>
/// <param name="IsEnd">The segment ends with these blocks.</param>
/// <param name="IsMissing">The silo does not have the output (any more).</param>
[GenerateSerializer, Immutable, Alias("Cluster.Data.FetchedItem")]
internal sealed record FetchedItem(
    [property: Id(0)] IReadOnlyList<byte[]> Blocks, [property: Id(1)] bool IsEnd, [property: Id(2)] bool IsMissing)
{
    public static FetchedItem Missing { get; } = new([], false, true);
}
