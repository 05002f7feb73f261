using System.Buffers.Binary;

namespace Cluster.Messaging;

/// <summary>
/// Handles a request from the peer on the link's reader thread. A handler must not block or run user code. It responds with
/// <see cref="Link.Answer"/>, immediately or later.
/// </summary>
internal delegate void LinkHandler(Link link, int number, byte[] request);

/// <summary>
/// A dedicated connection between two processes that exchange frequent messages. Each request or response is a frame with a length, a kind,
/// a number and a body. One thread reads and handles frames. Senders append to a shared buffer, and one of them flushes it. Thread-safe.
/// </summary>
/// <remarks>
/// Requests arrive in order while the connection is open. When it closes, unanswered requests may or may not have been received. Senders
/// never block on a slow peer: unsent bytes are buffered, up to a limit.
/// </remarks>
/// <param name="connection">The byte stream.</param>
/// <param name="handlers">The handlers by message kind. Kinds below 16 are reserved.</param>
/// <param name="time">The clock.</param>
internal sealed class Link(ILinkConnection connection, IReadOnlyDictionary<byte, LinkHandler> handlers, TimeProvider time)
{
    private const byte AnswerKind = 0;
    private const byte RefusalKind = 1;
    private const byte FailureKind = 2;

    /// <summary>A larger frame length is a protocol error.</summary>
    public const int MaxFrameBytes = 64 << 20;

    /// <summary>The limit of the send buffer. A larger frame is accepted only if the buffer is empty.</summary>
    public const int MaxWaitingBytes = 16 << 20;

    private const int LengthBytes = sizeof(int);
    private const int HeaderBytes = sizeof(byte) + sizeof(int);
    private const int UsualBytes = 64 << 10;

    /// <summary>A buffer that has grown beyond this size is released after use.</summary>
    private const int KeptBytes = 1 << 20;

    private readonly Lock _gate = new();
    private readonly Dictionary<int, PendingRequest> _requests = [];
    private byte[] _waiting = new byte[UsualBytes];
    private int _waitingBytes;
    private byte[] _leaving = new byte[UsualBytes];
    private int _leavingBytes;
    private int _left;
    private bool _isSending;
    private bool _isClosed;
    private int _asked = 1;
    private byte[] _read = new byte[UsualBytes];
    private int _readBytes;
    private long _handledSince;
    private long _reportedSince;
    private long _lastReceivedAt = time.GetTimestamp();
    private long _unansweredAt = long.MinValue;

    /// <summary>Whether the peer presented a certificate that is not a silo's.</summary>
    public bool IsFromProgram { get; init; }

    public bool IsOpen => !Volatile.Read(ref _isClosed);

    /// <summary>Whether the link is open and has received data since the last timed-out request was sent.</summary>
    public bool IsUsable => IsOpen && Volatile.Read(ref _lastReceivedAt) > Volatile.Read(ref _unansweredAt);

    /// <summary>Whether any request is pending.</summary>
    public bool HasPendingRequests
    {
        get
        {
            lock (_gate)
                return _requests.Count > 0;
        }
    }

    /// <summary>The buffer to fill before calling <see cref="Receive(int)"/>.</summary>
    public Span<byte> Room
    {
        get
        {
            if (_readBytes == _read.Length)
                Array.Resize(ref _read, _read.Length * 2);
            return _read.AsSpan(_readBytes);
        }
    }

    /// <summary>
    /// Sends a request. The task completes on the reader thread, within its pass, so continuations must follow the rules for handlers.
    /// </summary>
    /// <returns>
    /// The response, or null if the request definitely had no effect: it was refused, the link was closed or the send buffer was full.
    /// </returns>
    /// <exception cref="IOException">
    /// From the task: the connection closed, or the handler failed. The request may have had an effect.
    /// </exception>
    /// <exception cref="TimeoutException">From the task: the request timed out. It may have had an effect.</exception>
    public Task<byte[]?> AskAsync(byte kind, ReadOnlySpan<byte> request, TimeSpan timeout)
    {
        var asked = new PendingRequest(time.GetTimestamp(), timeout);
        int number;
        lock (_gate)
        {
            // Always odd, because 0 is reserved for one-way messages.
            number = _asked += 2;
            _requests.Add(number, asked);
        }

        if (TryWriteFrame(kind, number, request))
            return asked.Task;
        TryTake(number);
        return Task.FromResult<byte[]?>(null);
    }

    /// <summary>Sends a response. If it cannot be sent, it is dropped; requesters tolerate lost responses.</summary>
    public void Answer(int number, ReadOnlySpan<byte> answer) => TryWriteFrame(AnswerKind, number, answer);

    /// <summary>Reports that a request was not handled and will not be.</summary>
    public void Refuse(int number) => TryWriteFrame(RefusalKind, number, []);

    /// <summary>Reports that a request failed, possibly after it had an effect.</summary>
    public void Fail(int number) => TryWriteFrame(FailureKind, number, []);

    /// <summary>Sends a one-way message. Returns false if it was not sent.</summary>
    public bool TryNotify(byte kind, ReadOnlySpan<byte> message) => TryWriteFrame(kind, 0, message);

    /// <summary>Reads until the connection closes. Needs a dedicated thread.</summary>
    public void Read()
    {
        try
        {
            while (connection.Receive(Room) is var count and > 0)
                Receive(count);
        }
        catch (Exception end) when (end is IOException or InvalidDataException)
        {
            // Close fails the pending requests, so no further report is needed.
        }
        finally
        {
            Close();
        }
    }

    /// <summary>Handles the bytes read into <see cref="Room"/>, as one pass.</summary>
    /// <exception cref="InvalidDataException">The bytes are not valid frames.</exception>
    public void Receive(int count)
    {
        _readBytes += count;
        Volatile.Write(ref _lastReceivedAt, time.GetTimestamp());
        Volatile.Write(ref _handledSince, Math.Max(1, _lastReceivedAt));
        try
        {
            Pass.Together(this, static link => link.HandleFrames(), isFree: false);
        }
        finally
        {
            Volatile.Write(ref _handledSince, 0);
        }
    }

    /// <summary>Flushes as much of the send buffer as the connection accepts, unless another thread is flushing.</summary>
    public void Send()
    {
        lock (_gate)
        {
            if (_isSending || _isClosed)
                return;
            _isSending = true;
        }

        SendWaiting();
    }

    private void SendWaiting()
    {
        try
        {
            while (TakeNext())
            {
                if (connection.Send(_leaving.AsSpan(_left, _leavingBytes - _left)) is not (var sent and > 0))
                {
                    connection.WhenWritable(SendWaiting);
                    return;
                }

                _left += sent;
            }
        }
        catch (IOException)
        {
            Close();
        }
    }

    /// <summary>Times out pending requests. Must be called periodically.</summary>
    /// <param name="idle">The link closes if it has received nothing for this long and no request is pending.</param>
    public void Tick(TimeSpan idle)
    {
        List<PendingRequest>? late = null;
        lock (_gate)
        {
            foreach (var (number, request) in _requests)
            {
                if (time.GetElapsedTime(request.At) < request.ResponseTimeout)
                    continue;
                (late ??= []).Add(request);
                _requests.Remove(number);

                // The link stays open, because a silo that has only stalled will still execute the request.
                Volatile.Write(ref _unansweredAt, Math.Max(_unansweredAt, request.At));
            }

            _isClosed |= _requests.Count == 0 && time.GetElapsedTime(Volatile.Read(ref _lastReceivedAt)) > idle;
        }

        late?.ForEach(request => request.SetException(new TimeoutException("The other end of the link did not answer in time.")));
        if (!IsOpen)
            Close();
    }

    /// <summary>
    /// Returns the duration of the reader thread's current pass if it exceeds the limit, at most once per pass. A blocking handler delays
    /// all messages from the peer.
    /// </summary>
    public TimeSpan? TakeBlockedFor(TimeSpan limit)
    {
        var since = Volatile.Read(ref _handledSince);
        if (since == 0 || since == _reportedSince || time.GetElapsedTime(since) < limit)
            return null;
        _reportedSince = since;
        return time.GetElapsedTime(since);
    }

    public void Close()
    {
        PendingRequest[] unanswered;
        lock (_gate)
        {
            _isClosed = true;
            unanswered = [.. _requests.Values];
            _requests.Clear();
        }

        connection.Close();
        foreach (var request in unanswered)
            request.SetException(new IOException("The link is closed."));
    }

    private bool TryWriteFrame(byte kind, int number, ReadOnlySpan<byte> body)
    {
        lock (_gate)
        {
            var bytes = LengthBytes + HeaderBytes + body.Length;
            var isFull = _waitingBytes > 0 && _waitingBytes + bytes > MaxWaitingBytes;
            if (_isClosed || body.Length > MaxFrameBytes - HeaderBytes || isFull)
                return false;
            if (_waiting.Length - _waitingBytes < bytes)
                Array.Resize(ref _waiting, Math.Max(_waiting.Length * 2, _waitingBytes + bytes));
            var frame = _waiting.AsSpan(_waitingBytes, bytes);
            BinaryPrimitives.WriteInt32LittleEndian(frame, HeaderBytes + body.Length);
            frame[LengthBytes] = kind;
            BinaryPrimitives.WriteInt32LittleEndian(frame[(LengthBytes + 1)..], number);
            body.CopyTo(frame[(LengthBytes + HeaderBytes)..]);
            _waitingBytes += bytes;
            if (_isSending)
                return true;
        }

        if (!Pass.TryHold(this))
            Send();
        return true;
    }

    /// <summary>Returns whether bytes remain to be sent. If none do, another thread may become the sender.</summary>
    private bool TakeNext()
    {
        if (_left < _leavingBytes)
            return true;
        lock (_gate)
        {
            if (_waitingBytes == 0 || _isClosed)
            {
                _isSending = false;
                return false;
            }

            var free = _leaving.Length > KeptBytes ? new byte[UsualBytes] : _leaving;
            (_leaving, _leavingBytes, _left) = (_waiting, _waitingBytes, 0);
            (_waiting, _waitingBytes) = (free, 0);
            return true;
        }
    }

    private void HandleFrames()
    {
        var at = 0;
        while (_readBytes - at >= LengthBytes)
        {
            var length = BinaryPrimitives.ReadInt32LittleEndian(_read.AsSpan(at));
            if (length is < HeaderBytes or > MaxFrameBytes)
                throw new InvalidDataException($"A frame of {length} bytes was announced.");
            if (_readBytes - at - LengthBytes < length)
                break;
            var frame = _read.AsSpan(at + LengthBytes, length);
            at += LengthBytes + length;
            Handle(frame[0], BinaryPrimitives.ReadInt32LittleEndian(frame[1..]), frame[HeaderBytes..]);
        }

        _read.AsSpan(at, _readBytes - at).CopyTo(_read);
        _readBytes -= at;
        if (_read.Length > KeptBytes && _readBytes < UsualBytes)
            Array.Resize(ref _read, UsualBytes);
    }

    private void Handle(byte kind, int number, ReadOnlySpan<byte> body)
    {
        if (kind is AnswerKind or RefusalKind or FailureKind)
        {
            if (TryTake(number) is not { } request)
                return;
            if (kind == FailureKind)
                request.SetException(new IOException("The other end of the link failed to handle the request. Its log says why."));
            else
                request.SetResult(kind == AnswerKind ? body.ToArray() : null);
        }
        else if (handlers.TryGetValue(kind, out var handler))
        {
            handler(this, number, body.ToArray());
        }
        else
        {
            Refuse(number);
        }
    }

    private PendingRequest? TryTake(int number)
    {
        lock (_gate)
            return _requests.Remove(number, out var request) ? request : null;
    }

    /// <summary>A pending request. Its continuations run inline on the reader thread.</summary>
    private sealed class PendingRequest(long at, TimeSpan timeout) : TaskCompletionSource<byte[]?>
    {
        public long At => at;

        public TimeSpan ResponseTimeout => timeout;
    }
}
