using System.Runtime.CompilerServices;
using Cluster.Data.Pipelines;

namespace Cluster.Streams.Pipelines;

/// <summary>Collects the records for an <see cref="IOperatorNode"/>, in order for each silo. The operator defines their format.</summary>
internal sealed class EventOutput(StreamFlow flow, EdgeOutput edge)
{
    /// <summary>A block ends with the record that takes it to this size, which keeps it off the large object heap.</summary>
    public const int BlockBytes = 80_000;

    private readonly ItemFates _fates = flow.Fates;
    private readonly List<(int Silo, byte[] Block)> _full = [];

    // Where each record begins of an item that may still be set aside.
    private readonly Stack<(RowWriter Block, int Length)>? _pending = flow.Policy.MayUndo ? [] : null;
    private RowWriter[]? _blocks;
    private int[]? _owners;

    /// <summary>1 if the item at work is added, -1 if it is retracted, and 0 if the operator must ignore it.</summary>
    public int Sign => edge.Sign;

    public long Bytes => _full.Sum(full => (long)full.Block.Length) + (_blocks?.Sum(block => (long)block.Length) ?? 0);

    /// <summary>Begins a record for the silo that owns a key group.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public RowWriter To(int keyGroup) => Begin((_owners ??= flow.Run.Share.Owners)[keyGroup]);

    /// <summary>Begins a record that stays on this silo.</summary>
    public RowWriter ToSelf() => Begin(flow.Run.Share.Index);

    public void Accept() => _pending!.Clear();

    public void Discard()
    {
        while (_pending!.TryPop(out var record))
        {
            record.Block.Length = record.Length;
        }
    }

    /// <summary>Sends all blocks, each with the number of its silo.</summary>
    public void Take(Action<int, byte[]> send)
    {
        for (var silo = 0; silo < _blocks?.Length; silo++)
        {
            End(silo);
        }

        _full.ForEach(full => send(full.Silo, full.Block));
        _full.Clear();
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private RowWriter Begin(int silo)
    {
        var block = (_blocks ??= NewBlocks())[silo];
        if (block.Length >= BlockBytes && _pending is not { Count: > 0 })
        {
            End(silo);
        }

        _pending?.Push((block, block.Length));
        _fates.Used();
        edge.Emitted++;
        return block;
    }

    private RowWriter[] NewBlocks() => Array.ConvertAll(flow.Run.Share.Silos, _ => new RowWriter());

    private void End(int silo)
    {
        if (_blocks![silo] is { Length: > 0 } block)
        {
            var copy = GC.AllocateUninitializedArray<byte>(block.Length);
            block.Written.CopyTo(copy);
            _full.Add((silo, copy));
            block.Length = 0;
        }
    }
}
