namespace Cluster.Silo.Registers.Repair;

/// <summary>Values by name, which can also be listed by the leaf of the <see cref="MerkleTree"/> that their names fall into.</summary>
/// <param name="leafOf">Gives the leaf of a name.</param>
internal sealed class LeafTable<T>(Func<string, int> leafOf)
{
    private readonly Dictionary<string, Cell> _cells = new(StringComparer.Ordinal);
    private readonly Queue<(string Name, bool IsAdded)> _unordered = new();
    private Cell?[]? _leaves;
    private Cell? _found;
    private OrderedNames? _ordered;

    public int Count => _cells.Count;

    /// <summary>All cells, in no order.</summary>
    public IReadOnlyCollection<Cell> Cells => _cells.Values;

    /// <summary>A request looks its register up several times, so the last answer is remembered.</summary>
    public Cell? Find(string name) => ReferenceEquals(_found?.Name, name) || _cells.TryGetValue(name, out _found) ? _found : null;

    public Cell? Find(ReadOnlySpan<char> name) =>
        _cells.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(name, out var cell) ? cell : null;

    public Cell Add(string name)
    {
        ref var first = ref (_leaves ??= new Cell?[MerkleTree.Leaves])[leafOf(name)];
        var cell = new Cell(name) { Next = first };
        _cells.Add(name, cell);
        NoteForOrder(name, isAdded: true);
        return _found = first = cell;
    }

    public void Remove(Cell cell)
    {
        _cells.Remove(cell.Name);
        NoteForOrder(cell.Name, isAdded: false);
        ref var link = ref _leaves![leafOf(cell.Name)];
        while (link != cell)
            link = ref link!.Next;
        (link, cell.Next, _found) = (cell.Next, null, null);
        if (_cells.Count < _cells.Capacity / 8)
            _cells.TrimExcess(_cells.Count * 2);
    }

    /// <summary>The names in order. This call does the sorting, so that neither a write nor a restart has to.</summary>
    /// <param name="nameOf">Gives the part of a name that decides the order. It must be the same in each call.</param>
    public OrderedNames Ordered(Func<string, ReadOnlySpan<char>> nameOf)
    {
        _ordered ??= new OrderedNames(_cells.Keys, nameOf);
        while (_unordered.TryDequeue(out var change))
        {
            if (change.IsAdded)
                _ordered.Add(change.Name);
            else
                _ordered.Remove(change.Name);
        }

        return _ordered;
    }

    public bool HasLeaf(int leaf) => _leaves?[leaf] is not null;

    public IEnumerable<Cell> InLeaf(int leaf) => _leaves?[leaf] is { } first ? Chain(first) : [];

    private static IEnumerable<Cell> Chain(Cell first)
    {
        for (var cell = first; cell is not null; cell = cell.Next)
            yield return cell;
    }

    private void NoteForOrder(string name, bool isAdded)
    {
        if (_ordered is null)
            return;
        _unordered.Enqueue((name, isAdded));

        // Sorting all names again now costs less than applying the changes, and there may never be another listing.
        if (_unordered.Count > Count / 4)
        {
            _ordered = null;
            _unordered.Clear();
            _unordered.TrimExcess();
        }
    }

    internal sealed class Cell(string name)
    {
        internal T Value = default!;
        internal Cell? Next;

        public string Name => name;

        /// <summary>The timestamp of its last change; 0 when that was before the silo started.</summary>
        public long ChangedAt { get; set; }
    }
}
