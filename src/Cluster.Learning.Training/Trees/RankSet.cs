using System.Numerics;
using System.Runtime.Intrinsics;

namespace Cluster.Learning.Training;

/// <summary>
/// A set of ranks that returns them in ascending order. A two-level bitmap makes a node's cost roughly proportional to its row count,
/// regardless of the number of ranks.
/// </summary>
internal sealed class RankSet(int ranks)
{
    /// <summary>Up to this many ranks use a byte each, because consecutive bit updates to the same word would stall.</summary>
    private const int FewRanks = 1024;

    private readonly byte[]? _marks = ranks <= FewRanks ? new byte[(ranks + 31) & ~31] : null;
    private readonly int[] _gathered = new int[1024];
    private readonly ulong[] _bits = new ulong[(ranks >> 6) + 1];
    private readonly ulong[] _words = new ulong[(ranks >> 12) + 1];

    /// <summary>Adds the ranks of some rows.</summary>
    public void Add(ReadOnlySpan<int> rows, int[] ranks)
    {
        for (; !rows.IsEmpty; rows = rows[Math.Min(rows.Length, _gathered.Length)..])
        {
            var some = _gathered.AsSpan(0, Math.Min(rows.Length, _gathered.Length));
            for (var i = 0; i < some.Length; i++)
                some[i] = ranks[rows[i]];
            Add(some);
        }
    }

    private void Add(ReadOnlySpan<int> ranks)
    {
        if (_marks is { } marks)
        {
            foreach (var rank in ranks)
                marks[rank] = byte.MaxValue;
            return;
        }

        var (bits, words) = (_bits, _words);
        foreach (var rank in ranks)
        {
            bits[rank >> 6] |= 1UL << rank;
            words[rank >> 12] |= 1UL << (rank >> 6);
        }
    }

    /// <summary>Writes all ranks in ascending order, empties the set and returns how many there were.</summary>
    public int Drain(int[] ranks)
    {
        var count = 0;
        if (_marks is { } marks)
        {
            for (var first = 0; first < marks.Length; first += Vector256<byte>.Count)
            {
                for (var bits = Vector256.Create(marks, first).ExtractMostSignificantBits(); bits != 0; bits &= bits - 1)
                    ranks[count++] = first + BitOperations.TrailingZeroCount(bits);
                Vector256<byte>.Zero.CopyTo(marks, first);
            }
            return count;
        }

        for (var i = 0; i < _words.Length; i++)
        {
            for (var words = _words[i]; words != 0; words &= words - 1)
            {
                var word = (i << 6) + BitOperations.TrailingZeroCount(words);
                for (var bits = _bits[word]; bits != 0; bits &= bits - 1)
                    ranks[count++] = (word << 6) + BitOperations.TrailingZeroCount(bits);
                _bits[word] = 0;
            }
            _words[i] = 0;
        }
        return count;
    }
}
