using System.Text.Json;
using Cluster.Silo.Streams.Inputs.Changes;
using Cluster.Silo.Streams.Mirrors.Selection;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Mirrors;

/// <summary>The state of a mirror's feed, and the events that lead the sink to it. A change of a copy's state adds its heading.</summary>
internal sealed class MirrorEvents(MirrorPlan plan, LogPosition start)
{
    /// <summary>
    /// The <see cref="DatabaseRow.Table"/> of the event after each part of a transaction, of that after its last part, and of the first
    /// event of a batch, which has the names of the copies.
    /// </summary>
    public const int Continues = -1, Ends = -2, Names = -3;

    private readonly List<MirroredTable> _tables = [.. start.Mirror?.Tables ?? []];
    private List<RowChange<DatabaseRow>> _events = [];
    private bool _isWithin = start.IsPartial;

    public MirrorPlan Plan => plan;

    /// <summary>Whether a statement has created or changed the plan since the position was stored.</summary>
    public bool IsRevised { get; } = start.Mirror?.Revision != plan.Stream.Revision;

    /// <summary>The place in the log. It is valid if <see cref="LogPosition.IsCopied"/> is set.</summary>
    public LogPosition At { get; set; } = start;

    public IReadOnlyList<MirroredTable> Tables => _tables;

    public Exclusions Exclusions { get; } = new(plan.Output, start.Mirror?.LeftOut ?? []);

    public string? Publication { get; set; } = start.Mirror?.Publication;

    public DateTimeOffset? CaughtUpAt { get; set; } = start.Mirror?.CaughtUpAt;

    public void Add(MirroredTable copy)
    {
        _tables.Add(copy);
        AddHeading(_tables.Count - 1, CopyHeading.Of(copy));
    }

    public void Set(int number, MirroredTable next)
    {
        var (before, heading) = (CopyHeading.Of(_tables[number]), CopyHeading.Of(next));
        _tables[number] = next;
        if (before with { Columns = heading.Columns } != heading || !before.Columns.SequenceEqual(heading.Columns))
            AddHeading(number, heading);
    }

    /// <summary>Sets a copy's state, and removes all its rows.</summary>
    public void Clear(int number, MirroredTable next) => AddHeading(number, CopyHeading.Of(_tables[number] = next), ChangeKind.Clear);

    /// <summary>Ends a copy, and drops its table.</summary>
    public void Drop(int number) => Clear(number, _tables[number].Waiting() with { Phase = CopyPhase.Removed });

    public void Remove(int number, string condition) => AddHeading(number, CopyHeading.Of(_tables[number]) with { Removes = condition });

    public void Compare(int number, CopyChecksum checksum)
    {
        _tables[number] = _tables[number] with { Doubt = null, Comparison = checksum };
        AddHeading(number, CopyHeading.Of(_tables[number]) with { Checksum = checksum });
    }

    /// <summary>Notes a snapshot's last row.</summary>
    public void Advance(int number, string?[] row, int count)
    {
        var copy = _tables[number];
        string[]? key = copy.Shape!.Keys == 0 ? null : [.. row.Take(copy.Shape.Keys).Select(value => value!)];
        _tables[number] = copy with { Key = key, Copied = copy.Copied + count };
    }

    public void AddRow(int number, byte[]? before, byte[]? after)
    {
        var kind = (before, after) switch { (null, _) => ChangeKind.Insert, (_, null) => ChangeKind.Delete, _ => ChangeKind.Update };
        if (before is not null || after is not null)
            _events.Add(new(kind, before is null ? null : new(number, before), after is null ? null : new(number, after), At.Time));
    }

    /// <summary>A batch is never cut. The numbers of the copies may change after it.</summary>
    public ChangeBatch<DatabaseRow> TakeBatch(string? waiting)
    {
        var isMarked = At.IsPartial ? _events.Count > 0 : _isWithin;
        if (isMarked)
            _events.Add(new(ChangeKind.Insert, null, new(At.IsPartial ? Continues : Ends, [])));

        if (_events.Count > 0)
            _events.Insert(0, new(ChangeKind.Insert, null, new(Names, [], JsonSerializer.Serialize(_tables.Select(copy => copy.Name)))));

        _isWithin = At.IsPartial;
        var batch = new ChangeBatch<DatabaseRow>(_events, WritePosition(), waiting);
        _events = [];
        return batch;
    }

    /// <summary>Forgets the copies that were removed. Call it between two batches.</summary>
    public void Prune() => _tables.RemoveAll(copy => copy.Phase == CopyPhase.Removed);

    public string WritePosition()
    {
        var tables = _tables.FindAll(copy => copy.Phase != CopyPhase.Removed);
        var mirror = new MirrorState(tables, plan.Stream.Revision, Publication, CaughtUpAt) { LeftOut = Exclusions.Known };
        return (At with { Mark = null, OtherMarks = [], Key = null, Mirror = mirror }).Write();
    }

    private void AddHeading(int number, CopyHeading heading, ChangeKind kind = ChangeKind.Insert) =>
        _events.Add(new(kind, null, new(number, [], heading.Write()), At.Time));
}
