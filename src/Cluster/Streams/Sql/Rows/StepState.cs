using Cluster.Streams.Protocol;

namespace Cluster.Streams.Pipelines;

/// <summary>A silo's keys of one step. Keys on whose values the query fails keep their changes, and are tried again later.</summary>
internal abstract class StepState
{
    /// <summary>A run gets whole keys, up to about this size.</summary>
    private const long RunBytes = 16 << 20;

    private const long MaxRunBytes = 256 << 20;

    /// <summary>The size of a row's tag and lengths in a run.</summary>
    private const int RowOverhead = 16;

    private readonly RowStore _store;
    private readonly StoredRows[] _failed;

    protected StepState(RowPlan plan, RowStep step, RowStore store)
    {
        (Plan, Step, _store) = (plan, step, store);
        _failed = Array.ConvertAll(step.Inputs, _ => store.NewTable(holdsChanges: true));
    }

    public RowStep Step { get; }

    /// <summary>Whether the step must run again when a joined table changes.</summary>
    public virtual bool WaitsForTables => false;

    protected RowPlan Plan { get; }

    public static StepState Of(RowPlan plan, RowStep step, RowStore store) => step.Kind switch
    {
        RowStepKind.Map => new MapState(plan, step, store),
        RowStepKind.Join => new JoinStepState(plan, step, store),
        RowStepKind.Clock => new ClockStepState(plan, step, store),
        RowStepKind.Lookup => new LookupStepState(plan, step, store),
        _ => new GroupStepState(plan, step, store),
    };

    /// <summary>Whether the clock has reached some rows, so that the step must run without input.</summary>
    public virtual bool HasDue(long now) => false;

    /// <summary>Drops the rows that no change can reach anymore. Returns the number of events that this makes late.</summary>
    public virtual long Expire(long watermark) => 0;

    /// <summary>Turns the changes of the step's inputs into changes of its output. Returns the query's error, or null.</summary>
    public async Task<string?> RunAsync(RowEpoch epoch, StepRunner runner, CancellationToken cancellationToken)
    {
        var changes = Array.ConvertAll(Step.Inputs, input => epoch.Changes[input]);
        foreach (var (input, failed) in _failed.Index().Where(input => input.Item.Count > 0))
        {
            // Other steps may read the same changes.
            (var shared, changes[input]) = (changes[input], new RowTable());
            changes[input].AddAll(shared.All.Concat(failed.Take()));
        }

        Begin(changes, epoch);
        var (keys, rows, bytes, error) = (new List<byte[]>(), new List<StepRows>(), 0L, default(string));
        var touched = KeysOf(changes, epoch);
        foreach (var key in epoch.IsFirst && Step.RunsAtStart ? touched.DefaultIfEmpty([]) : touched)
        {
            var first = rows.Count;
            Collect(key, keys.Count, changes, rows);
            keys.Add(key);
            for (; first < rows.Count; first++)
                bytes += SizeOf(rows[first]);

            if (bytes >= RunBytes)
                await FlushAsync().ConfigureAwait(false);
        }

        await FlushAsync().ConfigureAwait(false);
        return error;

        async Task FlushAsync()
        {
            var hasWork = bytes > 0 || (Step.RunsAtStart && keys.Count > 0);
            var (lines, failure) = bytes > MaxRunBytes ? ([], $"The rows of one key have more than {MaxRunBytes >> 20} MiB.")
                : hasWork ? await runner(Step, rows, cancellationToken).ConfigureAwait(false)
                : ([], null);
            if (failure is not null && bytes == 0)
                throw new ClusterException(failure);

            if (failure is null)
                Apply(keys, changes, StepLines.Read(lines, Plan), epoch);

            foreach (var (input, failed) in failure is null ? [] : _failed.Index())
                failed.AddAll(keys.SelectMany(changes[input].Of));

            _store.ThrowIfTooLarge();
            (keys, rows, bytes, error) = ([], [], 0, error ?? failure);
        }
    }

    /// <summary>Applies KEEP before an epoch's changes.</summary>
    protected virtual void Begin(RowTable[] changes, RowEpoch epoch)
    {
    }

    /// <summary>The keys for which the query must run.</summary>
    protected virtual IEnumerable<byte[]> KeysOf(RowTable[] changes, RowEpoch epoch) =>
        changes is [var only] ? only.Keys : changes.SelectMany(table => table.Keys).Distinct(KeyComparer.Instance);

    /// <summary>Adds the rows that the query needs for a key, which has a number in its run. Changes no state.</summary>
    protected abstract void Collect(byte[] key, int number, RowTable[] changes, List<StepRows> rows);

    /// <summary>Updates the state and the output after a successful run.</summary>
    protected abstract void Apply(List<byte[]> keys, RowTable[] changes, List<StepLine> lines, RowEpoch epoch);

    private static long SizeOf(StepRows some)
    {
        var bytes = 0L;
        foreach (var row in some.Rows)
            bytes += (row.Row.Length + RowOverhead) * (some.Tag is null ? 1 : row.Count);

        return bytes;
    }

    private sealed class MapState(RowPlan plan, RowStep step, RowStore store) : StepState(plan, step, store)
    {
        protected override void Collect(byte[] key, int number, RowTable[] changes, List<StepRows> rows)
        {
            if (changes is [var input])
                rows.Add(new(0, input.Of(key)));
        }

        protected override void Apply(List<byte[]> keys, RowTable[] changes, List<StepLine> lines, RowEpoch epoch) =>
            epoch.Changes[Step.Output].AddAll(lines.Select(line => line.Row with { Count = line.Tag!.Value }));
    }
}

/// <summary>One silo's work on an epoch of a <see cref="RowPlan"/>. Times are in Unix microseconds.</summary>
/// <param name="Changes">The changes of each table.</param>
/// <param name="Now">The silo's clock. If the plan <see cref="RowPlan.ReadsClock"/>, all silos have the same time.</param>
/// <param name="KeptUntil">When KEEP elapses for what arrives now.</param>
/// <param name="IsFirst">Whether this silo runs the steps that <see cref="RowStep.RunsAtStart"/>.</param>
internal sealed record RowEpoch(RowTable[] Changes, long Now, long KeptUntil, bool IsFirst)
{
    /// <summary>Whether the joined tables have changed since the steps last ran without an error.</summary>
    public bool HasNewTables { get; init; }

    /// <inheritdoc cref="StreamPlan.IgnoresLaterRows"/>
    public bool IgnoresLaterRows { get; init; }

    /// <summary>Makes <see cref="KeptUntil"/> the time of the rows that some changes add.</summary>
    public void StampArrivals(RowTable changes) => changes.AddAll(changes.Take().Select(row =>
        row.Count < 0 ? row : row with { Row = TextValues.Prepend(KeptUntil, TextValues.Skip(row.Row)) }));
}
