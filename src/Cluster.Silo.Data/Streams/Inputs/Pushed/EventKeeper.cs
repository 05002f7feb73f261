using Cluster.Silo.Storage;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Streams.Inputs.Pushed;

/// <summary>
/// Accepts the events pushed to this silo, and acknowledges them once they are on its disk and on another silo's. If no other silo is
/// running, the local disk is enough.
/// </summary>
internal sealed class EventKeeper : SiloLoop
{
    private const int MessageBytes = 1 << 20;
    private static readonly long MaxBytes = MemoryShares.Current.Buffer;
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private readonly Lock _gate = new();
    private readonly SemaphoreSlim _news = new(0);
    private readonly TaskCompletionSource _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly EventHosts _hosts;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private readonly string _folder;
    private readonly Intake _intake;
    private readonly Dictionary<string, TaskCompletionSource> _readers = [];
    private EventJournal? _journal;
    private string? _partner;

    public EventKeeper(
        EventHosts hosts, ILocalSiloDetails silo, SiloFolders folders, IFatalErrorHandler fatal, TimeProvider time,
        ILogger<EventKeeper> logger)
        : base(fatal)
    {
        (_hosts, _time, _logger) = (hosts, time, logger);
        _folder = folders.EventsOf(silo.Name);
        _intake = new Intake(hosts.Local);
    }

    /// <summary>Opened lazily, because most clusters have no pushed events.</summary>
    private EventJournal Journal => _journal ??= new EventJournal(_folder, _logger);

    public override void Participate(ISiloLifecycle lifecycle)
    {
        base.Participate(lifecycle);
        lifecycle.Subscribe(nameof(EventJournal), ServiceLifecycleStage.RuntimeStorageServices, OpenAsync, CloseAsync);
    }

    /// <summary>Accepts events. Returns once they would survive a crash of this silo or the loss of its disk.</summary>
    /// <param name="name">The name of the input's inbox.</param>
    /// <param name="contents">One JSON value for each event.</param>
    /// <param name="cancellationToken">Cancels the wait. The events may still be accepted.</param>
    /// <exception cref="ClusterException">The backlog of unread events is too large, or the silo is stopping.</exception>
    public async Task PushAsync(string name, IReadOnlyList<byte[]> contents, CancellationToken cancellationToken)
    {
        var left = contents.Count;
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        List<TakenEvent> taken;
        Task durable;
        lock (_gate)
        {
            if (Journal.Kept.Bytes > MaxBytes)
            {
                throw new ClusterException(
                    $"More than {MaxBytes >> 20} MiB of pushed events wait on this silo to be read by streams. "
                    + $"Start the streams that read them, and push again.");
            }

            taken = [.. contents.Select(content => _intake.Take(name, content, () =>
            {
                if (--left == 0)
                    done.SetResult();
            }))];
            durable = Journal.AddAsync(taken.Select(one => one.Event));
            _readers.Remove(PushedEvent.LogOf(name, _hosts.Local), out var reader);
            reader?.SetResult();
        }

        if (contents.Count == 0)
            return;

        _news.Release();
        await durable;
        lock (_gate)
            taken.ForEach(_intake.Keep);

        await Task.WhenAny(done.Task, _stopped.Task).WaitAsync(cancellationToken);
        if (!done.Task.IsCompleted)
            throw new OutcomeUnknownException("The silo is stopping before the pushed events were replicated. They may be lost.");
    }

    public async Task StoreAsync(IReadOnlyList<PushedEvent> events)
    {
        Task durable;
        lock (_gate)
            durable = Journal.AddAsync(events);

        await durable;
    }

    /// <inheritdoc cref="IEventHost.ReadAsync"/>
    public async Task<IReadOnlyList<PushedEvent>> ReadAsync(string log, long after, int limit, TimeSpan wait)
    {
        Task pushed;
        lock (_gate)
        {
            var events = _journal?.Kept.Read(log, after, limit) ?? [];
            if (events.Count > 0 || wait == TimeSpan.Zero)
                return events;

            _readers.TryAdd(log, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
            pushed = _readers[log].Task;
        }

        await pushed.WaitAsync(wait, _time)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return await ReadAsync(log, after, limit, TimeSpan.Zero);
    }

    /// <summary>The logs of which this silo has events.</summary>
    public List<string> Logs()
    {
        lock (_gate)
            return [.. _journal?.Kept.Logs ?? []];
    }

    public void Forget(string log, long through)
    {
        lock (_gate)
            _journal?.Forget(log, through, other => !_hosts.All.ContainsKey(PushedEvent.Parts(other).Silo));
    }

    public override void Dispose()
    {
        base.Dispose();
        _news.Dispose();
    }

    /// <summary>Replicates unconfirmed events to another silo, one batch at a time.</summary>
    protected override async Task RunAsync(CancellationToken stopping)
    {
        try
        {
            while (true)
            {
                await _news.WaitAsync(stopping);
                while (Unconfirmed() is { Count: > 0 } events)
                {
                    if (await TrySendAsync([.. events.Select(taken => taken.Event)]))
                    {
                        lock (_gate)
                            _intake.Confirm(events);
                    }
                    else
                    {
                        await Task.Delay(Pause, _time, stopping);
                    }
                }
            }
        }
        finally
        {
            _stopped.SetResult();
        }
    }

    private IReadOnlyList<TakenEvent> Unconfirmed()
    {
        lock (_gate)
            return _intake.Unconfirmed(MessageBytes);
    }

    private async Task<bool> TrySendAsync(IReadOnlyList<PushedEvent> events)
    {
        var others = _hosts.All.Where(host => host.Key != _hosts.Local).ToDictionary();
        if (others.Count == 0)
            return true;

        // Keep using the silo that has the previous events, as long as it responds.
        _partner = _partner is not null && others.ContainsKey(_partner)
            ? _partner
            : others.Keys.ElementAt(Random.Shared.Next(others.Count));
        try
        {
            await others[_partner].StoreAsync(events);
            return true;
        }
        catch (Exception e) when (e is OrleansException or TimeoutException or IOException)
        {
            _logger.EventsNotStored(e, events.Count, _partner);
            _partner = null;
            return false;
        }
    }

    private Task OpenAsync(CancellationToken cancellationToken)
    {
        if (Directory.Exists(_folder))
            _ = Journal;

        return Task.CompletedTask;
    }

    private async Task CloseAsync(CancellationToken cancellationToken) => await (_journal?.DisposeAsync() ?? default);
}

internal static partial class PushedLog
{
    [LoggerMessage(1, LogLevel.Warning, "{Count} pushed events could not be stored on {Silo}; another silo is tried.")]
    public static partial void EventsNotStored(this ILogger logger, Exception exception, int count, string silo);
}
