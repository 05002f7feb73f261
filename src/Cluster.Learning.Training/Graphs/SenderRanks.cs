using System.Numerics;
using System.Runtime.CompilerServices;

namespace Cluster.Learning.Training;

/// <summary>Finds a vertex among many senders without a search. At two bits for each vertex, it stays in the processor's cache.</summary>
internal sealed class SenderRanks
{
    // All blocks of a round share one instance.
    private static readonly ConditionalWeakTable<int[], SenderRanks> Known = [];

    private readonly (uint Bits, int Before)[] _words;

    private SenderRanks(int[] senders, int vertices)
    {
        _words = new (uint, int)[vertices / 32 + 1];
        foreach (var vertex in senders)
            _words[vertex >> 5].Bits |= 1u << vertex;
        for (var i = 1; i < _words.Length; i++)
            _words[i].Before = _words[i - 1].Before + BitOperations.PopCount(_words[i - 1].Bits);
    }

    public static SenderRanks Of(int[] senders, int vertices) => Known.GetValue(senders, _ => new(senders, vertices));

    /// <summary>The number of senders below a vertex.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public int Before(int vertex) => _words[vertex >> 5].Before + BitOperations.PopCount(_words[vertex >> 5].Bits & ~(~0u << vertex));
}
