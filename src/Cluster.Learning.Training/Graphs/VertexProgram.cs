using System.Globalization;

namespace Cluster.Learning.Training;

/// <summary>
/// An algorithm in rounds: the driver sends values, each block delivers them along its edges, and the driver receives the combined
/// messages. Blocks keep no state. All values are the bits of a <c>long</c> or a <c>double</c>.
/// </summary>
internal abstract class VertexProgram
{
    /// <summary>The culture that callers must set, because the methods call the user's functions.</summary>
    public CultureInfo Culture { get; init; } = CultureInfo.InvariantCulture;

    public abstract VertexState Start();

    public abstract Frontier Send(VertexState state);

    /// <summary>The messages for a block's vertices; null if there are none. Called concurrently.</summary>
    public abstract Inbox? Deliver(EdgeBlock block, Frontier senders);

    /// <summary>Ends a round. The inboxes are in the order of their blocks, and the values change in place.</summary>
    public abstract VertexState Receive(VertexState state, IEnumerable<Inbox> inboxes);
}

/// <summary>The state that a <see cref="VertexProgram"/> needs to resume.</summary>
/// <param name="Values">The value of each vertex.</param>
/// <param name="Senders">The vertices that send in the next round, ascending; null for all.</param>
/// <param name="Rounds">How many rounds are done.</param>
/// <param name="HasConverged">Whether more rounds would leave the values as they are.</param>
internal sealed record VertexState(long[] Values, int[]? Senders = null, int Rounds = 0, bool HasConverged = false);

/// <summary>The vertices that send in a round, ascending or null for all, and their values.</summary>
internal sealed record Frontier(int[]? Vertices, long[] Values)
{
    public long Bytes => Values.Length * (Vertices is null ? 8L : 12L);
}

/// <summary>The combined messages for a block. Its vertices are counted from <paramref name="First"/>, and are null for all.</summary>
internal sealed record Inbox(int First, ushort[]? Vertices, long[] Messages);

/// <summary>The inboxes of some blocks.</summary>
internal sealed record Inboxes(List<Inbox> Blocks) : Partial
{
    public override Partial Merge(Partial other)
    {
        Blocks.AddRange(((Inboxes)other).Blocks);
        return this;
    }
}
