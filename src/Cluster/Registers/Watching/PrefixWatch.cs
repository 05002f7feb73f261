using System.Runtime.CompilerServices;
using Cluster.Registers.Protocol;

namespace Cluster.Registers.Watching;

/// <summary>
/// Runs one <see cref="PrefixFollower"/>: keeps a long poll open to each silo and performs the reads. No new poll starts while the caller
/// handles an event, so a slow caller buffers at most one response per silo.
/// </summary>
internal sealed class PrefixWatch<T>(
    ClusterRegisters registers, PrefixListings listings, TimeProvider time, string prefix, RegisterDurability durability)
{
    private const int ReadBatchSize = 512;

    /// <summary>Orleans pins a key to its first gateway, so only an unused key can reach a silo that joined later.</summary>
    private const int GatewayKeyCount = 8192;

    /// <summary>No silo has this name, so the response only lists the silos.</summary>
    private const string AnySilo = "";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    /// <summary>Long enough for two consecutive polls to time out on a failed silo.</summary>
    private static readonly TimeSpan MinTimeout = TimeSpan.FromSeconds(5);

    private readonly PrefixFollower _follower = new(prefix, durability);
    private readonly Dictionary<string, Route> _routes = new(StringComparer.Ordinal);
    private readonly long _began = time.GetTimestamp();
    private int _lastGatewayKey = Random.Shared.Next(16);
    private string? _pollFailure;
    private string? _refusal;
    private TimeSpan _stuckFor;
    private bool _wasListed;
    private bool _isListed;

    private TimeSpan Now => time.GetElapsedTime(_began);

    private TimeSpan Timeout => registers.Timeout > MinTimeout ? registers.Timeout : MinTimeout;

    public async IAsyncEnumerable<PrefixEvent<T>> RunAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        while (true)
        {
            var following = _wasListed
                ? FollowAsync(cancellationToken)
                : listings.RunAsync(() => FollowAsync(cancellationToken), Timeout, cancellationToken);
            foreach (var (name, reply) in await following.ConfigureAwait(false))
                yield return Event(name, reply);

            if (_follower.IsListed != _isListed)
            {
                (_wasListed, _isListed) = (true, !_isListed);
                yield return new PrefixEvent<T>(_isListed ? PrefixEventKind.Listed : PrefixEventKind.Interrupted, "", default, default);
            }
        }
    }

    /// <summary>Polls and reads until there is an event to report. Returns the registers that have changed.</summary>
    private async Task<List<(string Name, RegisterReply Reply)>> FollowAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            var (began, answers) = (Now, listings.Answers);
            await WaitAsync(cancellationToken).ConfigureAwait(false);
            var hasListings = await ReceiveAsync().ConfigureAwait(false);
            var (changes, readFailure) = await ReadAsync(cancellationToken).ConfigureAwait(false);
            var hasQuorums = _follower.HasQuorums;
            if (hasQuorums && readFailure is null)
                listings.NoteAnswer();

            var hasProgressed = hasListings || hasQuorums || IsOnlyDelayed(answers);
            _stuckFor = readFailure is null && hasProgressed ? TimeSpan.Zero : _stuckFor + (Now - began);
            if (_stuckFor >= Timeout)
            {
                if (!_wasListed)
                    throw NotListed(readFailure);
                _follower.Interrupt();
            }

            if (changes.Count > 0 || _follower.IsListed != _isListed)
                return changes;
        }
    }

    /// <summary>Whether the silos are only busy: none has refused this new watch, and a majority has answered other watches.</summary>
    private bool IsOnlyDelayed(long answersBefore) => !_wasListed && _refusal is null && listings.Answers != answersBefore;

    /// <summary>Polls each silo that has no poll open, and waits until a response arrives or a read is due.</summary>
    private async Task WaitAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (_routes.Count == 0)
            _routes.Add(AnySilo, new Route(NextGatewayKey()));
        foreach (var (silo, route) in _routes)
            route.Answer ??= AskAsync(silo, route, _follower.QuestionFor(silo));
        var left = _follower.NextRead - Now;
        if (left <= TimeSpan.Zero)
            return;
        Task answer = Task.WhenAny(_routes.Values.Select(route => route.Answer!));
        await answer.WaitAsync(left < MinTimeout ? left.Value : MinTimeout, time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
    }

    /// <summary>Returns null on failure. The next poll then has a longer timeout and goes through another gateway.</summary>
    private async Task<PrefixReply?> AskAsync(string silo, Route route, PrefixQuestion question)
    {
        try
        {
            var reply = await registers.InspectorOn(route.GatewayKey).FollowAsync(silo, question)
                .WaitAsync(TimeSpan.FromSeconds(Math.Min(2 + route.Failures, 10)), time).ConfigureAwait(false);
            if (reply.News is null && (silo != AnySilo || reply.Silos.Length == 0))
                await Task.Delay(Pause, time).ConfigureAwait(false);
            return reply;
        }
        catch (Exception failure)
        {
            // Orleans reports a silo that is gone, or too old for this call, by exceptions of many types.
            _pollFailure = failure.Message;
            if (failure is ClusterException and not (ClusterUnreachableException or OutcomeUnknownException))
                _refusal = failure.Message;
            await Task.Delay(Pause, time).ConfigureAwait(false);
            return null;
        }
    }

    /// <summary>Passes the received responses to the follower. Returns true if any of them listed a shard.</summary>
    private async Task<bool> ReceiveAsync()
    {
        var hasListings = false;
        foreach (var (silo, route) in _routes.Where(route => route.Value.Answer!.IsCompleted).ToList())
        {
            var reply = await route.Answer!.ConfigureAwait(false);
            route.Answer = null;
            (route.GatewayKey, route.Failures) = reply is null ? (RandomGatewayKey(), route.Failures + 1) : (route.GatewayKey, 0);
            if (reply?.News is { } news)
            {
                _follower.Receive(silo, news, Now);
                hasListings |= news.Listed.Length > 0;
            }
            else
            {
                _follower.OnNoResponse(silo);
            }

            if (reply is { News: null })
                _routes.Remove(silo);
            foreach (var other in (reply?.Silos ?? []).Where(other => !_routes.ContainsKey(other)))
                _routes.Add(other, new Route(NextGatewayKey()));
        }

        return hasListings;
    }

    private async Task<(List<(string Name, RegisterReply Reply)> Changes, string? Failure)> ReadAsync(CancellationToken cancellationToken)
    {
        var (changes, failure) = (new List<(string, RegisterReply)>(), (string?)null);
        var ops = _follower.Take(ReadBatchSize, Now).ConvertAll(name => registers.ReadOp(name, durability, null));
        foreach (var (op, reply) in ops.Zip(await registers.ExecuteAsync(ops, cancellationToken).ConfigureAwait(false)))
        {
            if (reply.Kind != RegisterReplyKind.Done)
            {
                failure = reply.Reason ?? $"No majority of the replicas of register '{op.Name}' answered a read in time.";
                _follower.NotRead(op.Name);
            }
            else if (_follower.Read(op.Name, reply.Version, reply.Value))
            {
                changes.Add((op.Name, reply));
            }
        }

        if (failure is not null)
            await Task.Delay(Pause, time, cancellationToken).ConfigureAwait(false);
        return (changes, failure);
    }

    private PrefixEvent<T> Event(string name, RegisterReply reply)
    {
        try
        {
            var read = registers.Value<T>(reply, null);
            var kind = read.Exists ? PrefixEventKind.Written : PrefixEventKind.Deleted;
            return new PrefixEvent<T>(kind, name, read.Value, read.Version) { Lease = read.Lease };
        }
        catch (RegisterTypeException exception)
        {
            throw new RegisterTypeException($"The watch of '{prefix}' ends at register '{name}'. {exception.Message}", exception);
        }
    }

    private QuorumUnreachableException NotListed(string? readFailure) => new(
        $"The registers under '{prefix}' cannot be listed. {readFailure ?? _refusal ?? ExplainMissingMajority()}",
        mayHaveTakenEffect: false);

    private string ExplainMissingMajority()
    {
        var silos = _routes.OrderBy(route => route.Key, StringComparer.Ordinal)
            .ToLookup(route => route.Value.Failures > 0, route => route.Key == AnySilo ? "any silo" : route.Key);
        return silos[true].Any()
            ? $"No answer came from {string.Join(", ", silos[true])}. Check for silos that are down, cut off or overloaded. {_pollFailure}"
            : $"The silos that run ({string.Join(", ", silos[false])}) do not serve a majority of each register's replicas. "
                + "Start any silo that is down, and wait until the silos have caught up.";
    }

    private int NextGatewayKey() => _lastGatewayKey = (_lastGatewayKey + 1) % GatewayKeyCount;

    /// <summary>Earlier watches may have pinned the next keys to the gateway that just failed, so a retry jumps away from them.</summary>
    private int RandomGatewayKey() => _lastGatewayKey = Random.Shared.Next(GatewayKeyCount);

    /// <summary>The route to one silo. Orleans connects different keys to different gateways.</summary>
    private sealed class Route(int gatewayKey)
    {
        public int GatewayKey { get; set; } = gatewayKey;

        public int Failures { get; set; }

        public Task<PrefixReply?>? Answer { get; set; }
    }
}
