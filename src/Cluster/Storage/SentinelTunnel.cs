using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using StackExchange.Redis;
using StackExchange.Redis.Configuration;

namespace Cluster.Storage;

/// <summary>
/// Leads a Redis connection to the primary that the Sentinels name, and breaks it when they name another. StackExchange.Redis' own support
/// waits for a lost machine at every step, which takes longer than the lease of a lock (decision 130).
/// </summary>
internal sealed class SentinelTunnel : Tunnel, IDisposable
{
    private const int SentinelPort = 26379;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private readonly ConcurrentDictionary<ConnectionType, Socket> _sockets = new();
    private readonly TaskCompletionSource _found = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lock _gate = new();
    private readonly ConfigurationOptions _options;
    private readonly TimeProvider _time;
    private readonly Answer?[] _answers;
    private readonly string _service;
    private readonly bool _hasSslHost;
    private volatile EndPoint? _primary;
    private volatile bool _isDisposed;
    private long? _switchedAt;

    /// <summary>Starts to ask the Sentinels that the options list, and changes the options to connect through this tunnel.</summary>
    public SentinelTunnel(ConfigurationOptions options, TimeProvider time)
    {
        (_options, _time, _service) = (options, time, options.ServiceName!);
        _hasSslHost = !string.IsNullOrEmpty(options.SslHost);
        _answers = new Answer?[options.EndPoints.Count];
        options.ServiceName = null;
        foreach (var (index, sentinel) in options.EndPoints.Index())
            _ = WatchAsync(index, OptionsOf(sentinel));

        // This name is never resolved. It appears in error messages.
        options.EndPoints.Clear();
        options.EndPoints.Add(new DnsEndPoint(_service, 0));
        (options.Tunnel, options.ResolveDns) = (this, false);
    }

    /// <summary>Completes when the first primary is known.</summary>
    public Task Found => _found.Task;

    /// <summary>The time since the Sentinels last replaced the primary.</summary>
    public TimeSpan SinceFailover
    {
        get
        {
            lock (_gate)
                return _switchedAt is { } at ? _time.GetElapsedTime(at) : TimeSpan.MaxValue;
        }
    }

    public override ValueTask<EndPoint?> GetSocketConnectEndpointAsync(EndPoint endpoint, CancellationToken cancellationToken) =>
        new(_primary);

    public override ValueTask BeforeSocketConnectAsync(
        EndPoint endPoint, ConnectionType connectionType, Socket? socket, CancellationToken cancellationToken)
    {
        if (socket is not null)
            _sockets[connectionType] = socket;

        return ValueTask.CompletedTask;
    }

    public override ValueTask<Stream?> BeforeAuthenticateAsync(
        EndPoint endpoint, ConnectionType connectionType, Socket? socket, CancellationToken cancellationToken) => socket is null
        ? throw new IOException($"Fewer than half of the Redis Sentinels answer and know the service '{_service}'.")
        : default;

    public void Dispose() => _isDisposed = true;

    private ConfigurationOptions OptionsOf(EndPoint sentinel)
    {
        var own = _options.Clone();
        (own.User, own.Password) = (_options.SentinelUser, _options.SentinelPassword);
        (own.CommandMap, own.TieBreaker, own.ConfigurationChannel, own.DefaultDatabase) = (CommandMap.Sentinel, "", "", null);
        own.EndPoints.Clear();
        own.EndPoints.Add(sentinel switch
        {
            DnsEndPoint { Port: 0 } named => new DnsEndPoint(named.Host, SentinelPort),
            IPEndPoint { Port: 0 } numbered => new IPEndPoint(numbered.Address, SentinelPort),
            _ => sentinel,
        });
        return own;
    }

    /// <summary>Each Sentinel has a loop of its own, so that a silent one delays nothing.</summary>
    private async Task WatchAsync(int index, ConfigurationOptions options)
    {
        using var connection = await ConnectionMultiplexer.ConnectAsync(options).ConfigureAwait(false);
        var sentinel = connection.GetServers()[0];
        while (!_isDisposed)
        {
            try
            {
                var primary = (await sentinel.SentinelMasterAsync(_service).ConfigureAwait(false)).ToDictionary();

                // The leader of a failover reports the old address with the new epoch.
                if (!primary["flags"].Contains("failover_in_progress", StringComparison.Ordinal))
                    Receive(index, new Answer(primary["ip"], Number(primary["port"]), Number(primary["config-epoch"])));
            }
            catch (Exception failure) when (failure is RedisException or TimeoutException)
            {
                Receive(index, null);
            }

            await Task.Delay(Interval).ConfigureAwait(false);
        }

        static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);
    }

    /// <summary>A Sentinel that has missed a failover names the old primary under a lower epoch, so one of three is not enough.</summary>
    private void Receive(int index, Answer? answer)
    {
        lock (_gate)
        {
            _answers[index] = answer;
            var answers = _answers.OfType<Answer>().ToList();
            if (answers.Count * 2 < _answers.Length)
                return;

            var (host, port, _) = answers.MaxBy(one => one.Epoch)!;
            EndPoint named = IPAddress.TryParse(host, out var address) ? new IPEndPoint(address, port) : new DnsEndPoint(host, port);
            if (named.Equals(_primary))
                return;

            if (!_hasSslHost)
                _options.SslHost = host;

            (_switchedAt, _primary) = (_primary is null ? null : _time.GetTimestamp(), named);
        }

        _found.TrySetResult();
        foreach (var socket in _sockets.Values)
            socket.Dispose();
    }

    private sealed record Answer(string Host, int Port, int Epoch);
}
