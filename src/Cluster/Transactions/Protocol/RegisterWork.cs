using Cluster.Registers;

namespace Cluster.Transactions.Protocol;

/// <summary>
/// The state machine for one attempt's use of registers. It reads without locks and buffers writes. To prepare, it places a promise (a
/// prepared write) in every written register, and then validates the registers that it only read. This is optimistic concurrency control as
/// in FaRM (Dragojević et al., SOSP 2015, section 4). At the serialization point, all reads are current and no other caller can see or
/// change the written registers. Consumes responses and produces requests. Not thread-safe.
/// </summary>
internal sealed class RegisterWork(RegisterWorkRules? rules = null)
{
    private readonly RegisterWorkRules _rules = rules ?? RegisterWorkRules.Standard;
    private readonly Dictionary<string, Item> _items = new(StringComparer.Ordinal);
    private readonly List<RegisterRequest> _requests = [];
    private readonly HashSet<string> _awaited = new(StringComparer.Ordinal);
    private Phase _phase;
    private bool _isCommitted;

    private enum Phase
    {
        Active,
        Promising,
        Checking,
        Voted,
        Settling,
        Over,
    }

    /// <summary>Whether the attempt can commit; null until known. The vote never changes.</summary>
    public bool? Vote { get; private set; }

    /// <summary>The register that caused a no vote.</summary>
    public string? Conflict { get; private set; }

    public bool Writes => _items.Values.Any(item => item.IsWritten);

    public bool IsEmpty => _items.Count == 0;

    /// <summary>Whether all promises are settled.</summary>
    public bool IsOver => _phase == Phase.Over;

    /// <summary>Gets the transaction's own buffered write to a register.</summary>
    public bool TryGetWritten(string register, out byte[]? value)
    {
        var item = _items.GetValueOrDefault(register);
        value = item?.Value;
        return item?.IsWritten == true;
    }

    /// <summary>Records a read. Returns false if an earlier read found a different version, in which case the attempt must abort.</summary>
    public bool RecordRead(string register, RegisterVersion version)
    {
        ThrowUnlessActive();
        var item = Of(register);
        item.Seen ??= version;
        item.IsTorn |= item.Seen != version;
        return !item.IsTorn;
    }

    /// <summary>Buffers a write. A null value deletes the register.</summary>
    public void Write(string register, byte[]? value, TimeSpan? timeToLive = null)
    {
        ThrowUnlessActive();
        var item = Of(register);
        (item.IsWritten, item.Value, item.TimeToLive) = (true, value, timeToLive);
    }

    /// <summary>Discards the buffered writes, so that preparing only validates the reads.</summary>
    public void DropWrites()
    {
        ThrowUnlessActive();
        foreach (var (name, item) in _items.ToArray())
        {
            item.IsWritten = false;
            if (item.Seen is null)
                _items.Remove(name);
        }
    }

    /// <summary>Starts the prepare phase, which produces the <see cref="Vote"/>.</summary>
    public void Prepare()
    {
        ThrowUnlessActive();
        _phase = Phase.Promising;
        if (_items.FirstOrDefault(item => item.Value.IsTorn) is { Key: { } torn })
        {
            SetVote(false, torn);
            return;
        }

        foreach (var (name, item) in _items.Where(item => item.Value.IsWritten))
            Ask(new RegisterRequest(RegisterRequestKind.Promise, name, item.Seen, item.Value, item.TimeToLive));
        if (!_rules.PromisesBeforeItChecks)
            AskForChecks();
        ContinueWhenAnswered();
    }

    public void Receive(RegisterRequest request, RegisterAnswer answer, RegisterVersion version)
    {
        if (request.Kind == RegisterRequestKind.Settle)
        {
            if (_phase != Phase.Settling)
                return;
            if (answer == RegisterAnswer.Done)
                _awaited.Remove(request.Register);
            else
                _requests.Add(request);
            if (_awaited.Count == 0)
                _phase = Phase.Over;
            return;
        }

        if (_phase is not (Phase.Promising or Phase.Checking) || !_awaited.Remove(request.Register))
            return;
        var mayBeDone = answer == RegisterAnswer.Done || (answer == RegisterAnswer.Unknown && !_rules.TreatsUnknownAsFailed);
        var holds = request.Kind == RegisterRequestKind.Promise
            ? mayBeDone
            : answer == RegisterAnswer.Done && (version == request.Expected || !_rules.Checks);
        if (!holds)
            SetVote(false, request.Register);
        else
            ContinueWhenAnswered();
    }

    /// <summary>Settles the promises according to the decision. An abort is allowed in any phase.</summary>
    public void End(bool isCommitted)
    {
        if (_phase is Phase.Settling or Phase.Over)
            return;
        var mayStand = _phase != Phase.Active;
        (_phase, _isCommitted) = (Phase.Settling, isCommitted);
        _awaited.Clear();
        _requests.Clear();
        if (mayStand)
        {
            // An unacknowledged promise may exist. If it arrives even later, the next operation that encounters it aborts it.
            foreach (var name in _items.Where(item => item.Value.IsWritten).Select(item => item.Key))
                Ask(new RegisterRequest(RegisterRequestKind.Settle, name, null, null, null, _isCommitted));
        }

        if (_awaited.Count == 0)
            _phase = Phase.Over;
    }

    /// <summary>Dequeues the requests to send. A missing response is equivalent to <see cref="RegisterAnswer.Unknown"/>.</summary>
    public IReadOnlyList<RegisterRequest> TakeRequests()
    {
        if (_requests.Count == 0)
            return [];
        RegisterRequest[] requests = [.. _requests];
        _requests.Clear();
        return requests;
    }

    private void ContinueWhenAnswered()
    {
        if (_awaited.Count > (_phase == Phase.Promising ? _rules.PromisesNotWaitedFor : 0))
            return;
        if (_phase == Phase.Promising && _rules.PromisesBeforeItChecks)
        {
            _phase = Phase.Checking;
            _awaited.Clear();
            AskForChecks();
            if (_awaited.Count > 0)
                return;
        }

        SetVote(true, null);
    }

    private void AskForChecks()
    {
        foreach (var (name, item) in _items.Where(item => !item.Value.IsWritten))
            Ask(new RegisterRequest(RegisterRequestKind.Check, name, item.Seen, null, null));
    }

    private void Ask(RegisterRequest request)
    {
        _awaited.Add(request.Register);
        _requests.Add(request);
    }

    private void SetVote(bool vote, string? conflict)
    {
        (_phase, Vote, Conflict) = (Phase.Voted, vote, conflict);
        _requests.Clear();
    }

    private Item Of(string register)
    {
        if (!_items.TryGetValue(register, out var item))
            _items.Add(register, item = new Item());
        return item;
    }

    private void ThrowUnlessActive()
    {
        if (_phase != Phase.Active)
            throw new InvalidOperationException("The transaction is being committed, or has finished: it accepts no more operations.");
    }

    private sealed class Item
    {
        /// <summary>The version found by the first read; null if the register was not read.</summary>
        public RegisterVersion? Seen { get; set; }

        /// <summary>Two reads found different versions.</summary>
        public bool IsTorn { get; set; }

        public bool IsWritten { get; set; }

        public byte[]? Value { get; set; }

        public TimeSpan? TimeToLive { get; set; }
    }
}
