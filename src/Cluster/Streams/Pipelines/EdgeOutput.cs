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

    public StreamEdge Edge { get; } = edge;

    /// <summary>About how many bytes are waiting.</summary>
    public long Bytes => _running.Bytes + _windowed.Bytes;

    /// <summary>How many pairs were emitted since the last epoch.</summary>
    public long Emitted { get; set; }

    public override void Emit(ReadOnlySpan<byte> key, long value)
    {
        Emitted++;
        foreach (ref readonly var window in CollectionsMarshal.AsSpan(flow.Windows))
        {
            if (window.IsForever)
            {
                _running.Add(key, value);
            }
            else
            {
                _windowed.Add(Behind(window, key), value);
            }
        }
    }

    /// <summary>Hands out the pairs in blocks, each for one silo, and begins anew.</summary>
    /// <param name="share">Says which silo owns which key group.</param>
    /// <param name="send">Takes a silo's number and a block.</param>
    public void Take(StreamShare share, Action<int, byte[]> send)
    {
        var blocks = Array.ConvertAll(share.Silos, _ => new PairBlockWriter());
        var (running, windowed) = (_running.Complete(), _windowed.Complete());
        for (var i = 0; i < running.Count; i++)
        {
            Write(TimeWindow.Forever, running.KeyOf(i), running.ValueOf(i));
        }

        for (var i = 0; i < windowed.Count; i++)
        {
            Write(TimeWindow.Read(windowed.KeyOf(i)), windowed.KeyOf(i)[TimeWindow.Bytes..], windowed.ValueOf(i));
        }

        foreach (var (silo, block) in blocks.Index().Where(block => block.Item.Length > 0))
        {
            send(silo, block.Take());
        }

        running.Clear();
        windowed.Clear();

        void Write(in TimeWindow window, ReadOnlySpan<byte> key, long value)
        {
            var silo = share.Owners[KeyGroups.Of(node, key)];
            blocks[silo].Write(window, key, value);
            if (blocks[silo].Length >= MessageBytes)
            {
                send(silo, blocks[silo].Take());
            }
        }
    }

    private ReadOnlySpan<byte> Behind(in TimeWindow window, ReadOnlySpan<byte> key)
    {
        _key.Length = 0;
        window.Write(_key);
        _key.Write(key);
        return _key.Written;
    }

    /// <summary>Folds pairs into a table: at once while it is small, and then in batches.</summary>
    private sealed class Folding(IGatheringNode node, int windowBytes)
    {
        private readonly bool _sums = node.Sums;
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
            {
                Complete();
            }
        }

        /// <summary>Folds what waits, and returns the table.</summary>
        public PairTable Complete()
        {
            _table.Prefetch(_batch);
            for (var i = 0; i < _batch.Count; i++)
            {
                Fold(_batch.KeyOf(i), _batch.ValueOf(i));
            }

            _batch.Clear();
            return _table;
        }

        private void Fold(ReadOnlySpan<byte> key, long value)
        {
            ref var folded = ref _table.ValueOf(_table.FindOrAdd(key, out var isNew));
            folded = isNew ? value : _sums ? checked(folded + value) : node.Fold(key[windowBytes..], folded, value);
        }
    }
}
