using Cluster.Silo.Registers.Convergent;

namespace Cluster.Silo.Registers.Repair;

/// <summary>
/// One replica of the registers of one convergent type. It sends changes to all other replicas in batches, and stores a hint for any
/// replica that does not acknowledge them. Anti-entropy repairs the rest. A state machine that turns messages and ticks into outgoing
/// messages. Not thread-safe.
/// </summary>
/// <remarks>
/// Send messages only after all earlier merges are durable. An actor that lost a change that others have seen would reuse its ID.
/// </remarks>
/// <param name="name">This silo's name.</param>
/// <param name="store">Its registers.</param>
/// <param name="hintLimit">The maximum number of hints per replica. Further registers are left to anti-entropy.</param>
internal sealed class ConvergentReplica<T>(string name, ConvergentStore<T> store, int hintLimit)
    where T : class, IConvergent<T>
{
    private const int HintsPerTick = 32;
    private const int LeavesPerBatch = 256;
    private readonly HintStore _hints = new(hintLimit);
    private readonly Dictionary<(string Replica, long Change), (string Register, Hint? Hint)> _unconfirmed = [];
    private readonly List<(string To, ConvergentMessage Message)> _out = [];
    private readonly Dictionary<string, T> _merged = store.Unwritten;
    private readonly Dictionary<string, T> _unsent = new(StringComparer.Ordinal);
    private HashSet<(string Replica, long Change)> _overdue = [];
    private string[] _others = [];
    private long _changes;

    /// <summary>A replica with a store of its own.</summary>
    public ConvergentReplica(string name, T empty, int hintLimit)
        : this(name, new PlainStore<T>(empty), hintLimit)
    {
    }

    public ConvergentStore<T> Store => store;

    /// <summary>The number of pending hints for all other replicas.</summary>
    public int HintCount => _others.Sum(_hints.Count);

    /// <summary>The number of registers with changes not yet sent to the other replicas.</summary>
    public int UnsentCount => _unsent.Count;

    /// <summary>Whether a change or a hint was sent and is not confirmed yet.</summary>
    public bool AwaitsConfirmation => _unconfirmed.Count > 0;

    /// <summary>Whether <see cref="Take"/> has anything to return.</summary>
    public bool HasOutput => _merged.Count > 0 || _unsent.Count > 0 || _out.Count > 0;

    /// <summary>Sets the members, and drops the hints for former members.</summary>
    public void Configure(IEnumerable<string> members)
    {
        string[] others = [.. members.Where(member => member != name)];
        foreach (var gone in _others.Except(others))
            _hints.Forget(gone);
        _others = others;
    }

    /// <summary>
    /// Merges a local change, and queues it for the next <see cref="Take"/> that includes local changes. Changes to the same register are
    /// combined.
    /// </summary>
    public void Write(string register, T delta)
    {
        Merge(register, delta);
        Join(_unsent, register, delta);
    }

    /// <summary>Merges a state without logging or sending it. Returns false if it added nothing.</summary>
    public bool Replay(string register, T state) => Store.Merge(register, state);

    public void Receive(string from, ConvergentMessage message)
    {
        switch (message)
        {
            case DeltaMessage<T> delta:
                Merge(delta.Register, delta.State);
                _out.Add((from, new ReceivedMessage(delta.Change)));
                break;
            case ReceivedMessage received:
                if (_unconfirmed.Remove((from, received.Change), out var confirmed) && confirmed.Hint is { } hint)
                    _hints.Confirm(from, hint);
                break;
            case TreeMessage tree:
                Compare(from, tree.Digest);
                break;
            case LeavesMessage leaves:
                Answer(from, leaves);
                break;
            case StatesMessage<T> states:
                foreach (var (register, state) in states.States)
                    Merge(register, state);
                if (states.Wanted.Count > 0)
                {
                    _out.Add((from, new StatesMessage<T>(
                        states.Wanted.ToDictionary(register => register, register => Store[register], StringComparer.Ordinal), [])));
                }
                break;
            default:
                throw new ArgumentException($"A replica does not know the message {message.GetType().Name}.", nameof(message));
        }
    }

    /// <summary>Sends hints and starts anti-entropy. Call it at a fixed interval that is longer than a round trip.</summary>
    /// <param name="partner">The randomly chosen replica to compare trees with.</param>
    /// <param name="wantsComparisons">Keeps the partner's gossip fast: readers here learn their staleness from it.</param>
    public void Tick(string? partner, bool wantsComparisons = false)
    {
        TurnIntoHints();
        foreach (var other in _others)
        {
            foreach (var hint in _hints.Peek(other, HintsPerTick))
                Send(other, hint.Register, Store[hint.Register], hint);
        }

        if (partner is not null && partner != name)
            _out.Add((partner, new TreeMessage(AntiEntropy.Begin(Store.Tree))));
        if (partner is not null && wantsComparisons)
        {
            // No change has the number 0, so replicas of all releases accept this without an effect.
            _out.Add((partner, new ReceivedMessage(0)));
        }
    }

    /// <summary>Drains the outgoing messages, and the merges that must be logged before they are sent.</summary>
    /// <param name="withNews">
    /// Whether to include local changes. If false, they wait for a later batch, while other messages are still returned.
    /// </param>
    public (IReadOnlyList<(string Register, T State)> Merged, IReadOnlyList<(string To, ConvergentMessage Message)> Messages) Take(
        bool withNews)
    {
        if (withNews)
        {
            foreach (var (register, delta) in _unsent)
            {
                foreach (var other in _others)
                    Send(other, register, delta, hint: null);
            }

            _unsent.Clear();
        }

        (IReadOnlyList<(string, T)>, IReadOnlyList<(string, ConvergentMessage)>) taken =
            ([.. _merged.Select(merged => (merged.Key, merged.Value))], [.. _out]);
        _merged.Clear();
        _out.Clear();
        return taken;
    }

    private void Merge(string register, T state)
    {
        if (Store.Merge(register, state))
            Join(_merged, register, state);
    }

    /// <summary>Combines the deltas of one register into their join (Almeida et al., section 4).</summary>
    private static void Join(Dictionary<string, T> deltas, string register, T delta) =>
        deltas[register] = deltas.TryGetValue(register, out var earlier) ? earlier.Merge(delta) : delta;

    private void Send(string to, string register, T state, Hint? hint)
    {
        var change = ++_changes;
        _unconfirmed[(to, change)] = (register, hint);
        _out.Add((to, new DeltaMessage<T>(change, register, state)));
    }

    /// <summary>Turns changes that are still unacknowledged after two ticks into hints.</summary>
    private void TurnIntoHints()
    {
        foreach (var late in _overdue)
        {
            if (_unconfirmed.Remove(late, out var missed) && missed.Hint is null && _others.Contains(late.Replica))
                _hints.Add(late.Replica, missed.Register);
        }

        _overdue = [.. _unconfirmed.Keys];
    }

    private void Compare(string from, TreeDigest theirs)
    {
        if (theirs.Level == MerkleTree.LeafLevel)
        {
            // An empty replica differs in every leaf. Limit the leaves per exchange to bound the message size.
            var differing = theirs.Nodes.Where(node => Store.Tree.Node(theirs.Level, node.Key) != node.Value).Take(LeavesPerBatch)
                .ToDictionary();
            var registers = AntiEntropy.DifferingLeaves(Store, theirs with { Nodes = differing });
            if (differing.Count > 0)
                _out.Add((from, new LeavesMessage([.. differing.Keys], registers)));
        }
        else if (AntiEntropy.Compare(Store.Tree, theirs) is { } ours)
        {
            _out.Add((from, new TreeMessage(ours)));
        }
    }

    private void Answer(string from, LeavesMessage theirs)
    {
        var ours = theirs.Leaves.SelectMany(Store.Leaf).ToDictionary(StringComparer.Ordinal);
        string[] wanted =
        [
            .. theirs.Registers.Where(register => ours.GetValueOrDefault(register.Key) != register.Value).Select(register => register.Key),
        ];
        _out.Add((from, new StatesMessage<T>(Store.Missing(theirs.Registers, ours), wanted)));
    }
}
