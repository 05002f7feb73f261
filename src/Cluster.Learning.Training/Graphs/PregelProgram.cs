using System.Buffers;
using System.Numerics;
using System.Runtime.CompilerServices;

namespace Cluster.Learning.Training;

/// <summary>Pregel over <c>long</c> or <c>double</c> values.</summary>
/// <param name="vertices">How many vertices the graph has.</param>
/// <param name="onlyChanged">Whether a vertex sends again only after its value has changed.</param>
internal abstract class PregelProgram<T>(int vertices, bool onlyChanged) : VertexProgram
    where T : struct
{
    public override VertexState Start() => new([.. Enumerable.Range(0, vertices).Select(vertex => Bits(Initial(vertex)))]);

    public override Frontier Send(VertexState state) =>
        new(state.Senders, state.Senders is null ? state.Values : Array.ConvertAll(state.Senders, vertex => state.Values[vertex]));

    public sealed override Inbox? Deliver(EdgeBlock block, Frontier senders)
    {
        var (from, active, count) = (block.From, senders.Vertices, 0);
        if (from.Length == 0)
            return null;
        if (active is not null && (active[^1] < from[0] || active[0] > from[^1]))
            return null;
        var ranks = active?.Length > vertices / 256 ? SenderRanks.Of(active, vertices) : null;
        var messages = ArrayPool<T>.Shared.Rent(block.Count);
        Span<ulong> reached = stackalloc ulong[(block.Count + 63) / 64];
        for (int edge = 0, sender = 0; edge < from.Length;)
        {
            sender = active is null ? from[edge] : ranks?.Before(from[edge]) ?? Seek(active, sender, from[edge]);
            if (sender == senders.Values.Length)
                break;
            var (source, value) = (active?[sender] ?? sender, Value(senders.Values[sender]));
            for (edge = Seek(from, edge, source); edge < from.Length && from[edge] == source; edge++)
            {
                if (Message(source, value, block.Weights?[edge] ?? 1) is not { } message)
                    continue;
                int target = block.To[edge];
                var isFirst = (reached[target / 64] & 1UL << target) == 0;
                reached[target / 64] |= 1UL << target;
                messages[target] = isFirst ? message : Combine(messages[target], message);
                count += isFirst ? 1 : 0;
            }
        }

        var inbox = count == 0 ? null : new Inbox(block.First, new ushort[count], new long[count]);
        for (int word = 0, next = 0; next < count; word++)
        {
            for (var bits = reached[word]; bits != 0; bits &= bits - 1, next++)
            {
                var target = word * 64 + BitOperations.TrailingZeroCount(bits);
                (inbox!.Vertices![next], inbox.Messages[next]) = ((ushort)target, Bits(messages[target]));
            }
        }
        ArrayPool<T>.Shared.Return(messages);
        return inbox;
    }

    public override VertexState Receive(VertexState state, IEnumerable<Inbox> inboxes)
    {
        var changed = new List<int>();
        foreach (var inbox in inboxes)
        {
            for (var i = 0; i < inbox.Messages.Length; i++)
            {
                var vertex = inbox.First + inbox.Vertices![i];
                var value = Bits(Update(vertex, Value(state.Values[vertex]), Value(inbox.Messages[i])));
                if (value != state.Values[vertex])
                    changed.Add(vertex);
                state.Values[vertex] = value;
            }
        }
        return new VertexState(state.Values, onlyChanged ? [.. changed] : null, state.Rounds + 1, changed.Count == 0);
    }

    protected abstract T Initial(int vertex);

    protected abstract T? Message(int vertex, T value, double weight);

    protected abstract T Combine(T left, T right);

    protected abstract T Update(int vertex, T value, T message);

    private static long Bits(T value) => Unsafe.BitCast<T, long>(value);

    private static T Value(long bits) => Unsafe.BitCast<long, T>(bits);

    // Galloping search for the first index at or after start whose value is at least the limit. Logarithmic in the distance.
    private static int Seek(int[] sorted, int start, int limit)
    {
        var step = 1;
        for (; start + step <= sorted.Length && sorted[start + step - 1] < limit; step *= 2)
            start += step;
        for (step /= 2; step > 0; step /= 2)
        {
            if (start + step <= sorted.Length && sorted[start + step - 1] < limit)
                start += step;
        }
        return start;
    }
}
