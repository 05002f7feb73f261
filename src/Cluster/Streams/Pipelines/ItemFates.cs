using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>Counts what becomes of a task's items, once for each item however many branches it takes.</summary>
internal sealed class ItemFates
{
    private Fate _fate;
    private string? _error;
    private EventCounts _counts;

    // Apart from the others, since a filter may drop most events.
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

    /// <summary>Whether the item at work went into a state or a result, and nothing else is to be said of it.</summary>
    public bool IsPlain => _fate == Fate.Used;

    public void Begin() => _fate = Fate.None;

    public void Used() => _fate |= Fate.Used;

    public void Late(bool isByIdleness) => _fate |= isByIdleness ? Fate.Late : Fate.Late | Fate.LateInAnyCase;

    public void SetAside(string error) => (_fate, _error) = (_fate | Fate.SetAside, error);

    /// <summary>Counts the item at work. Returns why it was set aside, or null.</summary>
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

/// <summary>Hands each item of a source or an operator to all that follow, or to none if one of their functions throws.</summary>
internal sealed class Branches<T>(StreamFlow flow) : Receiver<T>
{
    private readonly ItemFates _fates = flow.Fates;
    private readonly bool _mayUndo = flow.Policy.MayUndo;
    private Receiver<T>[] _receivers = [];

    /// <summary>The index of the item at work.</summary>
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

    /// <summary>Hands items on from <see cref="Index"/>. False when it stops after one that has to be accepted or counted.</summary>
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
