using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>Counts the outcomes of a task's items. Each item counts once, however many branches it takes.</summary>
internal sealed class ItemOutcomes
{
    private Outcome _outcome;
    private string? _error;
    private EventCounts _counts;

    // A separate field for speed, because a filter may drop most events.
    private long _filtered;

    [Flags]
    private enum Outcome
    {
        None = 0,
        Used = 1,
        Late = 2,
        LateInAnyCase = 4,
        SetAside = 8,
    }

    /// <summary>Whether the current item reached a state or a result, and was neither late nor set aside.</summary>
    public bool IsPlain => _outcome == Outcome.Used;

    public void Begin() => _outcome = Outcome.None;

    public void Used() => _outcome |= Outcome.Used;

    public void Late(bool isByIdleness) => _outcome |= isByIdleness ? Outcome.Late : Outcome.Late | Outcome.LateInAnyCase;

    public void SetAside(string error) => (_outcome, _error) = (_outcome | Outcome.SetAside, error);

    /// <summary>Counts the current item. Returns why it was set aside, or null.</summary>
    /// <param name="isEvent">False for a result, which does not count as filtered.</param>
    public string? End(bool isEvent)
    {
        if (_outcome.HasFlag(Outcome.SetAside))
            return _error;

        if (_outcome.HasFlag(Outcome.Late))
            _counts += new EventCounts { Late = 1, LateByIdleness = _outcome.HasFlag(Outcome.LateInAnyCase) ? 0 : 1 };

        _filtered += isEvent && _outcome == Outcome.None ? 1 : 0;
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
    private readonly ItemOutcomes _outcomes = flow.Outcomes;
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
                    return;
            }
            catch (Exception e) when (flow.HandlesErrors)
            {
                flow.Undo();
                flow.Fail(items[Index], e);
                continue;
            }

            if (_mayUndo)
                flow.Accept();

            if (_outcomes.End(isEvent: flow.IsEvent) is { } error)
                flow.SetAside(flow.LetterOf(items[Index], error));
        }
    }

    public override void Complete() => Array.ForEach(_receivers, receiver => receiver.Complete());

    /// <summary>
    /// Forwards items from <see cref="Index"/>. Returns false if it stops after an item that must be accepted or counted.
    /// </summary>
    private bool TakePlain(ReadOnlySpan<T> items)
    {
        var (outcomes, receivers, mayUndo) = (_outcomes, _receivers, _mayUndo);
        if (mayUndo)
            flow.Mark();

        for (var index = Index; index < items.Length; Index = ++index)
        {
            outcomes.Begin();
            foreach (var receiver in receivers)
                receiver.Take(items[index]);

            if (mayUndo || !outcomes.IsPlain)
                return false;
        }

        return true;
    }
}
