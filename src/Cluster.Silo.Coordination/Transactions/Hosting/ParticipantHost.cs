using System.Collections.Immutable;
using Cluster.Messaging;
using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Silo.Transactions.Durability;
using Cluster.Silo.Transactions.Protocol;
using Cluster.Transactions;
using Cluster.Transactions.Calling;
using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Transactions.Hosting;

/// <summary>
/// Hosts the <see cref="TransactionParticipant"/> of a grain activation, with one item for each of the grain's states. Takes over the
/// durable record on first use. Thread-safe.
/// </summary>
internal sealed partial class ParticipantHost(string name, ParticipantServices services, IGrainContext grain) : IParticipantItems
{
    private static readonly TimeSpan LoadRetryDelay = TimeSpan.FromMilliseconds(200);

    private readonly Lock _gate = new();
    private readonly long _owner = services.Owners.Next();
    private TransactionParticipant? _participant;
    private Task? _loading;
    private RegisterVersion _version;
    private TimeSpan _wakesAt = TimeSpan.MaxValue;
    private TaskCompletionSource? _settled;
    private bool _isToLoad;
    private bool _isRetired;
    private ImmutableHashSet<string> _items = [];

    public string Name => name;

    private TimeSpan Now => services.Wakeups.Now;

    /// <summary>Registers a state name. Called during grain construction.</summary>
    public void Declare(string item) => _items = _items.Add(item);

    /// <summary>Handles a request. The response is sent to <paramref name="route"/>.</summary>
    public void Receive(string route, ParticipantCall call)
    {
        var from = new Address(route, call.Asker);
        var request = call.ToRequest();
        if (call is { Writers: { } writers, Silos: { } silos })
            services.Notices.CacheLocations(writers, silos);
        if (request is OperationRequest operation && !_items.Contains(operation.Item))
        {
            Refuse(from, operation);
            return;
        }

        if (Volatile.Read(ref _participant) is null)
        {
            _ = LoadAndDoAsync(participant => participant.Receive(from, request, Now));
            return;
        }

        Do(participant => participant.Receive(from, request, Now), request);
        RetireAgainIfLate();
    }

    /// <summary>
    /// Takes over the record if necessary, which starts recovery of its promises. The caller has seen promises in a replica. If the record
    /// has none left, that replica missed a write, so the record is rewritten to update it.
    /// </summary>
    public void Wake()
    {
        if (Volatile.Read(ref _participant) is null)
            _ = LoadAndDoAsync(_ => { });
        else
            Do(participant => participant.Refresh(Now));
    }

    /// <summary>Receives the response to a request that this participant sent.</summary>
    public void ReceiveReply(ParticipantAnswer answer) => Do(participant => participant.ReceiveReply(answer.ToReply(), Now));

    /// <summary>Adds this participant's current transaction counts to the statistics.</summary>
    public TransactionStatistics Count(TransactionStatistics to)
    {
        lock (_gate)
        {
            return _participant is not { IsStopped: false } participant ? to : to with
            {
                Active = to.Active + participant.ActiveSessions,
                Waiting = to.Waiting + participant.WaitingSessions,
                Prepared = to.Prepared + participant.OpenPromises,
                InDoubt = to.InDoubt + participant.PromisesInDoubt,
            };
        }
    }

    /// <summary>Lists the lock waits of at least the given duration. Returns null until the record is loaded.</summary>
    public ParticipantWaits? Waits(TimeSpan least)
    {
        lock (_gate)
            return _participant?.Waits(least, Now);
    }

    /// <summary>Starts resolving the transaction immediately if it is prepared here.</summary>
    public void ResolveNow(string transaction) => Do(participant =>
    {
        if (participant.FindPromise(transaction) is { } found)
            participant.ResolveNow(found, Now);
    });

    /// <summary>Handles a scheduled wakeup, unless it was superseded by an earlier one.</summary>
    public void Tick(TimeSpan at)
    {
        bool isToLoad;
        lock (_gate)
        {
            if (at != _wakesAt)
                return;
            _wakesAt = TimeSpan.MaxValue;
            isToLoad = _isToLoad && !_isRetired;
            _isToLoad = false;
        }

        if (isToLoad)
            _ = LoadAndDoAsync(_ => { });
        Do(participant => participant.Tick(Now));
        ForgetEnded();
    }

    /// <summary>Takes over the record unless this activation already has.</summary>
    /// <exception cref="QuorumUnreachableException">No majority of the record's replicas answered in time.</exception>
    public Task LoadAsync()
    {
        lock (_gate)
        {
            if (_loading is null || _loading.IsFaulted)
                _loading = Task.Run(TakeOverAsync);
            return _loading;
        }
    }

    /// <summary>
    /// Ends unprepared sessions and flushes pending changes, within a time limit. The next activation recovers any undecided promises.
    /// </summary>
    public async Task RetireAsync(CancellationToken cancellationToken)
    {
        Task settled;
        lock (_gate)
        {
            _isRetired = true;
            if (_participant is null || _participant.IsStopped)
                return;
            if (_settled is not { Task.IsCompleted: false })
                _settled = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            settled = _settled.Task;
        }

        Do(participant => participant.Retire(Now));
        await settled.WaitAsync(TimeSpan.FromSeconds(2), services.Runner.Time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await DeleteIfBlankAsync();
        Do(participant => participant.SaveCleanup(Now));
    }

    private void Refuse(Address from, OperationRequest operation) => services.Answers.Send(from, new ParticipantAnswer
    {
        Participant = name,
        Transaction = operation.Transaction,
        Operation = operation.Number,
        Refusal = $"The grain {name} has no state '{operation.Item}': "
            + $"it has {string.Join(", ", _items.Order(StringComparer.Ordinal).Select(item => $"'{item}'"))}.",
        Asker = from.Asker,
    });

    private async Task LoadAndDoAsync(Action<TransactionParticipant> step)
    {
        try
        {
            await LoadAsync();
        }
        catch (ClusterException failure)
        {
            // The sender retries the request. Retry the load too: if the takeover was written, only this activation resolves promises.
            services.Logger.TakeOverFailed(failure, name);
            lock (_gate)
            {
                _isToLoad = true;
                WakeAt(Now + LoadRetryDelay);
            }

            return;
        }

        Do(step);
        RetireAgainIfLate();
    }

    /// <summary>A takeover or a request may finish after the activation has ended. No later step would then clean up its record.</summary>
    private void RetireAgainIfLate()
    {
        if (Volatile.Read(ref _isRetired))
            RetireAsync(CancellationToken.None).Ignore();
    }

    private void Do(Action<TransactionParticipant> step, ParticipantRequest? request = null)
    {
        ParticipantEffect[] effects;
        lock (_gate)
        {
            if (_participant is not { } participant)
                return;
            step(participant);
            effects = AfterStep(participant, request);
        }

        Perform(effects);
    }

    /// <summary>Collects the effects and does the bookkeeping after every step. The caller holds the lock.</summary>
    private ParticipantEffect[] AfterStep(TransactionParticipant participant, ParticipantRequest? request)
    {
        var effects = participant.TakeEffects();
        AnswerLocally(effects);
        if (request is not null)
            EndIfOver(participant, request);
        if (participant.IsStopped)
            EndAll();
        if (participant.TickAt is { } at)
            WakeAt(at);
        if (_settled is not null && (participant.IsSettled || participant.IsStopped))
            _settled.TrySetResult();
        return effects;
    }

    /// <summary>Schedules a wakeup no later than the given time. The caller holds the lock.</summary>
    private void WakeAt(TimeSpan at)
    {
        if (at >= _wakesAt)
            return;
        _wakesAt = at;
        services.Wakeups.Add(this, at);
    }

    private void Perform(ParticipantEffect[] effects)
    {
        foreach (var effect in effects)
        {
            switch (effect)
            {
                case ReplyEffect { To: Address to, Reply: OperationReply done }:
                    services.Answers.Send(
                        to, ParticipantAnswer.Of(done, to.Asker) with { Route = services.Runner.Messenger.Route, Silo = services.Silo });
                    break;
                case ReplyEffect { To: Address to } reply:
                    services.Answers.Send(to, ParticipantAnswer.Of(Explained(reply.Reply), to.Asker));
                    break;
                case AskEffect ask:
                    services.Runner.Messenger.Send(ask.Participant, null, ask.Request, asker: name);
                    break;
                case NotifyEffect notice:
                    services.Notices.Send(ParticipantCall.Of(notice.Participant, notice.Request, asker: null));
                    break;
                case SyncEffect sync:
                    Sync(sync);
                    break;
                case RecallEffect recall:
                    HostWork.Queue(
                        (services.Grains, recall.StartedAt),
                        static asked => asked.Grains.GetGrain<IStateBorrower>(0).RecallAsync(asked.StartedAt).Ignore());
                    break;
                case SuspectEffect suspect:
                    services.Waits.Suspect();
                    if (suspect.IsProtected)
                        services.Waits.BreakCycles();
                    break;
                case AbortDecisionEffect abort:
                    _ = DecideAsync(abort);
                    break;
            }
        }
    }

    private void Sync(SyncEffect sync)
    {
        RegisterVersion over;
        lock (_gate)
            over = _version;
        if (sync.Expected == sync.Record.Stamp)
            services.Store.Read(name, reply => Synced(sync, over, reply));
        else
            services.Store.Write(name, over, sync.Record, reply => Synced(sync, over, reply));
    }

    private void Synced(SyncEffect sync, RegisterVersion over, RegisterReply reply)
    {
        var isOurs = sync.Expected == sync.Record.Stamp
            ? reply.Kind == RegisterReplyKind.Done && reply.Version == over
            : reply.Kind == RegisterReplyKind.Done;
        RecordStamp? held = (isOurs, reply.Kind, reply.Value) switch
        {
            (true, _, _) => sync.Record.Stamp,
            (_, not (RegisterReplyKind.Done or RegisterReplyKind.Mismatch), _) => null,
            (_, _, { } record) => ParticipantRecordCodec.DecodeStamp(record),
            _ => sync.Record.Stamp with { Epoch = long.MaxValue }, // Another activation has taken over, and deleted the record.
        };
        var isStopped = false;
        Do(participant =>
        {
            if (held == sync.Record.Stamp && reply.Version > _version)
                _version = reply.Version;
            participant.Synced(sync.Attempt, held, Now);
            isStopped = participant.IsStopped;
        });
        if (!isStopped)
            return;
        services.Logger.Replaced(name);
        grain.Deactivate(new DeactivationReason(
            DeactivationReasonCode.DuplicateActivation, "Another activation has taken over its transactional states."));
    }

    /// <summary>Lists the transactions that are prepared here and still undecided.</summary>
    public IEnumerable<UndecidedTransaction> Promises()
    {
        lock (_gate)
        {
            return _participant is not { IsStopped: false } participant
                ? []
                : [.. participant.Promises.Select(
                    promised => new UndecidedTransaction(promised.Name, name, new DateTimeOffset(promised.StartedAt, TimeSpan.Zero)))];
        }
    }

    private async Task DecideAsync(AbortDecisionEffect abort)
    {
        var held = await services.Runner.Decisions.SetAsync(abort.Transaction.Name, Decision.Aborted);
        Do(participant => participant.Decided(abort.Session, held, Now));
    }
}
