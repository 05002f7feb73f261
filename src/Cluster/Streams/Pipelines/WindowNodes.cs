using Cluster.Data;
using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>Assigns events to windows.</summary>
internal interface IWindowNode
{
    WindowSettings Settings { get; }
}

/// <summary>Assigns items to windows for the downstream operators.</summary>
internal sealed class WindowNode<T>(NodeParts parts) : Node<T>(parts), IWindowNode
{
    public WindowSettings Settings { get; } = WindowSettings.Read(parts.Settings);

    public override void Connect(Flow flow, Receiver<T> next)
    {
        var stream = (StreamFlow)flow;
        if (Settings.IsLate && stream.Code.LatenessTaskOf(this) is { } judge)
        {
            // A straggler that an earlier build stored with another type is counted, but cannot be emitted.
            var (branch, (form, rows)) = (new Branches<T>(stream), LateRows(stream));
            branch.Add(next);
            stream.ReadLate(
                judge, row => branch.Take(row.AsSpan().StartsWith(form) ? [rows.Read(RowReader.Over(row[form.Length..]))] : []));
        }
        else
        {
            flow.Connect(Input<T>(), new Windowing(stream, Settings, stream.Code.KeepsLate(this) ? LateRows(stream) : null, next));
        }
    }

    /// <summary>The type tag and the codec with which sessions store events that may be late.</summary>
    private (byte[] Form, Codec<T> Rows) LateRows(StreamFlow flow)
    {
        var layout = ((Node)flow.Code.NodeOf(flow.Code.LatenessTaskOf(this)!.Value)).Parts.LayoutOf(StoredType.Late);
        return (Convert.FromHexString(layout?.Name ?? StreamPieces.FormOf(typeof(T))), flow.Rows.Get<T>(layout));
    }

    private sealed class Windowing(StreamFlow flow, WindowSettings settings, (byte[] Form, Codec<T> Rows)? late, Receiver<T> next)
        : Receiver<T>
    {
        private readonly FixedWindows? _fixed = settings.IsSession ? null : new(settings);
        private readonly List<TimeWindow> _windows = [];
        private readonly RowWriter _row = new();

        public override void Take(T item)
        {
            var time = flow.Time;
            _windows.Clear();
            if (_fixed is not null)
                _fixed.AddOpen(_windows, time.Ticks, time.Kind, time.Clock);
            else
                AddSession(item, time);

            if (_windows.Count == 0)
            {
                flow.Outcomes.Late(isByIdleness: IsInTimeByItsInput(time));
                if (settings.IsLate)
                    next.Take(item);
            }
            else if (!settings.IsLate)
            {
                var before = flow.Windows;
                flow.Windows = _windows;
                next.Take(item);
                flow.Windows = before;
            }
        }

        public override void Complete() => next.Complete();

        /// <summary>Only the key's owner can determine whether an event older than the clock falls into an open session.</summary>
        private void AddSession(T item, in ItemTime time)
        {
            var mayBeLate = time.Ticks + settings.Size <= time.Clock;
            if (mayBeLate && settings.IsLate)
                return;

            _windows.Add(time.Ticks >= time.Clock
                ? new TimeWindow(time.Ticks, time.Ticks + settings.Size, time.Kind, Merges: true)
                : Stragglers.WindowOf(time.Ticks, time.Kind, time.Clock));
            if (mayBeLate)
            {
                _row.Length = 0;
                _row.Write(IsInTimeByItsInput(time) ? (byte)1 : (byte)0);
                if (late is var (form, rows))
                {
                    _row.Write(form);
                    rows.Write(_row, item);
                }

                flow.Straggler = _row.Written.ToArray();
            }
        }

        private bool IsInTimeByItsInput(in ItemTime time)
        {
            List<TimeWindow> open = [];
            _fixed?.AddOpen(open, time.Ticks, time.Kind, time.Own);
            var hasOpenWindow = open.Count > 0 || (_fixed is null && time.Ticks + settings.Size > time.Own);
            return flow.IsEvent && hasOpenWindow;
        }
    }
}

/// <summary>Groups in windows: <see cref="GroupNode{TKey, T, TResult}"/> with groups that know their window.</summary>
internal sealed class WindowGroupNode<TKey, T, TResult>(NodeParts parts) : GatheringNode<TResult>(parts)
{
    private readonly GroupNode<TKey, T, TResult> _any = new(parts);

    public override bool Sums => false;

    public override Type KeyType => typeof(TKey);

    public override void Feed(Flow flow, MapOutput output) => Within((StreamFlow)flow).Feed(flow, output);

    public override PairReceiver Drain(Flow flow, Receiver<TResult> next) => Within((StreamFlow)flow).Drain(flow, next);

    public override long Fold(ReadOnlySpan<byte> key, long left, long right) => _any.Fold(key, left, right);

    public override int PlaceLength(ReadOnlySpan<byte> key) => _any.PlaceLength(key);

    private GroupNode<TKey, T, TResult> Within(StreamFlow flow)
    {
        var selector = (Func<WindowGroup<TKey, T>, TResult>)Parts.Functions[1];
        var zone = EventTime.WindowsOf(this)?.FindZone();
        Func<Group<TKey, T>, TResult> windowed = group => selector(new WindowGroup<TKey, T>(group, flow.Windows[0], zone));
        return new(Parts with { Functions = [Parts.Functions[0], windowed] }) { Written = selector };
    }
}

/// <summary>Marks <see cref="WindowDistinctNode{T}"/>.</summary>
internal interface IDistinctNode;

/// <summary>
/// Emits the distinct items of each window. If more windows follow, a pair's value encodes the item's earliest time as a negative number.
/// With any other value, the item gets the time of the window's end.
/// </summary>
internal sealed class WindowDistinctNode<T>(NodeParts parts) : GatheringNode<T>(parts), IDistinctNode
{
    private const long Offset = 1L << 62;
    private readonly DistinctNode<T> _any = new(parts);

    public override bool Sums => false;

    public override Type KeyType => typeof(T);

    public override void Feed(Flow flow, MapOutput output) =>
        _any.Feed(flow, ((StreamFlow)flow).Code.Timelines.KeepsTime(this) ? new Dating((StreamFlow)flow, output) : output);

    public override PairReceiver Drain(Flow flow, Receiver<T> next) => Merged(new Dated((StreamFlow)flow, _any.DrainEach(flow, next)));

    public override int PlaceLength(ReadOnlySpan<byte> key) => _any.PlaceLength(key);

    public override long Fold(ReadOnlySpan<byte> key, long left, long right) => Math.Min(left, right);

    private sealed class Dating(StreamFlow flow, MapOutput output) : MapOutput
    {
        public override void Emit(ReadOnlySpan<byte> key, long value) => output.Emit(key, flow.Time.Ticks - Offset);
    }

    private sealed class Dated(StreamFlow flow, PairReceiver items) : PairReceiver
    {
        public override void Take(ReadOnlySpan<byte> key, long value)
        {
            flow.Time = flow.Time with { Ticks = value < 0 ? value + Offset : flow.Windows[0].End - 1 };
            items.Take(key, value);
        }

        public override void Complete() => items.Complete();
    }
}
