using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Cluster.Data;
using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>Collects pairs for the silos that own their keys. Pairs of one key and window are folded before they are sent.</summary>
internal sealed class EdgeOutput(StreamFlow flow, StreamEdge edge, IGatheringNode node) : MapOutput
{
    private const int MessageBytes = 256 << 10;
    private readonly RowWriter _key = new();
    private readonly Folding _running = new(node, 0);

    // These keys begin with their window.
    private readonly Folding _windowed = new(node, TimeWindow.Bytes);
    private readonly Folding _rows = new(null, TimeWindow.Bytes);

    // The pairs of an item that may still be set aside.
    private readonly RowWriter? _pendingKeys = flow.Policy.MayUndo ? new() : null;
    private readonly List<(int End, long Value, Folding Table)> _pending = [];
    private readonly ItemOutcomes _outcomes = flow.Outcomes;

    public StreamEdge Edge { get; } = edge;

    /// <summary>Takes the place of the pairs when the edge leads to an <see cref="IOperatorNode"/>.</summary>
    public EventOutput? Events { get; set; }

    /// <summary>Multiplies the values: -1 retracts pairs, and 0 drops them.</summary>
    public int Sign { get; set; } = 1;

    internal override bool SupportsRetraction { get; } = flow.Code.IsRegrouped(edge.To)
        || (node is IOperatorNode && flow.Code.IsRunning(edge.From));

    /// <summary>About how many bytes are waiting.</summary>
    public long Bytes => Events?.Bytes ?? _running.Bytes + _windowed.Bytes + _rows.Bytes;

    /// <summary>How many pairs were emitted since the last epoch.</summary>
    public long Emitted { get; set; }

    public override void Emit(ReadOnlySpan<byte> key, long value)
    {
        if (Sign == 0)
            return;

        Emitted++;
        _outcomes.Used();
        if (flow.HasWindows)
            EmitInWindows(key, value);
        else
            Add(_running, key, value * Sign);
    }

    /// <summary>Applies the pending pairs of the current item.</summary>
    public void Accept()
    {
        Events?.Accept();
        var start = 0;
        foreach (var (end, value, table) in _pending)
        {
            table.Add(_pendingKeys!.Written[start..end], value);
            start = end;
        }

        Discard();
    }

    /// <summary>Drops the pending pairs of the current item.</summary>
    public void Discard()
    {
        Events?.Discard();
        _pending.Clear();
        _pendingKeys!.Length = 0;
    }

    /// <summary>Sends the pairs in blocks to the silos that own their keys, and clears the buffers.</summary>
    public void Take(StreamShare share, Action<int, byte[]> send)
    {
        var blocks = Array.ConvertAll(share.Silos, _ => new PairBlockWriter());
        var running = _running.Complete();
        for (var i = 0; i < running.Count; i++)
            Write(TimeWindow.Forever, running.KeyOf(i), running.ValueOf(i));

        foreach (var windowed in new[] { _windowed.Complete(), _rows.Complete() })
        {
            for (var i = 0; i < windowed.Count; i++)
                Write(TimeWindow.Read(windowed.KeyOf(i)), windowed.KeyOf(i)[TimeWindow.Bytes..], windowed.ValueOf(i));

            windowed.Clear();
        }

        foreach (var (silo, block) in blocks.Index().Where(block => block.Item.Length > 0))
            send(silo, block.Take());

        running.Clear();

        void Write(in TimeWindow window, ReadOnlySpan<byte> key, long value)
        {
            var silo = share.Owners[KeyGroups.Of(Stragglers.NameOf(node, window, key))];
            blocks[silo].Write(window, key, value);
            if (blocks[silo].Length >= MessageBytes)
                send(silo, blocks[silo].Take());
        }
    }

    private void EmitInWindows(ReadOnlySpan<byte> key, long value)
    {
        foreach (ref readonly var window in CollectionsMarshal.AsSpan(flow.Windows))
        {
            if (window.IsForever)
            {
                Add(_running, key, value * Sign);
                continue;
            }

            Add(_windowed, WithWindowPrefix(window, key), value);
            if (flow.Straggler is { } row)
            {
                flow.Straggler = null;
                WithWindowPrefix(window with { HasRows = true }, []);
                Stragglers.WriteKey(_key, key[..node.PlaceLength(key)], row);
                Add(_rows, _key.Written, 1);
            }
        }
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Add(Folding table, ReadOnlySpan<byte> key, long value)
    {
        if (_pendingKeys is null)
            table.Add(key, value);
        else
            Hold(table, key, value);
    }

    private void Hold(Folding table, ReadOnlySpan<byte> key, long value)
    {
        _pendingKeys!.Write(key);
        _pending.Add((_pendingKeys.Length, value, table));
    }

    private ReadOnlySpan<byte> WithWindowPrefix(in TimeWindow window, ReadOnlySpan<byte> key)
    {
        _key.Length = 0;
        window.Write(_key);
        _key.Write(key);
        return _key.Written;
    }

    /// <summary>Folds pairs into a table: one by one while it is small, then in batches. Without a node, it sums the values.</summary>
    private sealed class Folding(IGatheringNode? node, int windowBytes)
    {
        private readonly bool _sums = node?.Sums ?? true;
        private readonly PairTable _table = new();
        private readonly PairBatch _batch = new();

        public long Bytes => _table.Bytes + _batch.Count;

        public void Add(ReadOnlySpan<byte> key, long value)
        {
            if (!_table.IsLarge)
            {
                Fold(key, value);
                return;
            }

            _batch.Add(key, value);
            if (_batch.IsFull)
                Complete();
        }

        /// <summary>Folds the pending batch, and returns the table.</summary>
        public PairTable Complete()
        {
            _table.Prefetch(_batch);
            for (var i = 0; i < _batch.Count; i++)
                Fold(_batch.KeyOf(i), _batch.ValueOf(i));

            _batch.Clear();
            return _table;
        }

        private void Fold(ReadOnlySpan<byte> key, long value)
        {
            ref var folded = ref _table.ValueOf(_table.FindOrAdd(key, out var isNew));
            folded = isNew ? value : _sums ? checked(folded + value) : node!.Fold(key[windowBytes..], folded, value);
        }
    }
}
