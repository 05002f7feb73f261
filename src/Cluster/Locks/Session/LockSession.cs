using Cluster.Locks.Protocol;
using Cluster.Messaging;
using Cluster.Messaging.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Runtime;

namespace Cluster.Locks.Session;

/// <summary>
/// A client process's session with the lock shards. It has one identity and one link per shard in use, and batches requests and keep-alives
/// per silo. It starts with the first lock. Thread-safe.
/// </summary>
internal sealed partial class LockSession : ILockClient, IDisposable
{
    private readonly ClientShard?[] _shards = new ClientShard?[LockShards.Count];
    private readonly Dictionary<Guid, LockSender> _hosts = [];
    private readonly Lock _gate = new();
    private readonly TimeProvider _time;
    private readonly long _began;
    private readonly Guid _id = Guid.NewGuid();
    private readonly LockTimes _times = new();
    private readonly Lazy<string> _route;
    private long _claims;

    public LockSession(
        IGrainFactory grains, TimeProvider time, ILogger<LockSession> logger, ClusterLocksClientOptions options, Links? links = null)
    {
        Grains = grains;
        Links = links;
        Logger = logger;
        Options = options;
        _time = LeaseClock.For(time);
        _began = _time.GetTimestamp();
        _timer = _time.CreateTimer(_ => HostWork.Run(Tick), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

        // Orleans holds observers weakly, so the session's users keep it alive. Orleans cannot create an observer reference on a grain's
        // thread. LongRunning forces a dedicated thread, whereas blocking on an ordinary task could run it inline.
        _route = new Lazy<string>(() => Task.Factory.StartNew(
            () => grains.CreateObjectReference<ILockClient>(this).GetGrainId().ToString(),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default).GetAwaiter().GetResult());
    }

    public static LockSession WithDefaults(IGrainFactory grains, Links? links = null) =>
        new(grains, TimeProvider.System, NullLogger<LockSession>.Instance, new ClusterLocksClientOptions(), links);

    /// <summary>Identifies this session to the shards.</summary>
    public Guid Id => _id;

    public IGrainFactory Grains { get; }

    public Links? Links { get; }

    public ILogger Logger { get; }

    public ClusterLocksClientOptions Options { get; }

    public LockLinkSettings Settings { get; } = new();

    public TimeProvider Time => _time;

    /// <summary>The process's monotonic clock, which measures leases.</summary>
    public TimeSpan Now => _time.GetElapsedTime(_began);

    /// <summary>This process's display name.</summary>
    public static string Label { get; } = $"{Environment.MachineName}/{Environment.ProcessId}";

    public ClientShard ShardOf(string name)
    {
        var index = LockShards.Of(name);
        return Volatile.Read(ref _shards[index]) ?? AddShard(index);
    }

    /// <summary>Claim numbers increase across the whole session, so they reflect request order.</summary>
    public long NextClaim() => Interlocked.Increment(ref _claims);

    public Task ReceiveAsync(LockReply[] replies)
    {
        foreach (var reply in replies)
        {
            if ((uint)reply.Shard < LockShards.Count && Volatile.Read(ref _shards[reply.Shard]) is { } shard)
            {
                using (shard.Enter())
                    shard.Link.Receive(reply, Now);
            }
        }

        return Task.CompletedTask;
    }

    public Task<bool[]> ConfirmAsync(ClaimQuestion[] claims)
    {
        var answers = new bool[claims.Length];
        for (var i = 0; i < claims.Length; i++)
        {
            if ((uint)claims[i].Shard < LockShards.Count && Volatile.Read(ref _shards[claims[i].Shard]) is { } shard)
            {
                using (shard.Enter())
                    answers[i] = shard.Link.Confirms(claims[i]);
            }
        }

        return Task.FromResult(answers);
    }

    /// <summary>Releases all locks and ends the session. Waits at most <paramref name="maxWait"/> for acknowledgments.</summary>
    public async Task CloseAsync(TimeSpan maxWait, CancellationToken cancellationToken)
    {
        foreach (var shard in Shards())
        {
            using (shard.Enter())
                shard.Link.Close(Now);
        }

        var end = Now + maxWait;
        while (!IsDisposed && Now < end && Shards().Any(s => s.Link.State == LinkState.Open))
            await Task.Delay(TimeSpan.FromMilliseconds(5), _time, cancellationToken).ConfigureAwait(false);
        Dispose();
    }

    /// <summary>Whether the session has stopped sending.</summary>
    public bool IsDisposed { get; private set; }

    public void Dispose()
    {
        IsDisposed = true;
        _timer.Dispose();
    }

    private IEnumerable<ClientShard> Shards() => _shards.OfType<ClientShard>();

    private ClientShard AddShard(int index)
    {
        lock (_gate)
            return _shards[index] ??= new ClientShard(this, new LockLink(index, _id, _route.Value, Label, _times, Settings));
    }
}
