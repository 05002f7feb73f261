using Cluster.Streams.Protocol;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Streams.Pipelines;

/// <summary>
/// A silo's keys of all steps of a <see cref="RowPlan"/>. If any silo has read something, all of them run the steps together when the
/// epoch ends. The result changes only in epochs that end between transactions, and in which no step has failed.
/// </summary>
internal sealed class RowQueryState : OperatorState, ISqlState
{
    private readonly RowQueryNode _node;
    private readonly RowPlan _plan;
    private readonly RowStore _store;
    private readonly StoredRows _started;
    private readonly SourceTables _sources;
    private readonly StepState[] _steps;
    private readonly ResultRows _result;
    private List<byte[]> _blocks = [];
    private StreamFlow _flow = null!;
    private Task<(RowEpoch Epoch, long Late)>? _running;
    private string? _error;
    private bool _hasFailed;
    private long _closed;

    /// <summary>The stamp of the joined tables that all waiting events have met.</summary>
    private long? _tables;
    private Task<long?>? _nextTables;

    /// <summary>See <see cref="IStepRunners.FindChangeAsync"/>.</summary>
    private string? _change;
    private Task<string?>? _nextChange;

    /// <summary>The first epoch of a run always runs the steps, to find out whether any still fails.</summary>
    private bool _hasRead = true;

    public RowQueryState(RowQueryNode node, long epoch)
        : base(epoch)
    {
        (_node, _plan) = (node, node.Settings.Plan);
        _store = new() { Advice = _plan.Copies.Count > 0 ? $" {RowPlan.WithoutWaiting}" : "" };
        _started = _store.NewTable();
        _sources = new(_plan, [.. _plan.Sources.SelectMany(source => source.Tables).Where(table => _plan.Tables[table].Keys > 0)], _store);
        _steps = Array.ConvertAll(_plan.Steps, step => StepState.Of(_plan, step, _store));
        _result = new(node.Settings, _store);
    }

    public override long Count => _store.Count;

    public override string? Problem => _error is null || _error == _change
        ? _change
        : $"The query fails on the current rows, so its result stays as it was. "
            + $"Correct them at their source, or change the query. {_error}";

    public override bool HasFault => Problem is not null;

    public SqlExchange Exchange { get; private set; } = null!;

    public HashSet<int> Senders { get; } = [];

    private IStepRunners Runners => _flow.Run.Services!.GetRequiredService<IStepRunners>();

    private bool WaitsForTables => Array.Exists(_steps, step => step.WaitsForTables);

    public override void Load(byte[] stored, Func<int, bool> isOwn, long watermark) => _store.Load(stored, isOwn);

    public override void Start(StreamFlow flow)
    {
        var share = flow.Run.Share;
        (flow.Run.Sql, Exchange) = (this, new SqlExchange(share.Index, share.Silos.Length, home: 0, flow.Run.Wake));
        (_flow, _closed) = (flow, MicrosOf(share.Watermarks.Of(flow.Code.StateSlots[0])));
    }

    public bool Keeps(int bytes) => _hasRead = true;

    public bool EndReading()
    {
        (var hasRead, _hasRead) = (_hasRead, false);
        PollChange();
        return hasRead || Array.Exists(_steps, step => step.HasDue(MicrosOf(_flow.Run.Clock()))) || PollTables();
    }

    public override void Add(byte[] block, byte[]? stamps) => _blocks.Add(block);

    public override bool TryClose(EpochClose close)
    {
        if (_running is null && Senders.Count > 0)
        {
            _running = Task.Run(RunStepsAsync);
            _ = _running.ContinueWith(_ => _flow.Run.Wake(), TaskScheduler.Default);
        }

        if (_running is { IsCompleted: false })
            return false;

        var (epoch, late) = _running?.GetAwaiter().GetResult() ?? (NewEpoch(isFirst: false), 0);
        (_running, _blocks, _closed) = (null, [], MicrosOf(close.Watermark));
        Senders.Clear();
        _flow.Outcomes.Add(new EventCounts { Late = late });
        if (close.IsPartial || _hasFailed)
        {
            _result.Hold(epoch.Changes[_plan.Result]);
            return true;
        }

        _flow.Outcomes.Add(new EventCounts { Late = _steps.Sum(step => step.Expire(_closed)) });
        var hasSink = _flow.Code.Outputs.Any(output => !output.TakesDeadLetters);
        var changes = _result.Apply(epoch, _closed, hasSink);
        _flow.BeginResults([], close.Watermark, DateTimeKind.Utc);
        foreach (var rows in hasSink ? changes.GroupBy(row => Math.Sign(row.Count)) : [])
        {
            _flow.SetSign(rows.Key);
            _flow.BranchesOf(_node).Take(
                rows.SelectMany(row => Enumerable.Repeat(ResultRows.JsonOf(row), checked((int)Math.Abs(row.Count)))).ToArray().AsSpan());
        }

        return true;
    }

    public override byte[] Snapshot(long? epoch) => _result.Read(isEarlier: epoch < Sealed);

    protected override byte[] SealChanges(bool isWhole) => _store.Seal(isWhole);

    private static long MicrosOf(long ticks) => (ticks - DateTime.UnixEpoch.Ticks) / TimeSpan.TicksPerMicrosecond;

    /// <summary>Returns whether the last look at the joined tables found a change for waiting events, and starts the next look.</summary>
    private bool PollTables()
    {
        if (!WaitsForTables || _nextTables is { IsCompleted: false })
            return false;

        var stamp = _nextTables?.GetAwaiter().GetResult();
        _nextTables = Task.Run(() => Runners.StampAsync(_flow.Code, _flow.Run.Stopping));
        return IsNew(stamp);
    }

    private void PollChange()
    {
        if (_plan.Copies.Count == 0 || _nextChange is { IsCompleted: false })
            return;

        _change = _nextChange?.GetAwaiter().GetResult();
        _nextChange = Task.Run(() => Runners.FindChangeAsync(_flow.Code, _flow.Run.Stopping));
    }

    private bool IsNew(long? stamp) => stamp is not null && stamp != _tables;

    private RowEpoch NewEpoch(bool isFirst)
    {
        var now = _flow.Run.Clock();
        var keptUntil = _node.Settings.Keep is { } keep ? MicrosOf(now + keep.Ticks) : 0;
        return new(Array.ConvertAll(_plan.Tables, _ => new RowTable()), MicrosOf(now), keptUntil, isFirst)
        {
            IgnoresLaterRows = _flow.Code.IgnoresLaterRows,
        };
    }

    /// <summary>Runs outside the silo's lock. Meanwhile, only <see cref="Snapshot"/> reads state, which this does not change.</summary>
    private async Task<(RowEpoch, long)> RunStepsAsync()
    {
        var (shuffle, stop) = (new RowShuffle(Exchange, _flow.Run.Share.Owners), _flow.Run.Stopping);
        var runner = Runners.RunnerOf(_flow.Code);
        var tables = WaitsForTables ? await Runners.StampAsync(_flow.Code, stop).ConfigureAwait(false) : null;
        var epoch = NewEpoch(isFirst: shuffle.Owns([]) && _started.Count == 0) with { HasNewTables = IsNew(tables) };
        if (_plan.ReadsClock)
        {
            // One silo's clock counts. Otherwise a row could pass both ts > now() and ts <= now(), on different silos.
            epoch = epoch with { Now = await shuffle.RunAsync([], [], shuffle.Owns([]) ? epoch.Now : 0, stop).ConfigureAwait(false) };
        }

        _started.AddAll(epoch.IsFirst ? [new([], [], 1)] : []);
        var late = ReadBlocks(epoch.Changes);
        await _sources.ApplyAsync(epoch.Changes, shuffle, stop).ConfigureAwait(false);

        string? error = null;
        foreach (var step in _steps)
        {
            // The input of a map is already where its keys are.
            if (step.Step.Kind != RowStepKind.Map)
                await shuffle.RunAsync(epoch.Changes, step.Step.Inputs, 0, stop).ConfigureAwait(false);

            error = await step.RunAsync(epoch, runner, stop).ConfigureAwait(false) ?? error;
        }

        (_error, _tables) = (error, error is null ? tables : null);
        _hasFailed = await shuffle.RunAsync(epoch.Changes, [_plan.Result], error is null ? 0 : 1, stop).ConfigureAwait(false) != 0;
        return (epoch, late);
    }

    /// <summary>Returns the number of late rows.</summary>
    private long ReadBlocks(RowTable[] changes)
    {
        var late = 0L;
        foreach (var (table, row) in _blocks.SelectMany(CountedRow.ReadAll))
        {
            if (row.Count != 0)
            {
                changes[table].Add(row);
            }
            else if (table != _plan.Result)
            {
                _sources.Add(table, row.Key, row.Row);
            }
            else
            {
                var lines = StepLines.Read(row.Row, _plan);
                late += lines.RemoveAll(line => line.Tag < _closed);
                lines.ForEach(line => changes[line.Table].Add(line.Row));
            }
        }

        return late;
    }
}
