using System.Buffers.Binary;

namespace Cluster.Messaging;

/// <summary>
/// Handles a question of the process at the other end, on the thread that read it: it never blocks, never runs users' code, and answers by
/// <see cref="Link.Answer"/>, at once or later.
/// </summary>
internal delegate void LinkHandler(Link link, int number, byte[] question);

/// <summary>
/// A connection of our own between two processes that speak often. Questions and answers are frames: their length, a kind, a number and
/// bytes. One thread reads, and handles what it reads; whoever has something to say adds it to what waits to leave, and one of them sends
/// it. Safe for use by many threads at once.
/// </summary>
/// <remarks>
/// Questions of one process arrive in their order while the connection lasts. When it ends nobody knows which of those without an answer
/// were heard. Nobody ever waits for the other end to read: what it does not take waits here, up to a limit.
/// </remarks>
/// <param name="connection">Carries the bytes.</param>
/// <param name="handlers">Who handles questions, by their kind; the kinds below 16 are taken.</param>
/// <param name="time">Tells how long things take.</param>
internal sealed class Link(ILinkConnection connection, IReadOnlyDictionary<byte, LinkHandler> handlers, TimeProvider time)
{
    private const byte AnswerKind = 0;
    private const byte RefusalKind = 1;
    private const byte FailureKind = 2;

    /// <summary>The largest frame. Whoever announces a larger one speaks another language.</summary>
    public const int MaxFrameBytes = 64 << 20;

    /// <summary>How much may wait for the other end to read. A larger frame leaves alone.</summary>
    public const int MaxWaitingBytes = 16 << 20;

    private const int LengthBytes = sizeof(int);
    private const int HeaderBytes = sizeof(byte) + sizeof(int);
    private const int UsualBytes = 64 << 10;

    /// <summary>A buffer that one large frame made larger is given up.</summary>
    private const int KeptBytes = 1 << 20;

    private readonly Lock _gate = new();
    private readonly Dictionary<int, Question> _questions = [];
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
    private long _heardAt = time.GetTimestamp();
    private long _unansweredAt = long.MinValue;

    /// <summary>Whether the other end has shown a certificate that is no silo's.</summary>
    public bool IsFromProgram { get; init; }

    /// <summary>Whether anything can still be said.</summary>
    public bool IsOpen => !Volatile.Read(ref _isClosed);

    /// <summary>Whether the link is open, and the other end has not been silent for as long as a question waited.</summary>
    public bool IsUsable => IsOpen && Volatile.Read(ref _heardAt) > Volatile.Read(ref _unansweredAt);

    /// <summary>Whether a question waits for its answer.</summary>
    public bool HasQuestions
    {
        get
        {
            lock (_gate)
                return _questions.Count > 0;
        }
    }

    /// <summary>Where <see cref="Receive(int)"/> expects the next bytes.</summary>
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
    /// Asks the other end. The answer completes the task on the thread that reads it, within its pass: what follows is bound by the rules
    /// for handlers.
    /// </summary>
    /// <returns>
    /// The answer; null when the question surely had no effect, because it was refused, the link had ended or too much waits.
    /// </returns>
    /// <exception cref="IOException">
    /// In the task: the connection has ended, or the handler failed. The question may have had an effect.
    /// </exception>
    /// <exception cref="TimeoutException">In the task: there was no answer in time. The question may have had an effect.</exception>
    public Task<byte[]?> AskAsync(byte kind, ReadOnlySpan<byte> question, TimeSpan patience)
    {
        var asked = new Question(time.GetTimestamp(), patience);
        int number;
        lock (_gate)
        {
            // Odd, since messages without an answer have the number 0.
            number = _asked += 2;
            _questions.Add(number, asked);
        }

        if (TrySay(kind, number, question))
            return asked.Task;
        TryTake(number);
        return Task.FromResult<byte[]?>(null);
    }

    /// <summary>Answers a question. An answer that cannot be sent is dropped: whoever asked counts on nothing.</summary>
    public void Answer(int number, ReadOnlySpan<byte> answer) => TrySay(AnswerKind, number, answer);

    /// <summary>Says that a question was not handled and will not be.</summary>
    public void Refuse(int number) => TrySay(RefusalKind, number, []);

    /// <summary>Says that a question failed, perhaps after it had an effect.</summary>
    public void Fail(int number) => TrySay(FailureKind, number, []);

    /// <summary>Sends a message that gets no answer; false when it was not sent.</summary>
    public bool TryTell(byte kind, ReadOnlySpan<byte> message) => TrySay(kind, 0, message);

    /// <summary>Reads until the connection ends. Takes a thread of its own.</summary>
    public void Read()
    {
        try
        {
            while (connection.Receive(Room) is var count and > 0)
                Receive(count);
        }
        catch (Exception end) when (end is IOException or InvalidDataException)
        {
            // Whoever has asked something learns it, and nobody else has to.
        }
        finally
        {
            Close();
        }
    }

    /// <summary>Handles what has come into <see cref="Room"/>, as one pass.</summary>
    /// <exception cref="InvalidDataException">These are no frames.</exception>
    public void Receive(int count)
    {
        _readBytes += count;
        Volatile.Write(ref _heardAt, time.GetTimestamp());
        Volatile.Write(ref _handledSince, Math.Max(1, _heardAt));
        try
        {
            Pass.Together(this, static link => link.HandleFrames(), isFree: false);
        }
        finally
        {
            Volatile.Write(ref _handledSince, 0);
        }
    }

    /// <summary>Sends what waits, as far as the connection takes it, unless another thread does.</summary>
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

    /// <summary>To be called from time to time: gives up questions without an answer.</summary>
    /// <param name="idle">The link ends when nothing has come for so long and no question waits.</param>
    public void Tick(TimeSpan idle)
    {
        List<Question>? late = null;
        lock (_gate)
        {
            foreach (var (number, question) in _questions)
            {
                if (time.GetElapsedTime(question.At) < question.Patience)
                    continue;
                (late ??= []).Add(question);
                _questions.Remove(number);

                // The link stays open: a silo that has only stalled will still carry the question out.
                Volatile.Write(ref _unansweredAt, Math.Max(_unansweredAt, question.At));
            }

            _isClosed |= _questions.Count == 0 && time.GetElapsedTime(Volatile.Read(ref _heardAt)) > idle;
        }

        late?.ForEach(question => question.SetException(new TimeoutException("The other end of the link did not answer in time.")));
        if (!IsOpen)
            Close();
    }

    /// <summary>
    /// How long the reading thread has been at one pass, if that is longer than it may be; told once for each pass. A handler that blocks
    /// keeps everything waiting that comes from this process.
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
        Question[] unanswered;
        lock (_gate)
        {
            _isClosed = true;
            unanswered = [.. _questions.Values];
            _questions.Clear();
        }

        connection.Close();
        foreach (var question in unanswered)
            question.SetException(new IOException("The link has ended."));
    }

    private bool TrySay(byte kind, int number, ReadOnlySpan<byte> body)
    {
        lock (_gate)
        {
            var bytes = LengthBytes + HeaderBytes + body.Length;
            if (_isClosed || body.Length > MaxFrameBytes - HeaderBytes || (_waitingBytes > 0 && _waitingBytes + bytes > MaxWaitingBytes))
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

    /// <summary>Whether there is something to send. If not, others may send from now on.</summary>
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
            if (TryTake(number) is not { } question)
                return;
            if (kind == FailureKind)
                question.SetException(new IOException("The other end of the link failed to handle the question. Its log says why."));
            else
                question.SetResult(kind == AnswerKind ? body.ToArray() : null);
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

    private Question? TryTake(int number)
    {
        lock (_gate)
            return _questions.Remove(number, out var question) ? question : null;
    }

    /// <summary>Whoever waits goes on at once, where the answer is read.</summary>
    private sealed class Question(long at, TimeSpan patience) : TaskCompletionSource<byte[]?>
    {
        public long At => at;

        public TimeSpan Patience => patience;
    }
}
