using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>Counts the outcomes of a task's items. Each item counts once, however many branches it takes.</summary>
internal sealed class ItemFates
{
    private Fate _fate;
    private string? _error;
    private EventCounts _counts;

    // A separate field for speed, because a filter may drop most events.
    private long _filtered;

    [Flags]
    private enum Fate
    {
        None = 0,
        Used = 1,
        Late = 2,
        LateInAnyCase = 4,
        SetAside = 8,
    }

    /// <summary>Whether the current item reached a state or a result, and was neither late nor set aside.</summary>
    public bool IsPlain => _fate == Fate.Used;

    public void Begin() => _fate = Fate.None;

    public void Used() => _fate |= Fate.Used;

    public void Late(bool isByIdleness) => _fate |= isByIdleness ? Fate.Late : Fate.Late | Fate.LateInAnyCase;

    public void SetAside(string error) => (_fate, _error) = (_fate | Fate.SetAside, error);

    /// <summary>Counts the current item. Returns why it was set aside, or null.</summary>
    /// <param name="isEvent">False for a result, which does not count as filtered.</param>
    public string? End(bool isEvent)
    {
        if (_fate.HasFlag(Fate.SetAside))
        {
            return _error;
        }

        if (_fate.HasFlag(Fate.Late))
        {
            _counts += new EventCounts { Late = 1, LateByIdleness = _fate.HasFlag(Fate.LateInAnyCase) ? 0 : 1 };
        }

        _filtered += isEvent && _fate == Fate.None ? 1 : 0;
        return null;
    }

    /// <summary>Counts an event that an operator has dropped.</summary>
    public void Filter() => _filtered++;

    public void Add(EventCounts counts) => _counts += counts;

    /// <summary>Returns the counts since the last call.</summary>
    public EventCounts Take()
    {
        (var counts, _counts, _filtered) = (_counts with { Filtered = _counts.Filtered + _filtered }, default, 0);
        return counts;
    }
}

/// <summary>Passes each item of a source or operator to all downstream branches, or to none if a function throws.</summary>
internal sealed class Branches<T>(StreamFlow flow) : Receiver<T>
{
    private readonly ItemFates _fates = flow.Fates;
    private readonly bool _mayUndo = flow.Policy.MayUndo;
    private Receiver<T>[] _receivers = [];

    /// <summary>The index of the current item.</summary>
    public int Index { get; private set; }

    public void Add(Receiver<T> receiver) => _receivers = [.. _receivers, receiver];

    public override void Take(T item) => Take(new ReadOnlySpan<T>(in item));

    public void Take(ReadOnlySpan<T> items)
    {
        for (Index = 0; Index < items.Length; Index++)
        {
            try
            {
                if (TakePlain(items))
                {
                    return;
                }
            }
            catch (Exception e) when (flow.HandlesErrors)
            {
                flow.Undo();
                flow.Fail(items[Index], e);
                continue;
            }

            if (_mayUndo)
            {
                flow.Accept();
            }

            if (_fates.End(isEvent: flow.IsEvent) is { } error)
            {
                flow.SetAside(flow.LetterOf(items[Index], error));
            }
        }
    }

    public override void Complete() => Array.ForEach(_receivers, receiver => receiver.Complete());

    /// <summary>
    /// Forwards items from <see cref="Index"/>. Returns false if it stops after an item that must be accepted or counted.
    /// </summary>
    private bool TakePlain(ReadOnlySpan<T> items)
    {
        var (fates, receivers, mayUndo) = (_fates, _receivers, _mayUndo);
        if (mayUndo)
        {
            flow.Mark();
        }

        for (var index = Index; index < items.Length; Index = ++index)
        {
            fates.Begin();
            foreach (var receiver in receivers)
            {
                receiver.Take(items[index]);
            }

            if (mayUndo || !fates.IsPlain)
            {
                return false;
            }
        }

        return true;
    }
}
