using System.Runtime.InteropServices;
using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>Counts what becomes of a task's items, once for each item however many branches it takes.</summary>
internal sealed class ItemFates
{
    private Fate _fate;
    private string? _error;
    private EventCounts _counts;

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

        _counts += _fate.HasFlag(Fate.Late)
            ? new EventCounts { Late = 1, LateByIdleness = _fate.HasFlag(Fate.LateInAnyCase) ? 0 : 1 }
            : new EventCounts { Filtered = isEvent && _fate == Fate.None ? 1 : 0 };
        return null;
    }

    public void Add(EventCounts counts) => _counts += counts;

    /// <summary>Returns the counts since the last call.</summary>
    public EventCounts Take()
    {
        (var counts, _counts) = (_counts, default);
        return counts;
    }
}

/// <summary>Hands each item of a source or an operator to all that follow, or to none if one of their functions throws.</summary>
internal sealed class Branches<T>(StreamFlow flow) : Receiver<T>
{
    private readonly ItemFates _fates = flow.Fates;
    private readonly bool _mayUndo = flow.Policy.MayUndo;

    public List<Receiver<T>> Receivers { get; } = [];

    public override void Take(T item)
    {
        _fates.Begin();
        if (_mayUndo)
        {
            flow.Mark();
        }

        try
        {
            foreach (var receiver in CollectionsMarshal.AsSpan(Receivers))
            {
                receiver.Take(item);
            }
        }
        catch (Exception e) when (flow.HandlesErrors)
        {
            flow.Undo();
            flow.Fail(item, e);
            return;
        }

        if (_mayUndo)
        {
            flow.Accept();
        }

        if (!_fates.IsPlain && _fates.End(isEvent: flow.Part is not null) is { } error)
        {
            flow.SetAside(flow.LetterOf(item, error));
        }
    }

    public override void Complete() => Receivers.ForEach(receiver => receiver.Complete());
}
