namespace Cluster.Messaging.Hosting;

/// <summary>
/// The route to one grain's silo. It starts with grain calls and opens a link after enough of them. It falls back to grain calls, but never
/// resends a message that may have had an effect. Thread-safe.
/// </summary>
/// <param name="links">The links of this process; null where it has none.</param>
/// <param name="askOffer">Requests the link offer of the grain's silo.</param>
internal sealed class LinkRoute(Links? links, Func<Task<LinkOffer?>> askOffer)
{
    /// <summary>A program that sends a few messages and ends gains nothing from a link.</summary>
    public const int CallsBeforeLink = 16;

    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private volatile Link? _link;
    private TimeSpan _pause;
    private long _triedAt;
    private int _calls;
    private bool _isOpening;

    /// <summary>Whether a message would go over a link now. If not, the check counts as a call, so that frequent checks open one.</summary>
    public bool TryLink() => _link is { IsUsable: true } || Find() is not null;

    /// <summary>
    /// Sends a request. The caller may resume on the link's reader thread, and must follow the rules of <see cref="LinkHandler"/>.
    /// </summary>
    /// <param name="kind">The message kind on a link.</param>
    /// <param name="request">The request.</param>
    /// <param name="timeout">The response timeout on a link.</param>
    /// <param name="call">The equivalent grain call.</param>
    public Task<TAnswer> AskAsync<TRequest, TAnswer>(
        LinkKind kind, TRequest request, TimeSpan timeout, Func<TRequest, Task<TAnswer>> call) =>
            Find() is { } link ? AskAsync(link, kind, request, timeout, call) : call(request);

    private async Task<TAnswer> AskAsync<TRequest, TAnswer>(
        Link link, LinkKind kind, TRequest request, TimeSpan timeout, Func<TRequest, Task<TAnswer>> call)
    {
        if (await links!.AskAsync(link, kind, request, timeout).ConfigureAwait(false) is { } answer)
            return links.Decode<TAnswer>(answer);
        _link = null;
        return await call(request).ConfigureAwait(false);
    }

    /// <summary>
    /// Returns the link, if it is usable. Periodically requests the offer again, so that the route follows the grain. A silo that is cut
    /// off from its cluster would otherwise keep its clients after it was declared dead.
    /// </summary>
    private Link? Find()
    {
        if (links is not { IsEnabled: true })
            return null;
        var link = _link is { IsUsable: true } usable ? usable : null;
        lock (_gate)
        {
            if (_isOpening || ++_calls < CallsBeforeLink || links.Time.GetElapsedTime(_triedAt) < _pause)
                return link;
            (_isOpening, _calls) = (true, 0);
        }

        ThreadPool.UnsafeQueueUserWorkItem(static route => _ = route.OpenAsync(), this, preferLocal: false);
        return link;
    }

    private async Task OpenAsync()
    {
        var link = await links!.OpenAsync(askOffer).ConfigureAwait(false);
        lock (_gate)
        {
            _pause = link is { IsUsable: true }
                ? FirstPause
                : TimeSpan.FromTicks(Math.Clamp(_pause.Ticks * 4, FirstPause.Ticks, MaxDelay.Ticks));
            (_link, _triedAt, _isOpening) = (link, links.Time.GetTimestamp(), false);
        }
    }
}
