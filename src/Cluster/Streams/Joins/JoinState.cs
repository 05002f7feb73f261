using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>The base class of join states, which receive and store rows and project matching pairs.</summary>
internal abstract class JoinState<TLeft, TRight, T>(Node<T> node, Delegate selector, long epoch) : OperatorState(epoch)
{
    private readonly Func<TLeft, TRight?, T> _selector = (Func<TLeft, TRight?, T>)selector;
    private readonly RowReader _value = new();
    private Codec<TLeft> _lefts = null!;
    private Codec<TRight> _rights = null!;
    private Branches<T> _results = null!;

    public override long Count => Store.Count;

    protected JoinStore Store { get; } = new();

    protected StreamFlow Flow { get; private set; } = null!;

    /// <summary>All rows that the join keeps.</summary>
    protected abstract IEnumerable<JoinRow> Rows { get; }

    public override void Load(byte[] stored, Func<int, bool> isOwn, long watermark) =>
        Store.Load(stored, StampList.Over(SectionStamps), isOwn);

    public override void Start(StreamFlow flow)
    {
        (Flow, _results) = (flow, flow.BranchesOf(node));
        _lefts = flow.Rows.Get<TLeft>(node.Parts.LayoutOf(StoredType.Left));
        _rights = flow.Rows.Get<TRight>(node.Parts.LayoutOf(StoredType.Right));
        foreach (var row in Store.TakeLoaded())
            Index(row);
    }

    public override void Add(byte[] block, byte[]? stamps)
    {
        var list = StampList.Over(stamps);
        for (var from = RowReader.Over(block); !from.IsAtEnd;)
        {
            Flow.Stamper?.Follow(list!.Next());
            Take(JoinRow.Read(from));
        }
    }

    protected override byte[] SealChanges(bool isWhole)
    {
        var stamps = Flow.Stamper is null ? null : new RowWriter();
        var stored = Store.Seal(isWhole ? Rows : null, stamps);
        SectionStamps = stamps?.Written.ToArray();
        return stored;
    }

    /// <summary>Gives the next results the position of an event that has waited until a time.</summary>
    protected void Resume(JoinRow row, long time)
    {
        if (row.Stamp is null)
            Flow.Stamper?.BeginUnstamped(time);
        else
            Flow.Stamper?.Resume(row.Stamp);
    }

    /// <summary>Processes a row that has arrived.</summary>
    protected abstract void Take(JoinRow row);

    /// <summary>Adds a kept row to the join's indexes.</summary>
    protected abstract void Index(JoinRow row);

    /// <summary>Describes a pair for a dead letter. The result must be the same on replay, or the pair cannot be skipped.</summary>
    protected abstract object? Describe(TLeft left, TRight? right);

    protected TRight ReadRight(JoinRow row) => Read(_rights, row);

    /// <summary>Emits the result of a pair at a time. Later windows judge by <paramref name="clock"/> whether it is late.</summary>
    protected void Emit(JoinRow left, JoinRow? right, long time, long clock = 0)
    {
        // Pairs of one key and time come in any order. A simulation sorts them, so that its runs can be compared.
        Flow.BeginResults(Flow.Run.IsSimulated ? [.. left.Key, .. left.Value, .. right?.Value ?? []] : left.Key, time, left.Kind);
        Flow.Time = Flow.Time with { Own = clock };
        var (first, second) = (Read(_lefts, left), right is null ? default : ReadRight(right));
        T result;
        try
        {
            result = _selector(first, second);
        }
        catch (Exception e) when (Flow.HandlesErrors)
        {
            Flow.Fail(Describe(first, second), e);
            return;
        }

        _results.Take(result);
    }

    private TValue Read<TValue>(Codec<TValue> codec, JoinRow row)
    {
        _value.Load(row.Value);
        return codec.Read(_value);
    }
}
