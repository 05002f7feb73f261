using System.Buffers;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Text;
using Cluster.Security;
using Microsoft.Extensions.Logging;
using Orleans.Serialization;

namespace Cluster.Messaging.Hosting;

/// <summary>
/// Manages this process's links and their message handlers. Messages use Orleans' serializer, as grain calls do; byte arrays are sent
/// unchanged. Thread-safe.
/// </summary>
internal sealed partial class Links(Serializer serializer, TimeProvider time, ILogger<Links> logger, TlsConnections? tls = null)
    : IDisposable
{
    /// <summary>How long either side waits for the other one's first bytes.</summary>
    private const int HelloMilliseconds = 5000;

    private const int KeptBytes = 128 << 10;

    /// <summary>A longer pass is logged as blocked. Handlers never block, but their thread can be descheduled for a while.</summary>
    private static readonly TimeSpan MaxPassDuration = TimeSpan.FromSeconds(1);

    /// <summary>Closes an idle link before a firewall drops it.</summary>
    private static readonly TimeSpan Idle = TimeSpan.FromSeconds(30);

    /// <summary>The interval between timeout checks while requests are pending.</summary>
    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(1);

    [ThreadStatic]
    private static ArrayBufferWriter<byte>? _encoded;

    private readonly ConcurrentDictionary<byte, LinkHandler> _handlers = new();
    private readonly ConcurrentDictionary<LinkOffer, Task<Link?>> _opened = new();
    private readonly ConcurrentDictionary<Link, (string Other, TimeSpan Idle)> _links = new();
    private readonly long[] _received = new long[byte.MaxValue + 1];
    private readonly Lock _gate = new();
    private ITimer? _timer;
    private bool _isDisposed;
    private bool _isTickingFast;

    public TimeProvider Time => time;

    /// <summary>Whether this process opens links.</summary>
    public bool IsEnabled { get; set; }

    /// <summary>This process's link offer. Null in a client, and in a silo that accepts no links or is stopping.</summary>
    public LinkOffer? Offer { get; set; }

    public ICollection<Link> Open => _links.Keys;

    /// <summary>The number of messages of a kind received over links.</summary>
    public long Received(LinkKind kind) => Interlocked.Read(ref _received[(int)kind]);

    /// <summary>
    /// Registers a request handler, which must follow the rules of <see cref="LinkHandler"/>. A handler may return null if it has done
    /// nothing. The sender then retries with a grain call.
    /// </summary>
    public void Handle<TRequest, TAnswer>(LinkKind kind, Func<Link, TRequest, Task<TAnswer>?> handler) =>
        Add(kind, async (link, number, request) =>
        {
            if (handler(link, Decode<TRequest>(request)) is { } answer)
                link.Answer(number, Encode(await answer.ConfigureAwait(false)));
            else
                link.Refuse(number);
        });

    /// <summary>Registers a handler for one-way messages, which must follow the rules of <see cref="LinkHandler"/>.</summary>
    public void Handle<TMessage>(LinkKind kind, Action<Link, TMessage> handler) => Add(kind, (link, _, message) =>
    {
        handler(link, Decode<TMessage>(message));
        return Task.CompletedTask;
    });

    /// <summary>Sends a request over a link, and schedules the checks for its timeout.</summary>
    /// <inheritdoc cref="Link.AskAsync"/>
    public Task<byte[]?> AskAsync<TRequest>(Link link, LinkKind kind, TRequest request, TimeSpan timeout)
    {
        var answer = link.AskAsync((byte)kind, Encode(request), timeout);
        lock (_gate)
            SetTickRate(isFast: true);
        return answer;
    }

    /// <summary>Sends a one-way message. Returns false if the caller must make a grain call instead.</summary>
    public bool TryNotify<TMessage>(Link? link, LinkKind kind, TMessage message) =>
        link is { IsUsable: true } && link.TryNotify((byte)kind, Encode(message));

    /// <summary>The bytes are valid until this thread encodes again.</summary>
    public ReadOnlySpan<byte> Encode<T>(T message)
    {
        if (typeof(T) == typeof(byte[]))
            return message as byte[];
        var buffer = _encoded ?? new ArrayBufferWriter<byte>();
        buffer.ResetWrittenCount();
        serializer.Serialize(message, buffer);
        _encoded = buffer.Capacity <= KeptBytes ? buffer : null;
        return buffer.WrittenSpan;
    }

    public T Decode<T>(byte[] message) => typeof(T) == typeof(byte[]) ? (T)(object)message : serializer.Deserialize<T>(message)!;

    /// <summary>Requests a silo's offer and returns this process's shared link to it, or null if none can be opened now.</summary>
    public async Task<Link?> OpenAsync(Func<Task<LinkOffer?>> askOffer)
    {
        try
        {
            if (await askOffer().ConfigureAwait(false) is not { } offer || offer == Offer || offer.IsEncrypted != (tls is not null))
                return null;
            var (at, opening) =
                (IPEndPoint.Parse(offer.Endpoint), new TaskCompletionSource<Link?>(TaskCreationOptions.RunContinuationsAsynchronously));
            var opened = _opened.GetOrAdd(offer, opening.Task);
            if (opened == opening.Task)
                new Thread(() => Connect(offer, at, opening)) { IsBackground = true, Name = "link" }.UnsafeStart();
            return await opened.ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            // The caller uses grain calls instead.
            LogNotOpened(logger, failure.Message);
            return null;
        }
    }

    /// <summary>Reads a link that another process has opened, until it ends.</summary>
    /// <param name="socket">The connection.</param>
    /// <param name="key">The key of this silo's offer.</param>
    /// <param name="onlySilos">Whether the other side needs a silo's certificate.</param>
    public void Serve(Socket socket, string key, bool onlySilos)
    {
        try
        {
            socket.ReceiveTimeout = HelloMilliseconds;
            using var encrypted = tls is null ? null : new TlsLinkConnection(socket);
            using var stream = (Stream?)encrypted?.Stream ?? new NetworkStream(socket);
            var (isFromProgram, shown) = (tls?.TakeLink(encrypted!.Stream) == false, new byte[key.Length]);
            stream.ReadExactly(shown);
            if (!CryptographicOperations.FixedTimeEquals(shown, Encoding.ASCII.GetBytes(key)) || (isFromProgram && onlySilos))
                return;
            stream.WriteByte(1);

            // The opener must close an idle link first, because only it knows that no request is in flight.
            Read(socket, encrypted, isFromProgram, Idle * 4, opening: null);
        }
        catch (Exception failure)
        {
            // Input from an untrusted peer must not crash the silo.
            LogNotOpened(logger, failure.Message);
        }
    }

    public void Dispose()
    {
        lock (_gate)
            (_isDisposed, IsEnabled, Offer) = (true, false, null);
        foreach (var link in Open)
            link.Close();
    }

    private void Add(LinkKind kind, Func<Link, int, byte[], Task> handler)
    {
        _handlers[(byte)kind] = (link, number, message) => _ = HandleAsync(link, number, message);

        async Task HandleAsync(Link link, int number, byte[] message)
        {
            Interlocked.Increment(ref _received[(int)kind]);
            try
            {
                await handler(link, number, message).ConfigureAwait(false);
            }
            catch (Exception failure)
            {
                LogFailed(logger, failure, kind);
                link.Fail(number);
            }
        }
    }

    private void Connect(LinkOffer offer, IPEndPoint at, TaskCompletionSource<Link?> opening)
    {
        try
        {
            using var socket = new Socket(at.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { ReceiveTimeout = HelloMilliseconds };
            socket.Connect(at);
            using var encrypted = tls is null ? null : new TlsLinkConnection(socket);
            using var stream = (Stream?)encrypted?.Stream ?? new NetworkStream(socket);
            tls?.OpenLink(encrypted!.Stream);
            stream.Write(Encoding.ASCII.GetBytes(offer.Key));
            if (stream.ReadByte() == 1)
                Read(socket, encrypted, isFromProgram: false, Idle, opening);
        }
        catch (Exception failure) when (failure is SocketException or IOException or AuthenticationException)
        {
            LogNotOpened(logger, failure.Message);
        }
        catch (Exception failure)
        {
            // On this thread the exception would end the process. Callers fall back to grain calls.
            LogBroken(logger, failure, offer.Endpoint);
        }
        finally
        {
            _opened.TryRemove(offer, out _);
            opening.TrySetResult(null);
        }
    }

    private void Read(Socket socket, TlsLinkConnection? encrypted, bool isFromProgram, TimeSpan idle, TaskCompletionSource<Link?>? opening)
    {
        socket.ReceiveTimeout = 0;
        var link = new Link((ILinkConnection?)encrypted ?? new SocketLinkConnection(socket), _handlers, time)
        {
            IsFromProgram = isFromProgram,
        };
        var other = $"{socket.RemoteEndPoint}";
        lock (_gate)
        {
            if (_isDisposed)
                return;
            _links[link] = (other, idle);
            _timer ??= time.CreateTimer(_ => HostWork.Run(Tick), null, IdleInterval, IdleInterval);
        }

        LogOpened(logger, other);
        opening?.SetResult(link);
        try
        {
            link.Read();
        }
        finally
        {
            Remove(link);
        }
    }

    private void Remove(Link link)
    {
        lock (_gate)
        {
            _links.TryRemove(link, out _);
            if (!_links.IsEmpty)
                return;
            _timer?.Dispose();
            (_timer, _isTickingFast) = (null, false);
        }
    }

    private void Tick()
    {
        foreach (var (link, (other, idle)) in _links)
        {
            link.Tick(idle);
            if (link.TakeBlockedFor(MaxPassDuration) is { } blocked)
                LogBlocked(logger, other, blocked);
        }

        lock (_gate)
            SetTickRate(_links.Any(link => link.Key.HasPendingRequests));
    }

    private void SetTickRate(bool isFast)
    {
        if (_timer is null || _isTickingFast == isFast)
            return;
        _isTickingFast = isFast;
        _timer.Change(isFast ? TickInterval : IdleInterval, isFast ? TickInterval : IdleInterval);
    }

    [LoggerMessage(1, LogLevel.Debug, "A link with {Endpoint} is open")]
    private static partial void LogOpened(ILogger logger, string endpoint);

    [LoggerMessage(2, LogLevel.Debug, "A link could not be opened, and grain calls are used: {Reason}")]
    private static partial void LogNotOpened(ILogger logger, string reason);

    [LoggerMessage(3, LogLevel.Warning, "A message of kind {Kind} came over a link, and its handler failed")]
    private static partial void LogFailed(ILogger logger, Exception failure, LinkKind kind);

    [LoggerMessage(4, LogLevel.Warning,
        "Messages from {Endpoint} have been delayed for {Duration}: a handler blocks, or the process has stalled")]
    private static partial void LogBlocked(ILogger logger, string endpoint, TimeSpan duration);

    [LoggerMessage(5, LogLevel.Warning, "The link with {Endpoint} failed, and grain calls are used until it is open again")]
    private static partial void LogBroken(ILogger logger, Exception failure, string endpoint);
}
