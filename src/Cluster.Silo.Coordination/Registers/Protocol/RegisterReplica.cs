using Cluster.Silo.Registers.Layout;
using Cluster.Silo.Registers.Repair;

namespace Cluster.Silo.Registers.Protocol;

/// <summary>
/// One replica of a shard's registers. A state machine that turns requests into responses and journal entries, without using a clock, the
/// network or the disk. Not thread-safe.
/// </summary>
/// <remarks>
/// For each register it keeps a multi-writer ABD replica (the current version) and one open instance of CASPaxos, for the successor of
/// that version. The instance ends when the current version advances. Decision 1 explains why the combination is linearizable.
/// </remarks>
internal sealed partial class RegisterReplica
{
    private readonly RegisterTable _table;
    private readonly List<JournalEntry> _entries = [];
    private readonly RecentChanges _changes = new();
    private long _epochEntry;

    /// <param name="incarnation">The identity of the disk. It changes when the disk is lost.</param>
    /// <param name="journal">The recovered entries, in order.</param>
    /// <param name="prefix">The key prefix of its registers in <see cref="Weak"/>.</param>
    public RegisterReplica(ulong incarnation, IEnumerable<JournalEntry> journal, char prefix = WeakStore.ValuePrefix)
    {
        (Incarnation, _table) = (incarnation, new RegisterTable(prefix));
        foreach (var entry in journal)
            Apply(entry);
    }

    /// <summary>Set after replay, because the log reports its identity only at the end of recovery.</summary>
    public ulong Incarnation { get; set; }

    /// <summary>The shard's registers as weaker readers see them.</summary>
    public WeakStore Weak => _table.Weak;

    /// <summary>
    /// How many entries were replayed and made so far; <see cref="ReplicaResult{TResponse}.DurableThrough"/> counts the same.
    /// </summary>
    public long EntryCount { get; private set; }

    /// <summary>Requests of earlier epochs are refused.</summary>
    public long Epoch { get; private set; }

    /// <summary>The last epoch for which this replica had everything that a quorum knew; 0 when it is empty.</summary>
    public long CompleteEpoch { get; private set; }

    /// <summary>Whether the replica votes.</summary>
    public bool IsServing => Epoch > 0 && CompleteEpoch == Epoch && Doubt is null;

    /// <summary>All registers in the order of their names.</summary>
    public IEnumerable<KeyValuePair<string, RegisterState>> Registers =>
        Freeze().OrderBy(register => register.Key, StringComparer.Ordinal);

    /// <summary>All registers, in no order. The replica must not change during the enumeration.</summary>
    public IEnumerable<(string Register, PackedState State)> All => _table.All;

    /// <summary>The names of the users' registers that begin with a prefix, in order.</summary>
    public string[] Names(string prefix) => [.. _table.NamesIn(new NameRange(prefix))];

    /// <summary>All registers as they are now, in no order. Copies references only, since writes wait meanwhile.</summary>
    public IEnumerable<KeyValuePair<string, RegisterState>> Freeze() =>
        _table.All.ToArray().Select(held => KeyValuePair.Create(held.Register, held.State.Unpack()));

    /// <summary>Returns a snapshot of the current state as entries. Later entries can safely be replayed over it.</summary>
    public IEnumerable<JournalEntry> Capture()
    {
        // Omit strong values reported by other replicas: anti-entropy restores them. The floor must follow the values below it.
        JournalEntry[] rest =
        [
            .. Weak.Registers
                .Where(held => held.Value.Value is not { } value || value.Version.At != default)
                .Select(held => new MergedEntry(held.Key, held.Value)),
            .. new JournalEntry[] { FloorEntry.Of(Floor), _sweep }.Except([FloorEntry.None, SweepEntry.None]),
            new EpochEntry(Epoch, CompleteEpoch),
        ];

        // In the order of leaves, so that a replica that loads them reads its memory in order when it compares or sends them.
        var registers = Enumerable.Range(0, MerkleTree.Leaves).Where(_table.HasLeaf).SelectMany(_table.InLeaf).ToArray();
        return registers.Select(held => new InstalledEntry(held.Register, held.State)).Concat(rest);
    }

    /// <summary>Applies an entry recovered from the log.</summary>
    public void Replay(JournalEntry entry) => Apply(entry);

    /// <summary>The state of a register, for watching and tests; it may not be durable yet.</summary>
    public RegisterState Peek(string register) => _table.Find(register) ?? _table.Blank;

    /// <summary>The decided value of a register, without a copy. It may not be durable yet.</summary>
    public ValueView Current(string register) => _table.Current(register);

    /// <summary>Whether a change was chosen, as far as this replica remembers, see <see cref="RecentChanges.Find"/>.</summary>
    public bool? Trace(string register, ProposedChange change) => _changes.Find(register, change);

    public ReplicaResult<ReplicaResponse> Handle(ReplicaRequest request)
    {
        if (request.Epoch < Epoch)
            return Respond(ReplicaAnswer.StaleEpoch, RegisterState.Initial, _epochEntry);
        if (request.Epoch > Epoch || !IsServing)
            return Respond(ReplicaAnswer.NotServing, RegisterState.Initial, _epochEntry);

        // Proposers act under active configurations only.
        SweepIfActivated(request.Epoch);

        // Use the table's string instance. Otherwise the change history would keep each request's copy alive.
        var register = _table.Intern(request.Register);
        var state = Peek(register);
        var answer = request switch
        {
            ReadRequest => ReplicaAnswer.Done,
            StoreRequest store => Store(register, store, state),
            PrepareRequest prepare => Prepare(register, prepare, state),
            ProposeRequest propose => Propose(register, propose, state),
            CommitRequest commit => Commit(register, commit, state),
            _ => throw new ArgumentException($"A replica does not know the request {request.GetType().Name}.", nameof(request)),
        };
        return Respond(answer, _entries.Count == 0 ? state : Peek(register), _table.DurableThrough(register));
    }

    private ReplicaAnswer Store(string register, StoreRequest request, RegisterState state)
    {
        if (request.Value.Version > state.Current.Version)
            Change(new StoredEntry(register, request.Value));
        return ReplicaAnswer.Done;
    }

    private ReplicaAnswer Prepare(string register, PrepareRequest request, RegisterState state)
    {
        if (request.Ballot < state.Promised)
            return ReplicaAnswer.Outbid;
        if (request.Ballot > state.Promised)
            Change(new PromisedEntry(register, request.Ballot));
        return ReplicaAnswer.Done;
    }

    private ReplicaAnswer Propose(string register, ProposeRequest request, RegisterState state)
    {
        var proposal = request.Proposal;
        if (proposal.Ballot < state.Promised)
            return ReplicaAnswer.Outbid;

        if (state.Current.Version < proposal.Base)
        {
            if (state.Open is { } chosen && chosen.Result.Version == proposal.Base && chosen.Ballot == request.BaseBallot)
                Change(new ChosenEntry(register, proposal.Base));
            else if (request.BaseValue is { } value)
                Change(new StoredEntry(register, value));
            else
                return ReplicaAnswer.BaseMissing;
        }
        else if (state.Current.Version > proposal.Base)
        {
            // This instance has ended. A guarded proposal is too late, unless it was chosen and is the current value.
            return !proposal.Guarded || state.Current.Author == proposal.Result.Author ? ReplicaAnswer.Done : ReplicaAnswer.Overtaken;
        }
        else if (request.Prepares && state.Open is { } earlier && earlier.Ballot != proposal.Ballot)
        {
            return ReplicaAnswer.Overtaken;
        }

        if (state.Open is null || state.Open.Ballot != proposal.Ballot || state.Open.Base != proposal.Base)
            Change(new AcceptedEntry(register, proposal));
        return ReplicaAnswer.Done;
    }

    private ReplicaAnswer Commit(string register, CommitRequest request, RegisterState state)
    {
        if (state.Open is { } open && open.Ballot == request.Ballot && open.Result.Version == request.Version)
            Change(new ChosenEntry(register, request.Version));
        return ReplicaAnswer.Done;
    }

    private void Change(JournalEntry entry)
    {
        Apply(entry);
        _entries.Add(entry);
    }

    private void Apply(JournalEntry entry)
    {
        EntryCount++;
        switch (entry)
        {
            case StoredEntry stored:
                var state = Peek(stored.Register);
                _changes.Add(stored.Register, state.Accepted, stored.Value.Author);
                _table.Put(stored.Register, state with { Current = stored.Value, Accepted = null }, EntryCount);
                break;
            case PromisedEntry promised:
                _table.Put(promised.Register, Peek(promised.Register) with { Promised = promised.Ballot }, EntryCount);
                break;
            case AcceptedEntry { Proposal: var proposal } accepted:
                state = Peek(accepted.Register);
                state = state with { Promised = proposal.Ballot, Accepted = proposal, Recent = state.Recent.With(proposal.Mark) };
                _table.Put(accepted.Register, state, EntryCount);
                break;
            case ChosenEntry chosen:
                // If a crash loses this entry, the accepted proposal still holds the value, so no response needs to wait for it.
                state = Peek(chosen.Register);
                if (state.Accepted is { } won && won.Result.Version == chosen.Version)
                {
                    _changes.Add(chosen.Register, won, won.Result.Author);
                    _table.Put(chosen.Register, state with { Current = won.Result, Accepted = null }, durableThrough: null);
                }

                break;
            case InstalledEntry { State.IsInitial: true } installed:
                _table.Remove(installed.Register);
                break;
            case InstalledEntry installed:
                _table.Install(installed.Register, installed.State, EntryCount);
                break;
            case MergedEntry merged:
                Weak.Merge(merged.Key, merged.State);
                break;
            case ForgottenEntry forgotten:
                Weak.Forget(forgotten.Key);
                break;
            case FloorEntry floor:
                _table.Blank = RegisterState.Initial with { Current = floor.Value };
                break;
            case SweepEntry sweep:
                (_sweep, _epochEntry) = (sweep, EntryCount);
                break;
            case EpochEntry epoch:
                (Epoch, CompleteEpoch, _epochEntry) = (epoch.Epoch, epoch.Complete, EntryCount);
                break;
            default:
                throw new ArgumentException($"A replica does not know the journal entry {entry.GetType().Name}.", nameof(entry));
        }
    }

    private ReplicaResult<ReplicaResponse> Respond(ReplicaAnswer answer, RegisterState state, long durableThrough) =>
        Respond(new ReplicaResponse(answer, Epoch, state), durableThrough);

    private ReplicaResult<TResponse> Respond<TResponse>(TResponse response, long durableThrough)
    {
        JournalEntry[] entries = _entries.Count == 0 ? [] : [.. _entries];
        _entries.Clear();
        return new ReplicaResult<TResponse>(response, entries, Math.Max(durableThrough, _epochEntry));
    }
}
