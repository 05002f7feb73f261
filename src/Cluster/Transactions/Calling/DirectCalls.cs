using System.Collections.Concurrent;
using Cluster.Messaging;
using Cluster.Messaging.Hosting;
using Cluster.Transactions.Running;
using Orleans.CodeGeneration;
using Orleans.Runtime;
using Orleans.Serialization.Invocation;

namespace Cluster.Transactions.Calling;

/// <summary>
/// Sends a client's transactional grain calls in batches, over the link to the silo that answered the grain's last call. A wrong guess
/// costs one hop, because that silo passes the call on as a gateway would. Thread-safe.
/// </summary>
/// <param name="links">The client's links.</param>
/// <param name="grains">The client's grain factory.</param>
/// <param name="responseTimeout">Orleans' timeout of a call.</param>
internal sealed class DirectCalls(Links links, IGrainFactory grains, TimeSpan responseTimeout)
{
    /// <summary>Grains share these slots by their hash codes, so the memory is fixed at 1 MiB.</summary>
    private const int SlotCount = 1 << 17;

    /// <summary>The routes are cleared at this count, because silos may get new names at each start.</summary>
    private const int MaxRoutes = 1024;

    /// <summary>A silo that has not answered for longer may be gone, although its link looks open. Orleans then finds the grain.</summary>
    private static readonly TimeSpan TrustedFor = TimeSpan.FromMilliseconds(500);

    private static readonly Task<byte[]?> NotSent = Task.FromResult<byte[]?>(null);

    private readonly Lazy<Route?[]> _slots = new(() => new Route?[SlotCount]);
    private readonly ConcurrentDictionary<string, Route> _routes = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<Type, bool> _tooLarge = new();

    public void Learn(GrainId grain, string silo)
    {
        if (!links.IsEnabled)
            return;
        if (Slot(grain) is not { } route || route.Silo != silo)
        {
            if (_routes.Count >= MaxRoutes)
                _routes.Clear();
            Slot(grain) = route = _routes.GetOrAdd(silo, CreateRoute);
        }

        route.AnsweredAt = links.Time.GetTimestamp();
    }

    /// <summary>Sends a call if its silo is known and linked. The task's result is null if the silo has not run the call.</summary>
    public Task<Response?>? TrySend(GrainReference grain, IInvokable request, InvokeMethodOptions options)
    {
        // Orleans routes by the caller's version of the interface, and cancels by the ID of the caller's message.
        var needsGateway = grain.InterfaceVersion != 0 || request.GetCancellationToken().CanBeCanceled;
        if (needsGateway || Slot(grain.GrainId) is not { } route || _tooLarge.ContainsKey(request.GetType()))
            return null;
        var isLinked = links.Time.GetElapsedTime(route.AnsweredAt) < TrustedFor && route.Link.TryLink();
        if (!isLinked || RequestContext.Get(TransactionContext.Key) is not TransactionContext transaction)
            return null;

        var timeout = request.GetDefaultResponseTimeout() ?? responseTimeout;
        var bytes = links.Encode(
            new DirectCall(grain.GrainId, grain.InterfaceType, request, (int)options, timeout, transaction, RestOfContext()));
        return bytes.Length <= DirectCall.MaxRequestBytes
            ? SendAsync(route, request.GetType(), new Queued(bytes.ToArray(), timeout))
            : null;
    }

    private static Dictionary<string, object>? RestOfContext()
    {
        Dictionary<string, object>? rest = null;
        foreach (var (key, value) in RequestContext.Entries)
        {
            if (key != TransactionContext.Key)
                (rest ??= []).Add(key, value);
        }

        return rest;
    }

    private ref Route? Slot(GrainId grain) => ref _slots.Value[grain.GetUniformHashCode() % SlotCount];

    private Route CreateRoute(string silo) =>
        new(silo, new LinkRoute(links, () => grains.GetGrain<ITransactionGateway>(0).FindLinkAsync(silo)));

    private async Task<Response?> SendAsync(Route route, Type method, Queued call)
    {
        route.Outbox.Add(call);
        if (await call.Task.ConfigureAwait(false) is not { } answer)
            return null;
        if (answer.Length > 0)
            return links.Decode<Response>(answer);

        _tooLarge[method] = true;
        throw new IOException($"The response was too large for the link to {route.Silo}. The method's calls now take the gateway.");
    }

    private sealed class Queued(byte[] request, TimeSpan timeout) : TaskCompletionSource<byte[]?>
    {
        public async Task SendAsync(LinkRoute link)
        {
            try
            {
                SetResult(await link.AskAsync(LinkKind.GrainCalls, request, timeout, _ => NotSent).ConfigureAwait(false));
            }
            catch (Exception failure) when (failure is IOException or TimeoutException)
            {
                SetException(failure);
            }
        }
    }

    private sealed class Route(string silo, LinkRoute link)
    {
        public string Silo => silo;

        public LinkRoute Link => link;

        public long AnsweredAt { get; set; }

        /// <summary>Calls that start together leave in one write. Each has its own answer, because it may wait for a lock.</summary>
        public Outbox<Queued> Outbox { get; } = new(
            Departure.AfterQueuedWork,
            calls => Array.ForEach(calls, call => _ = call.SendAsync(link)),
            (calls, failure) => Array.ForEach(calls, call => call.TrySetException(failure)));
    }
}
