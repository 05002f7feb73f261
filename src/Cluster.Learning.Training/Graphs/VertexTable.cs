using System.Globalization;

namespace Cluster.Learning.Training;

/// <summary>Vertices in the order of their IDs. A vertex's position is its number. All IDs are integers, or all are strings.</summary>
internal sealed record VertexTable(long[]? Integers, string[]? Strings, int[] OutDegrees, int[] InDegrees)
{
    public const long BytesPerVertex = 16;

    public int Count => OutDegrees.Length;

    public long Bytes { get; } = BytesPerVertex * OutDegrees.Length + (Strings?.Sum(id => 24 + 2L * id.Length) ?? 0);

    public string IdOf(int vertex) => Strings?[vertex] ?? Integers![vertex].ToString(CultureInfo.InvariantCulture);

    /// <summary>The number of a vertex; negative if there is none.</summary>
    public int Find(string id) => Strings is not null ? Array.BinarySearch(Strings, id, StringComparer.Ordinal)
        : long.TryParse(id, CultureInfo.InvariantCulture, out var integer) ? Array.BinarySearch(Integers!, integer)
        : -1;

    /// <summary>The numbers that the vertices of another table have in this one.</summary>
    public int[] Find(VertexTable part) =>
        Strings is null ? Find(Integers!, part.Integers!, Comparer<long>.Default) : Find(Strings, part.Strings!, StringComparer.Ordinal);

    /// <summary>The vertices of both tables, with their degrees added.</summary>
    public VertexTable Union(VertexTable other) => Strings is null
        ? Union(Integers!, other.Integers!, other, Comparer<long>.Default)
        : Union(Strings, other.Strings!, other, StringComparer.Ordinal);

    /// <summary>Splits the vertices into ranges of about the given number of incoming edges. Returns the range boundaries.</summary>
    public int[] Cut(long edges)
    {
        List<int> starts = [0];
        long taken = 0;
        for (var vertex = 0; vertex < Count; vertex++)
        {
            if (taken >= edges || vertex - starts[^1] == EdgeBlock.MaxVertices)
            {
                starts.Add(vertex);
                taken = 0;
            }
            taken += InDegrees[vertex];
        }
        return [.. starts, Count];
    }

    // Both lists ascend, so each search gallops on from the last. A search of the whole list would miss the cache at most steps.
    private static int[] Find<T>(T[] all, T[] some, IComparer<T> comparer)
    {
        var start = 0;
        return Array.ConvertAll(some, id =>
        {
            var step = 1;
            for (; start + step < all.Length && comparer.Compare(all[start + step - 1], id) < 0; step *= 2)
                start += step;
            var place = Array.BinarySearch(all, start, Math.Min(step, all.Length - start), id, comparer);
            start = place < 0 ? ~place : place + 1;
            return place;
        });
    }

    private VertexTable Union<T>(T[] left, T[] right, VertexTable other, IComparer<T> comparer)
    {
        var (max, count) = (left.Length + right.Length, 0);
        var (ids, outgoing, incoming) = (new T[max], new int[max], new int[max]);
        for (int i = 0, j = 0; i < left.Length || j < right.Length; count++)
        {
            var order = i == left.Length ? 1 : j == right.Length ? -1 : comparer.Compare(left[i], right[j]);
            ids[count] = order <= 0 ? left[i] : right[j];
            if (order <= 0)
            {
                outgoing[count] = OutDegrees[i];
                incoming[count] = InDegrees[i++];
            }
            if (order >= 0)
            {
                outgoing[count] += other.OutDegrees[j];
                incoming[count] += other.InDegrees[j++];
            }
        }
        Array.Resize(ref ids, count);
        return new VertexTable(ids as long[], ids as string[], outgoing[..count], incoming[..count]);
    }
}
