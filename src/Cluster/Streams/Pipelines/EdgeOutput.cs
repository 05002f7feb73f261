using System.Runtime.InteropServices;
using Cluster.Data;
using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>Collects pairs for the silos that own their keys. Pairs of one key and window are folded before they are sent.</summary>
internal sealed class EdgeOutput(StreamFlow flow, StreamEdge edge, IGatheringNode node) : MapOutput
{
    private const int MessageBytes = 256 << 10;
    private readonly bool _sums = node.Sums;
    private readonly RowWriter _key = new();
    private readonly PairTable _running = new();

    // These keys begin with their window.
    private readonly PairTable _windowed = new();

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
            var table = window.IsForever ? _running : _windowed;
            ref var folded = ref table.ValueOf(table.FindOrAdd(window.IsForever ? key : Behind(window, key), out var isNew));
            folded = isNew ? value : _sums ? checked(folded + value) : node.Fold(key, folded, value);
        }
    }

    /// <summary>Hands out the pairs in blocks, each for one silo, and begins anew.</summary>
    /// <param name="share">Says which silo owns which key group.</param>
    /// <param name="send">Takes a silo's number and a block.</param>
    public void Take(StreamShare share, Action<int, byte[]> send)
    {
        var blocks = Array.ConvertAll(share.Silos, _ => new PairBlockWriter());
        for (var i = 0; i < _running.Count; i++)
        {
            Write(TimeWindow.Forever, _running.KeyOf(i), _running.ValueOf(i));
        }

        for (var i = 0; i < _windowed.Count; i++)
        {
            Write(TimeWindow.Read(_windowed.KeyOf(i)), _windowed.KeyOf(i)[TimeWindow.Bytes..], _windowed.ValueOf(i));
        }

        foreach (var (silo, block) in blocks.Index().Where(block => block.Item.Length > 0))
        {
            send(silo, block.Take());
        }

        _running.Clear();
        _windowed.Clear();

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
}
