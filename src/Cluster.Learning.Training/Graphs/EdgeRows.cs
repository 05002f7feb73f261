using System.Buffers.Text;
using System.Runtime.InteropServices;
using System.Text;
using Cluster.Formats;

namespace Cluster.Learning.Training;

/// <summary>Some rows of a table of edges.</summary>
/// <param name="Vertices">The vertices that occur in them.</param>
/// <param name="Ends">Each row's source and target, as numbers in <paramref name="Vertices"/>; -1 if missing.</param>
/// <param name="Edges">How many rows have both.</param>
internal sealed record EdgeRows(VertexTable Vertices, int[] Ends, int Edges)
{
    public int Count => Ends.Length / 2;

    public bool IsEdge(int row) => (Ends[2 * row] | Ends[2 * row + 1]) >= 0;

    /// <summary>Groups the edges by their target's block, in the form that <see cref="EdgeBlock.Sort"/> reads.</summary>
    /// <param name="numbers">The number of each of these vertices in the whole graph.</param>
    /// <param name="starts">The first vertex of each block, and the end of the last.</param>
    /// <param name="weights">A weight for each row, or null.</param>
    /// <param name="isUndirected">Whether to add the reverse of each edge too.</param>
    /// <returns>The edges, and the byte offsets of the blocks and of the end.</returns>
    public (byte[] Bytes, int[] Offsets) Group(int[] numbers, int[] starts, double[]? weights, bool isUndirected)
    {
        var size = weights is null ? 8 : 16;
        var blocks = Array.ConvertAll(numbers, vertex => Array.BinarySearch(starts, vertex) is var at && at < 0 ? ~at - 1 : at);
        var offsets = new int[starts.Length];
        for (var vertex = 0; vertex < blocks.Length; vertex++)
            offsets[blocks[vertex] + 1] += size * Vertices.InDegrees[vertex];
        for (var block = 1; block < offsets.Length; block++)
            offsets[block] += offsets[block - 1];

        var (bytes, next) = (new byte[offsets[^1]], offsets.ToArray());
        for (var row = 0; row < Count; row++)
        {
            if (!IsEdge(row))
                continue;
            var (from, to) = (Ends[2 * row], Ends[2 * row + 1]);
            Add(from, to, row);
            if (isUndirected && from != to)
                Add(to, from, row);
        }
        return (bytes, offsets);

        void Add(int from, int to, int row)
        {
            var edge = bytes.AsSpan(next[blocks[to]], size);
            next[blocks[to]] += size;
            MemoryMarshal.Write(edge, (long)numbers[from] << 32 | (uint)numbers[to]);
            if (weights is not null)
                MemoryMarshal.Write(edge[8..], in weights[row]);
        }
    }
}

/// <summary>Numbers the vertices of some rows. It takes each row's source, and then its target.</summary>
internal sealed class EdgeCollector(int rows, bool hasStrings, CsvSettings settings)
{
    private readonly Dictionary<Scattered, int> _integers = [];
    private readonly Dictionary<string, int> _strings = [];
    private readonly int[] _ends = new int[2 * rows];
    private readonly char[] _text = new char[ColumnCounter.ShortField];
    private int _count;
    private long _stringBytes;

    public bool HasStrings => hasStrings;

    public int Vertices => _integers.Count + _strings.Count;

    /// <summary>The <see cref="VertexTable.Bytes"/> of the vertices so far.</summary>
    public long VertexBytes => VertexTable.BytesPerVertex * Vertices + _stringBytes;

    /// <summary>In a bipartite graph, the end whose IDs are negated: 0 for the source, 1 for the target. IDs must be positive.</summary>
    public int? SecondSide { get; init; }

    /// <summary>Accepts 7, and 7.0 as pandas writes it in a column with missing values. 007 and +7 are strings.</summary>
    public static bool IsInteger(ReadOnlySpan<byte> field, out long id) => Utf8Parser.TryParse(field, out id, out var length)
        && (length == 1 || field[id < 0 ? 1 : 0] > '0')
        && (length == field.Length || field[length..] is [(byte)'.' or (byte)',', (byte)'0']);

    public static bool IsInteger(string field) => IsInteger(Encoding.UTF8.GetBytes(field), out _);

    /// <summary>Adds a vertex. Returns false if IDs are read as integers and the field is not a valid one.</summary>
    public bool TryAdd(ReadOnlySpan<byte> field)
    {
        if (hasStrings)
        {
            _ends[_count++] = NumberOf(ColumnCounter.Decode(field, _text));
        }
        else if (settings.IsMissing(field) || MissingValues.Contains(field))
        {
            _ends[_count++] = -1;
        }
        else if (IsInteger(field, out var id) && (SecondSide is null || id > 0))
        {
            _ends[_count] = NumberOf((_count & 1) == SecondSide ? -id : id);
            _count++;
        }
        else
        {
            return false;
        }
        return true;
    }

    public EdgeRows Complete(bool isUndirected)
    {
        int[] order = hasStrings ? [.. _strings.Values] : [.. _integers.Values];
        string[] strings = [.. _strings.Keys];
        long[] integers = [.. _integers.Keys.Select(key => key.Id)];
        if (hasStrings)
            Array.Sort(strings, order, StringComparer.Ordinal);
        else
            Array.Sort(integers, order);
        var (places, outgoing, incoming, edges) = (new int[order.Length], new int[order.Length], new int[order.Length], 0);
        for (var place = 0; place < order.Length; place++)
            places[order[place]] = place;
        foreach (ref var end in _ends.AsSpan())
            end = end < 0 ? end : places[end];

        for (var i = 0; i < _ends.Length; i += 2)
        {
            var (from, to) = (_ends[i], _ends[i + 1]);
            if ((from | to) < 0)
                continue;
            edges++;
            outgoing[from]++;
            incoming[to]++;
            if (isUndirected && from != to)
            {
                outgoing[to]++;
                incoming[from]++;
            }
        }
        return new EdgeRows(new VertexTable(hasStrings ? null : integers, hasStrings ? strings : null, outgoing, incoming), _ends, edges);
    }

    private int NumberOf(long id)
    {
        ref var number = ref CollectionsMarshal.GetValueRefOrAddDefault(_integers, new Scattered(id), out var isKnown);
        return isKnown ? number : number = _integers.Count - 1;
    }

    // For string IDs, NA is not a missing value: it may mean Namibia.
    private int NumberOf(ReadOnlySpan<char> id)
    {
        if (_strings.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(id, out var number))
            return number;
        var text = id.ToString();
        if (id.IsEmpty || settings.Missing?.Contains(text) == true)
            return -1;
        _stringBytes += 24 + 2L * id.Length;
        return _strings[text] = _strings.Count;
    }

    // The hash of a long is the XOR of its halves, so IDs that pack two coordinates would collide by the thousand.
    private readonly record struct Scattered(long Id)
    {
        public override int GetHashCode() => (int)Id + (int)(Id >> 32) * -1640531535;
    }
}
