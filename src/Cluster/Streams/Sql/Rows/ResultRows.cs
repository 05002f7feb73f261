using System.Text;
using Cluster.Data.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>A silo's share of the result of a <see cref="RowPlan"/>, for the view and the sink.</summary>
internal sealed class ResultRows(RowQuerySettings settings, RowStore store)
{
    private const long MaxFinalBytes = 64 << 20;

    private readonly RowPlan _plan = settings.Plan;
    private readonly StoredRows _held = store.NewTable(holdsChanges: true);
    private readonly StoredRows _changing = store.NewTable(expires: !settings.Plan.Changes);

    /// <summary>Rows that no longer change, until KEEP elapses. A row without a column marks rows that exceeded the limit.</summary>
    private readonly StoredRows _final = store.NewTable(expires: settings.Keep is not null);

    /// <summary>What the last epoch changed in the view. Readers see the epoch before until this one is committed.</summary>
    private List<CountedRow> _last = [];

    public static string JsonOf(CountedRow row) => Encoding.UTF8.GetString(TextValues.First(TextValues.Skip(row.Row)));

    /// <summary>Keeps an epoch's changes back, because they are not those of any whole input.</summary>
    public void Hold(RowTable changes)
    {
        _last = [];
        _held.AddAll(changes.All);
    }

    /// <summary>Applies an epoch's changes and those that were kept back. Returns the changes for the sink.</summary>
    public List<CountedRow> Apply(RowEpoch epoch, long watermark, bool hasSink)
    {
        var (changes, rows) = (epoch.Changes[_plan.Result], new List<CountedRow>());
        changes.AddAll(_held.Take());
        _last = [];
        if (!_plan.IsAppendOnly)
        {
            Change(_changing, changes.All.OrderBy(row => row.Count > 0));
            ThrowIfKeyRepeats(changes.Keys);
        }

        if (_plan.IsAppendOnly || _plan.Changes)
            rows.AddRange(changes.All);

        foreach (var row in _changing.FindDue(watermark))
        {
            Change(_changing, [row.Negate()]);
            rows.Add(row);
        }

        if (!_plan.Changes && settings.Keep != TimeSpan.Zero)
            Keep(rows, epoch, hasSink);

        return rows;
    }

    /// <summary>Returns the view's JSON lines, now or before the last epoch.</summary>
    /// <exception cref="ClusterException">The stream does not have all rows.</exception>
    public byte[] Read(bool isEarlier)
    {
        var (lines, undone) = (new RowWriter(), new RowTable());
        undone.AddAll(isEarlier ? _last : [], -1);
        foreach (var row in _changing.All.Concat(_final.All))
        {
            if (undone.Contains(row.Key))
                undone.Add(row);
            else
                Write(row);
        }

        undone.All.ToList().ForEach(Write);
        return lines.Written.ToArray();

        void Write(CountedRow row)
        {
            var json = TextValues.First(TextValues.Skip(row.Row));
            for (var left = json.IsEmpty ? throw TooMany() : row.Count; left > 0; left--)
            {
                lines.Write(json);
                lines.Write((byte)'\n');
                ViewRows.ThrowIfTooLarge(settings.Stream, lines.Length);
            }
        }
    }

    private void Keep(List<CountedRow> rows, RowEpoch epoch, bool hasSink)
    {
        Change(_final, _final.FindDue(epoch.Now).Select(row => row.Negate()));
        Change(_final, rows.Select(row => row with { Row = TextValues.Prepend(epoch.KeptUntil, TextValues.Skip(row.Row)) }));
        if (_final.Bytes > MaxFinalBytes)
        {
            var dropped = hasSink || settings.Keep is not null ? _final.All.ToList() : throw TooMany();
            Change(_final, dropped.Select(row => row.Negate()).Append(new(dropped[0].Key, TextValues.Prepend(epoch.KeptUntil, []), 1)));
        }
    }

    private void Change(StoredRows table, IEnumerable<CountedRow> changes)
    {
        foreach (var change in changes)
        {
            table.Add(change);
            _last.Add(change);
        }
    }

    private void ThrowIfKeyRepeats(IEnumerable<byte[]> keys)
    {
        if (_plan.Tables[^1].Keys > 0 && keys.Select(_changing.Of).FirstOrDefault(same => same.Sum(row => row.Count) > 1) is { } rows)
        {
            throw new ClusterException($"Two rows of the result have the same KEY, and would overwrite each other: {JsonOf(rows[0])} and "
                + $"{JsonOf(rows[^1])}. Create the stream again, with all columns that identify a row in KEY.");
        }
    }

    private ClusterException TooMany() => new($"The view {settings.Stream} would have more than {MaxFinalBytes >> 20} MiB of rows. "
        + "Read them from a sink, or create the stream with a shorter KEEP.");
}
