using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>Stores a join's rows individually, so that an epoch writes only the changed rows, however many a key has.</summary>
internal sealed class JoinStore
{
    private const byte Dropped = 0;
    private const byte Unmatched = 1;
    private const byte Matched = 2;
    private readonly List<JoinRow> _changed = [];
    private Dictionary<(int Group, long Id), JoinRow> _loaded = [];
    private long _lastId;

    public long Count { get; private set; }

    public void Keep(JoinRow row)
    {
        (row.Id, row.IsKept) = (++_lastId, true);
        Count++;
        Changed(row);
    }

    public void Drop(JoinRow row)
    {
        row.IsKept = false;
        Count--;
        Changed(row);
    }

    public void Changed(JoinRow row)
    {
        if (!row.IsChanged)
        {
            row.IsChanged = true;
            _changed.Add(row);
        }
    }

    /// <summary>Ends an epoch, and returns the section to store.</summary>
    /// <param name="all">All kept rows, or null to store only the changes.</param>
    /// <param name="stamps">Receives the stamps of the section's events, if they are needed.</param>
    public byte[] Seal(IEnumerable<JoinRow>? all, RowWriter? stamps)
    {
        var to = new RowWriter();
        foreach (var row in all ?? _changed.Where(row => row.IsKept || row.IsStored))
        {
            to.Write((byte)KeyGroups.Of(row.Key));
            to.WriteNumber((ulong)row.Id);
            to.Write(!row.IsKept ? Dropped : row.IsMatched ? Matched : Unmatched);
            if (row.IsKept)
            {
                JoinRow.Write(to, row.Role, row.Key, new ItemTime(row.Time, row.Kind, row.Clock, 0), row.Value);
                to.WriteNumber((ulong)(long.MaxValue - row.Until));
                if (stamps is not null && row.Role == JoinRole.Event)
                    StampList.Write(stamps, row.Stamp);
            }
        }

        _changed.ForEach(row => (row.IsChanged, row.IsStored) = (false, true));
        _changed.Clear();
        return to.Written.ToArray();
    }

    public void Load(byte[] stored, StampList? stamps, Func<int, bool> isOwn)
    {
        for (var from = RowReader.Over(stored); !from.IsAtEnd;)
        {
            var (group, id, mark) = (from.ReadByte(), JoinRow.ReadNumber(from), from.ReadByte());
            var row = mark == Dropped ? null : JoinRow.Read(from);
            row?.Until = long.MaxValue - JoinRow.ReadNumber(from);
            row?.Stamp = row.Role == JoinRole.Event && stamps?.Next() is { Count: > 0 } stamp ? stamp.ToArray() : null;
            if (!isOwn(group))
                continue;

            if (row is null)
            {
                _loaded.Remove((group, id));
                continue;
            }

            (row.Id, row.IsMatched, row.IsKept, row.IsStored) = (id, mark == Matched, true, true);
            (_loaded[(group, id)], _lastId) = (row, Math.Max(_lastId, id));
        }
    }

    /// <summary>Returns the rows that remain after all sections are loaded.</summary>
    public IEnumerable<JoinRow> TakeLoaded()
    {
        (var rows, Count, _loaded) = (_loaded.Values, _loaded.Count, []);
        return rows;
    }
}
