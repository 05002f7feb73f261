namespace Cluster.Learning.Training;

/// <summary>
/// Sorts rows by rank, and leaves rows of equal rank in the order in which scikit-learn's quicksort leaves them. Sums of targets are taken
/// in that order, and their rounding decides between splits that are equally good.
/// </summary>
internal static class RowSort
{
    private const int ShortRun = 15;

    /// <summary>Sorts the ranks, and the rows with them. Scikit-learn 1.9 sorts short runs by insertion, and 1.2 does not.</summary>
    public static void Sort(Span<int> ranks, Span<int> rows, bool insertsShortRuns)
    {
        if (rows.Length > 1)
            Sort(ranks, rows, 2 * int.Log2(rows.Length), insertsShortRuns ? ShortRun : 1);
    }

    private static void Sort(Span<int> ranks, Span<int> rows, int depth, int inserted)
    {
        while (rows.Length > inserted)
        {
            if (depth-- == 0)
            {
                HeapSort(ranks, rows);
                return;
            }

            // Smaller ranks go to the front and larger ones to the end; the middle is done.
            var pivot = Median(ranks[0], ranks[rows.Length / 2], ranks[^1]);
            var (smaller, next, larger) = (0, 0, rows.Length);
            while (next < larger)
            {
                if (ranks[next] < pivot)
                    Swap(ranks, rows, next++, smaller++);
                else if (ranks[next] > pivot)
                    Swap(ranks, rows, next, --larger);
                else
                    next++;
            }
            Sort(ranks[..smaller], rows[..smaller], depth, inserted);
            ranks = ranks[larger..];
            rows = rows[larger..];
        }

        for (var next = 1; next < rows.Length; next++)
        {
            for (var i = next; i > 0 && ranks[i - 1] > ranks[i]; i--)
                Swap(ranks, rows, i - 1, i);
        }
    }

    private static int Median(int one, int two, int three) => Math.Max(Math.Min(one, two), Math.Min(Math.Max(one, two), three));

    private static void HeapSort(Span<int> ranks, Span<int> rows)
    {
        for (var root = rows.Length / 2 - 1; root >= 0; root--)
            Sink(ranks, rows, root);
        for (var last = rows.Length - 1; last > 0; last--)
        {
            Swap(ranks, rows, 0, last);
            Sink(ranks[..last], rows, 0);
        }
    }

    private static void Sink(Span<int> heap, Span<int> rows, int root)
    {
        while (true)
        {
            var largest = root;
            for (var child = 2 * root + 1; child <= 2 * root + 2 && child < heap.Length; child++)
            {
                if (heap[child] > heap[largest])
                    largest = child;
            }
            if (largest == root)
                return;
            Swap(heap, rows, root, largest);
            root = largest;
        }
    }

    private static void Swap(Span<int> ranks, Span<int> rows, int one, int other)
    {
        (ranks[one], ranks[other]) = (ranks[other], ranks[one]);
        (rows[one], rows[other]) = (rows[other], rows[one]);
    }
}
