namespace Cluster.Messaging.Hosting;

/// <summary>
/// The way to the silo of one grain: grain calls at first, and a link once there have been many. The route falls back to grain calls, but
/// never repeats a message that may have had an effect. Safe for use by many threads at once.
/// </summary>
/// <param name="links">The links of this process; null where it has none.</param>
/// <param name="askOffer">Asks the grain where its silo takes links.</param>
internal sealed class LinkRoute(Links? links, Func<Task<LinkOffer?>> askOffer)
{
    /// <summary>A program that sends a few messages and ends gains nothing from a link.</summary>
    public const int CallsBeforeLink = 16;

    private static readonly TimeSpan FirstPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan LongestPause = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private volatile Link? _link;
    private TimeSpan _pause;
    private long _triedAt;
    private int _calls;
    private bool _isOpening;

    /// <summary>Whether a message would go over a link now. If not, the check counts as a call, so that frequent checks open one.</summary>
    public bool TryLink() => _link is { IsUsable: true } || Find() is not null;

    /// <summary>
    /// Asks the silo. The caller may resume on the link's thread, and must follow the rules of <see cref="LinkHandler"/>.
    /// </summary>
    /// <param name="kind">Names the question on a link.</param>
    /// <param name="question">The question.</param>
    /// <param name="patience">How long an answer over a link may take.</param>
    /// <param name="call">The grain call that asks the same.</param>
    public Task<TAnswer> AskAsync<TQuestion, TAnswer>(
        LinkKind kind, TQuestion question, TimeSpan patience, Func<TQuestion, Task<TAnswer>> call) =>
            Find() is { } link ? AskAsync(link, kind, question, patience, call) : call(question);

    private async Task<TAnswer> AskAsync<TQuestion, TAnswer>(
        Link link, LinkKind kind, TQuestion question, TimeSpan patience, Func<TQuestion, Task<TAnswer>> call)
    {
        if (await links!.AskAsync(link, kind, question, patience).ConfigureAwait(false) is { } answer)
            return links.Decode<TAnswer>(answer);
        _link = null;
        return await call(question).ConfigureAwait(false);
    }

    /// <summary>
    /// The grain is asked again from time to time, so the route follows Orleans. A silo that is cut off from its cluster would otherwise
    /// keep its clients after it was declared dead.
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
                : TimeSpan.FromTicks(Math.Clamp(_pause.Ticks * 4, FirstPause.Ticks, LongestPause.Ticks));
            (_link, _triedAt, _isOpening) = (link, links.Time.GetTimestamp(), false);
        }
    }
}
