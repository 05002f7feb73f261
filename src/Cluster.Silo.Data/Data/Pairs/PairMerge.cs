using System.Runtime.CompilerServices;

namespace Cluster.Silo.Data.Pairs;

/// <summary>
/// Merges sorted sequences with a binary heap of cursors. It pauses whenever an incomplete cursor runs out of blocks, so that the caller
/// can fetch more. Not thread-safe.
/// </summary>
internal sealed class PairMerge
{
    private readonly PairOrdering _ordering;
    private readonly PairCursor[] _cursors;
    private readonly Head[] _heap;
    private readonly Queue<int> _starved;
    private int _count;

    public PairMerge(PairOrdering ordering, IEnumerable<PairCursor> cursors)
    {
        _ordering = ordering;
        _cursors = [.. cursors];
        _heap = new Head[_cursors.Length];
        _starved = new Queue<int>(Enumerable.Range(0, _cursors.Length));
    }

    /// <summary>
    /// Passes pairs to <paramref name="take"/>. Returns a cursor that needs more blocks, or null when the merge is finished.
    /// </summary>
    public PairCursor? Run(TakePair take)
    {
        while (true)
        {
            while (_starved.TryPeek(out var starved))
            {
                if (_cursors[starved].MoveNext())
                    Push(HeadOf(starved));
                else if (!_cursors[starved].IsComplete)
                    return _cursors[starved];

                _starved.Dequeue();
            }

            if (_count == 0)
                return null;

            var number = _heap[0].Cursor;
            var first = _cursors[number];
            take(first.Key, first.Value);
            if (first.MoveNext())
            {
                ReplaceFirst(HeadOf(number));
            }
            else
            {
                ReplaceFirst(_heap[--_count]);
                _starved.Enqueue(number);
            }
        }
    }

    private Head HeadOf(int number) => new(_ordering == PairOrdering.ByValue ? _cursors[number].Value : 0, _cursors[number].Prefix, number);

    private void Push(Head head)
    {
        var at = _count++;
        for (; at > 0 && Before(head, _heap[(at - 1) / 2]); at = (at - 1) / 2)
            _heap[at] = _heap[(at - 1) / 2];

        _heap[at] = head;
    }

    private void ReplaceFirst(Head head)
    {
        var (heap, count, at) = (_heap, _count, 0);
        for (var child = 1; child < count; child = (2 * at) + 1)
        {
            child += child + 1 < count && Before(heap[child + 1], heap[child]) ? 1 : 0;
            if (!Before(heap[child], head))
                break;

            heap[at] = heap[child];
            at = child;
        }

        heap[at] = head;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool Before(in Head left, in Head right) =>
        left.Value != right.Value ? left.Value > right.Value
        : left.Prefix != right.Prefix ? left.Prefix < right.Prefix
        : _cursors[left.Cursor].Key.SequenceCompareTo(_cursors[right.Cursor].Key) < 0;

    /// <summary>A cursor's sort key. It holds no reference, so moving it in the heap needs no write barrier.</summary>
    private readonly record struct Head(long Value, ulong Prefix, int Cursor);

    /// <summary>Takes a pair; the key's bytes are valid during the call only.</summary>
    internal delegate void TakePair(ReadOnlySpan<byte> key, long value);
}
