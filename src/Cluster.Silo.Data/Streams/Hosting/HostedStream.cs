using Cluster.Messaging.Hosting;
using Cluster.Silo.Compute;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Hosting;

/// <summary>Runs a stream on this silo. Reads its source parts as fast as back-pressure allows, and sends pairs to the others.</summary>
internal sealed class HostedStream : IAsyncDisposable
{
    /// <summary>The maximum number of events per read.</summary>
    private const int ReadLimit = 4096;

    /// <summary>The maximum number of messages per edge in one call.</summary>
    private const int MessageLimit = 4;

    /// <summary>About how many times its stored size a state takes in memory.</summary>
    private const int StateFactor = 3;

    private static readonly TimeSpan MinDelay = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan PauseAfterFailure = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan DeliveryTimeout = TimeSpan.FromSeconds(10);
    private readonly StreamServices _services;
    private readonly StreamCode _code;
    private readonly StreamMember _member;
    private readonly StreamDocuments _documents;
    private readonly MemoryWatch.WatchedWork _memory;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Dictionary<string, Task> _senders = [];
    private readonly Task _reading;
    private readonly ChangeSignal _changed = new();

    /// <exception cref="Exception">The pipeline cannot be created on this silo.</exception>
    public HostedStream(StreamPlan plan, StreamCode code, StreamServices services)
    {
        Plan = plan;
        _services = services;
        _code = code;
        _documents = services.Documents(plan.Name, _stopping.Token);
        _member = new StreamMember(
            code, services.Connections(plan), _documents, () => services.Time.GetUtcNow().UtcTicks, StreamRules.Standard)
        {
            Woken = _changed.Raise,
            ExplainMemory = failure =>
            {
                var error = ExplainMemory(failure);
                if (error is not null)
                    services.Logger.PipelineFailed(failure, plan.Name);

                return error;
            },
        };
        _memory = services.WatchMemory(plan, () => StateFactor * _member.StoredBytes);

        // Read off the host's scheduler, which must stay free for calls from other silos.
        _reading = Task.Run(ReadAsync);
    }

    public StreamPlan Plan { get; }

    public long? Run => _member.Share?.Run;

    /// <inheritdoc cref="StreamMember.Awaited"/>
    public int[] Awaited => _member.Awaited;

    public Task<ShareAnswer> OpenAsync(StreamShare share) => Task.Run(async () =>
    {
        try
        {
            var isOpen = await _member.OpenAsync(share);
            foreach (var silo in isOpen ? share.Silos.Where((_, i) => i != share.Index) : [])
            {
                lock (_senders)
                {
                    if (!_senders.TryGetValue(silo, out var sender) || sender.IsCompleted)
                        _senders[silo] = Task.Run(() => SendAsync(silo));
                }
            }

            _changed.Raise();
            return new ShareAnswer(isOpen);
        }
        catch (Exception e) when (!_stopping.IsCancellationRequested)
        {
            _services.Logger.PipelineFailed(e, Plan.Name);
            return ExplainMemory(e) is { } error ? new ShareAnswer(false, error, IsFatal: true) : new ShareAnswer(false, e.Message);
        }
    });

    public Task<EpochReport?> EndAsync(EpochEnd end) => Task.Run(async () =>
    {
        if (_memory.Error is { } error)
            _member.Fail(new MemoryExceededException(error));

        var report = _member.EndAsync(end);
        _changed.Raise();
        return await report;
    });

    public Task<OperatorTrouble?> FindTroubleAsync() =>
        Task.Run(() => _documents.Problem is { } problem ? new OperatorTrouble(problem, null) : _member.FindTrouble());

    public Dictionary<int, long> Receive(IReadOnlyList<StreamMessage> messages)
    {
        var next = _member.Receive(messages);
        _changed.Raise();
        return next;
    }

    public Task<ViewRows?> ReadViewAsync(int view, long run, long epoch) => Task.Run(async () =>
    {
        try
        {
            return _member.ReadView(view, run, epoch) is { } rows
                ? await _services.SqlPipelines.CompleteAsync(_code, rows, _stopping.Token)
                : null;
        }
        catch (OperationCanceledException)
        {
            // The stream or the silo is stopping, so the reader asks again.
            return null;
        }
    });

    public async ValueTask DisposeAsync()
    {
        _memory.Dispose();
        await _stopping.CancelAsync();
        Task[] senders;
        lock (_senders)
            senders = [.. _senders.Values];

        await Task.WhenAll([_reading, .. senders])
            .ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
        await _member.DisposeAsync();
    }

    private string? ExplainMemory(Exception failure) => _memory.Error ?? _memory.Explain(failure);

    private async Task ReadAsync()
    {
        // Sources construct the user's types.
        using var culture = new CultureScope(_code.Culture);
        var (pause, next) = (MinDelay, 0);
        var failures = new Dictionary<int, (string Message, long At)>();
        while (!_stopping.IsCancellationRequested)
        {
            var changed = _changed.Next;
            if (!_member.HasRoom)
            {
                await Task.WhenAny(changed, Task.Delay(MaxDelay, _services.Time, _stopping.Token));
                continue;
            }

            var max = 0;
            for (var (turn, parts) = (0, _member.PartCount); turn < parts && _member.HasRoom; turn++)
            {
                // Rotate through the parts, even if every read triggers back-pressure.
                var part = next % parts;
                next = (part + 1) % parts;
                if (failures.TryGetValue(part, out var failure) && _services.Time.GetElapsedTime(failure.At) < PauseAfterFailure)
                    continue;

                try
                {
                    max = Math.Max(max, await _member.ReadAsync(part, ReadLimit, _stopping.Token));
                }
                catch (Exception e) when (!_stopping.IsCancellationRequested)
                {
                    // Log each error only once. The stream's status shows it for as long as it lasts.
                    if (failure.Message != e.Message)
                        _services.Logger.Waiting(e, Plan.Name);

                    failures[part] = (e.Message, _services.Time.GetTimestamp());
                }
            }

            // While there is a backlog, keep buffering so that more pairs are folded before they are sent.
            if (max < ReadLimit || !_member.HasRoom)
            {
                _member.Flush();
                _changed.Raise();
            }

            if (max > 0)
            {
                pause = MinDelay;

                // Otherwise a source that always completes synchronously would never release this pool thread.
                await Task.Yield();
                continue;
            }

            await Task.WhenAny([Task.Delay(pause, _services.Time, _stopping.Token), .. _member.Arrivals()]);
            pause = pause * 2 < MaxDelay ? pause * 2 : MaxDelay;
        }
    }

    /// <summary>Sends to one silo while it is in the run.</summary>
    private async Task SendAsync(string silo)
    {
        var host = _services.Hosts.At(silo);
        var route = new LinkRoute(_services.Links, host.OfferAsync);
        while (!_stopping.IsCancellationRequested)
        {
            var changed = _changed.Next;
            var share = _member.Share;
            var to = Array.IndexOf(share?.Silos ?? [], silo);
            if (share is not null && to < 0)
                return;

            // Between two runs there is nothing to send.
            var messages = share is null ? [] : _member.MessagesTo(to, MessageLimit);
            if (share is null || messages.Count == 0 || messages[0].Run != share.Run)
            {
                await Task.WhenAny(changed, Task.Delay(MaxDelay, _services.Time, _stopping.Token));
                continue;
            }

            try
            {
                var next = await route.AskAsync(
                    LinkKind.StreamMessages, new StreamDelivery(Plan.Name, messages), DeliveryTimeout,
                    sent => host.DeliverAsync(sent.Stream, sent.Messages));

                // The reader of a link must not wait for the member, which may be running the user's code.
                await Task.Yield();
                _member.Acknowledge(share.Run, to, next);
                if (next.Count > 0 && messages.Any(message => next.GetValueOrDefault(message.Edge) > message.Number))
                {
                    _changed.Raise();
                    continue;
                }
            }
            catch (Exception e) when (e is OrleansException or TimeoutException or IOException)
            {
                // Retry. If the silo is gone, the driver starts a run without it.
                _services.Logger.SiloDoesNotAnswer(e, Plan.Name, silo);
            }

            await Task.Delay(MinDelay, _services.Time, _stopping.Token);
        }
    }
}
