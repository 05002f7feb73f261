using System.Runtime.CompilerServices;
using Cluster.Data.Pipelines;

namespace Cluster.Streams.Pipelines;

/// <summary>Collects the records for an <see cref="IOperatorNode"/>, in order for each silo. The operator defines their format.</summary>
internal sealed class EventOutput(StreamFlow flow, EdgeOutput edge)
{
    /// <summary>A block ends with the record that takes it to this size, which keeps it off the large object heap.</summary>
    public const int BlockBytes = 80_000;

    private readonly ItemOutcomes _outcomes = flow.Outcomes;
    private readonly Stamper? _stamper = OrderPlan.ReceivesStamps(flow.Code, edge.Edge.To) ? flow.Stamper : null;
    private readonly List<(int Silo, byte[] Block, byte[]? Stamps)> _full = [];

    // The start offsets of the current item's records, in case the item is set aside.
    private readonly Stack<(RowWriter Block, int Length)>? _pending = flow.Policy.MayUndo ? [] : null;
    private RowWriter[]? _blocks;
    private RowWriter[]? _stamps;
    private int[]? _owners;

    /// <summary>1 if the current item is added, -1 if it is retracted, and 0 if the operator must ignore it.</summary>
    public int Sign => edge.Sign;

    /// <summary>Whether the operator sorts the records by event time, so that their stamps must begin with it.</summary>
    public bool SortsByTime { get; set; }

    public long Bytes => _full.Sum(full => (long)full.Block.Length + (full.Stamps?.Length ?? 0)) + BytesOf(_blocks) + BytesOf(_stamps);

    /// <summary>Begins a record for the silo that owns a key group.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public RowWriter To(int keyGroup) => Begin((_owners ??= flow.Run.Share.Owners)[keyGroup]);

    /// <summary>Begins a record that stays on this silo.</summary>
    public RowWriter ToSelf() => Begin(flow.Run.Share.Index);

    public void Accept() => _pending!.Clear();

    public void Discard()
    {
        while (_pending!.TryPop(out var record))
            record.Block.Length = record.Length;
    }

    /// <summary>Sends all blocks, each with the number of its silo and its stamps.</summary>
    public void Take(Action<int, byte[], byte[]?> send)
    {
        for (var silo = 0; silo < _blocks?.Length; silo++)
            End(silo);

        _full.ForEach(full => send(full.Silo, full.Block, full.Stamps));
        _full.Clear();
    }

    private static long BytesOf(RowWriter[]? blocks) => blocks?.Sum(block => (long)block.Length) ?? 0;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private RowWriter Begin(int silo)
    {
        var block = (_blocks ??= NewBlocks())[silo];
        if (block.Length >= BlockBytes && _pending is not { Count: > 0 })
            End(silo);

        if (_stamper is not null)
            Stamp(silo, block.Length);

        _pending?.Push((block, block.Length));
        _outcomes.Used();
        edge.Emitted++;
        return block;
    }

    private void Stamp(int silo, int offset)
    {
        var stamps = (_stamps ??= NewBlocks())[silo];
        _pending?.Push((stamps, stamps.Length));
        StampList.Write(stamps, _stamper!.Next(SortsByTime ? flow.Time.Ticks : null), offset);
    }

    private RowWriter[] NewBlocks() => Array.ConvertAll(flow.Run.Share.Silos, _ => new RowWriter());

    private void End(int silo)
    {
        if (_blocks![silo] is { Length: > 0 } block)
        {
            var copy = GC.AllocateUninitializedArray<byte>(block.Length);
            block.Written.CopyTo(copy);
            _full.Add((silo, copy, _stamps?[silo].Written.ToArray()));
            _stamps?[silo].Length = 0;
            block.Length = 0;
        }
    }
}
