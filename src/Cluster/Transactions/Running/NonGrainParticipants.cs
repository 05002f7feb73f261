using Cluster.Registers;
using Cluster.Registers.Calling;
using Cluster.Registers.Protocol;
using Cluster.Transactions.Calling;
using Cluster.Transactions.Protocol;
using Cluster.Transactions.Registers;
using Microsoft.Extensions.Logging;

namespace Cluster.Transactions.Running;

/// <summary>The non-grain participants of one attempt. Thread-safe.</summary>
internal sealed class NonGrainParticipants(
    string transaction, ClusterRegisters client, RegisterPromise promise, ClusterIdentity identity, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan MinDelay = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private readonly List<ITransactionParticipant> _all = [];
    private readonly HashSet<ITransactionParticipant> _done = [];
    private IAttemptObserver[] _observers = [];
    private RegisterParticipant? _registers;
    private Task _preparing = Task.CompletedTask;
    private bool _isClosed;
    private int _numbers;

    public TimeProvider Time => time;

    /// <summary>The registers of the client that runs the transaction.</summary>
    public ClusterRegisters Client => client;

    public bool IsEmpty
    {
        get
        {
            lock (_gate)
                return _all.Count == 0;
        }
    }

    /// <summary>Whether databases or custom participants are enlisted. Their reads and writes are not tracked.</summary>
    public bool HasUnseenWork
    {
        get
        {
            lock (_gate)
                return _all.Exists(participant => participant is not RegisterParticipant);
        }
    }

    /// <summary>The display names of the participants, with each register and lock listed separately.</summary>
    public IReadOnlyList<string> Names
    {
        get
        {
            lock (_gate)
            {
                return
                [
                    .. _all.SelectMany(participant => participant is RegisterParticipant registers ? registers.Names : [participant.Name]),
                ];
            }
        }
    }

    /// <summary>The participant for registers, enlisted on first use.</summary>
    /// <exception cref="InvalidOperationException">The transaction is being committed, or is over.</exception>
    public RegisterParticipant Registers
    {
        get
        {
            lock (_gate)
            {
                if (_registers is null)
                    AddUnderGate(_registers = new RegisterParticipant(client, promise, time));
                return _registers;
            }
        }
    }

    public IReadOnlyList<IAttemptObserver> Observers => Volatile.Read(ref _observers);

    public void Observe(IAttemptObserver observer)
    {
        lock (_gate)
            _observers = [.. _observers, observer];
    }

    /// <summary>Gets the ID of the cluster that stores the decision.</summary>
    public Task<Guid> GetIdentityAsync(CancellationToken cancellationToken) => identity.GetAsync(cancellationToken);

    /// <summary>Returns a participant number that is unique within this attempt.</summary>
    public int NextNumber() => Interlocked.Increment(ref _numbers);

    /// <exception cref="InvalidOperationException">The transaction is being committed, or is over.</exception>
    public void Add(ITransactionParticipant participant)
    {
        lock (_gate)
            AddUnderGate(participant);
    }

    public IReadOnlyList<T> OfType<T>()
    {
        lock (_gate)
            return [.. _all.OfType<T>()];
    }

    /// <summary>Prepares all participants concurrently and combines their votes.</summary>
    public async Task<OuterVote> PrepareAsync(CancellationToken cancellationToken)
    {
        var asked = Close();
        var preparing = Task.WhenAll(asked.Select(participant => PrepareAsync(participant, cancellationToken)));
        lock (_gate)
            _preparing = preparing;
        var answers = await preparing.ConfigureAwait(true);
        cancellationToken.ThrowIfCancellationRequested();
        if (!Array.Exists(answers, answer => answer.Vote == TransactionVote.No))
        {
            return new OuterVote(
                Array.Exists(answers, answer => answer.Vote == TransactionVote.Yes) ? TransactionVote.Yes : TransactionVote.ReadOnly);
        }
        var refusal = asked.OfType<IBuiltInParticipant>().Select(participant => participant.Refusal)
            .FirstOrDefault(refusal => refusal is not null);
        if (refusal is not null)
            return new OuterVote(TransactionVote.No, AbortCause.Requested, refusal);
        var isRefused = asked.Zip(answers).Any(pair => pair is (not RegisterParticipant, { Vote: TransactionVote.No }));
        return new OuterVote(
            TransactionVote.No,
            isRefused ? AbortCause.Refused : AbortCause.Overtaken,
            answers.Select(answer => answer.Failure).FirstOrDefault(failure => failure is not null));
    }

    /// <summary>Called after the code threw. Returns whether it read a consistent snapshot at all built-in participants.</summary>
    public async Task<bool> ConfirmAsync(Exception failure, CancellationToken cancellationToken)
    {
        var asked = Close().OfType<IBuiltInParticipant>().ToList();
        var root = failure is TransactionAbortedException { InnerException: { } inner } ? inner : failure;
        if (asked.Exists(participant => participant.IsConflict(root)))
            return false;
        var confirming = Task.WhenAll(asked.Select(participant => participant.ConfirmAsync(cancellationToken).AsTask()));
        lock (_gate)
            _preparing = confirming;
        return (await confirming.ConfigureAwait(true)).All(confirmed => confirmed);
    }

    /// <summary>
    /// Delivers the decision to the participants. A commit is retried until it succeeds or the process exits. A failed abort is left to the
    /// participant's own recovery.
    /// </summary>
    public async Task EndAsync(bool isCommitted)
    {
        var participants = Close();
        Task preparing;
        lock (_gate)
            preparing = _preparing;
        await preparing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(participants.Where(participant => !_done.Contains(participant))
            .Select(participant => EndAsync(participant, isCommitted))).ConfigureAwait(true);
    }

    private async Task<(TransactionVote Vote, Exception? Failure)> PrepareAsync(
        ITransactionParticipant participant, CancellationToken cancellationToken)
    {
        // Orleans' API commits in the context of the transaction's code, but a participant's own calls are no part of that code.
        using var outside = new SuppressedScope();
        try
        {
            var vote = await participant.PrepareAsync(transaction, cancellationToken).ConfigureAwait(true);
            if (vote != TransactionVote.ReadOnly)
                return (vote, (participant as IBuiltInParticipant)?.RefusalCause);
            lock (_gate)
                _done.Add(participant);
            return (vote, null);
        }
#pragma warning disable CA1031 // An exception counts as a no vote.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            if (!cancellationToken.IsCancellationRequested)
                logger.ParticipantFailed(failure, participant.Name, transaction);
            return (TransactionVote.No, failure);
        }
    }

    private async Task EndAsync(ITransactionParticipant participant, bool isCommitted)
    {
        using var outside = new SuppressedScope();
        for (var pause = MinDelay; ; pause = pause * 2 < MaxDelay ? pause * 2 : MaxDelay)
        {
            try
            {
                if (isCommitted)
                    await participant.CommitAsync(transaction, CancellationToken.None).ConfigureAwait(true);
                else
                    await participant.AbortAsync(transaction, CancellationToken.None).ConfigureAwait(true);
                return;
            }
#pragma warning disable CA1031 // A commit is retried, and an abort is left to recovery.
            catch (Exception failure)
#pragma warning restore CA1031
            {
                if (pause == MinDelay)
                    logger.ParticipantFailed(failure, participant.Name, transaction);
                if (!isCommitted)
                    return;
            }

            await Task.Delay(pause, time).ConfigureAwait(true);
        }
    }

    private IReadOnlyList<ITransactionParticipant> Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            return [.. _all];
        }
    }

    private void AddUnderGate(ITransactionParticipant participant)
    {
        if (_isClosed)
        {
            throw new InvalidOperationException(
                "The transaction is being committed, or has finished: it accepts no more participants. "
                + "Await every operation in a transaction.");
        }
        if (participant is not IBuiltInParticipant
            && _all.Exists(other => other is not IBuiltInParticipant && other.Name == participant.Name))
        {
            throw new ArgumentException(
                $"Transaction {transaction} has a participant named '{participant.Name}' already.", nameof(participant));
        }
        _all.Add(participant);
    }
}
