using Cluster.Locks;
using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Transactions.Protocol;
using Cluster.Transactions.Registers;
using Cluster.Transactions.Running;

namespace Cluster.Transactions;

/// <summary>The context of a running transaction, which is passed to the transaction's code.</summary>
public sealed class ClusterTransaction
{
    private readonly TransactionScope _scope;
    private int _messages;

    internal ClusterTransaction(TransactionScope scope, CancellationToken cancellationToken) =>
        (_scope, CancellationToken) = (scope, cancellationToken);

    /// <summary>Gets the name of this attempt, which is unique among all attempts of all transactions.</summary>
    public string Name => _scope.Context.Id.Name;

    /// <summary>Gets the number of this attempt, starting at 1.</summary>
    public int Attempt => _scope.Context.Id.Attempt;

    /// <summary>
    /// Gets whether the transaction was started by <see cref="ClusterTransactions.ReadAsync"/> and therefore cannot write.
    /// </summary>
    public bool IsReadOnly => _scope.Context.IsReadOnly;

    /// <summary>
    /// Makes the calls in a <c>using</c> block independent of the surrounding transaction, if there is one. They take effect at once. An
    /// abort does not undo them, and a retry repeats them. They do not see the transaction's writes, and must not wait for its locks.
    /// <code>
    /// using (ClusterTransaction.Suppress())
    ///     await cluster.Registers.Counter("attempts").AddAsync(1);
    /// </code>
    /// </summary>
    /// <remarks>The block also hides a transaction of Orleans' API. The methods of a <see cref="ClusterTransaction"/> still join.</remarks>
    /// <returns>The scope. Dispose it in the method that created it.</returns>
    public static IDisposable Suppress() => new SuppressedScope();

    /// <summary>
    /// Enlists a participant that is not a grain. The participant is asked to prepare after the transaction's code returns, and then
    /// receives the decision. The decision is stored in a separate register, which costs one more round.
    /// </summary>
    /// <exception cref="InvalidOperationException">
    /// The transaction was started elsewhere, by a caller of this grain, or its code has already returned. Enlist where the transaction was
    /// started.
    /// </exception>
    /// <exception cref="ArgumentException">Another participant in the transaction has the same name.</exception>
    public void Enlist(ITransactionParticipant participant)
    {
        ArgumentNullException.ThrowIfNull(participant);
        ArgumentException.ThrowIfNullOrEmpty(participant.Name);
        _scope.Enlist(participant);
    }

    /// <summary>Gets a token that is canceled when this attempt is abandoned.</summary>
    public CancellationToken CancellationToken { get; }

    /// <summary>Rejects in-memory registers, which could lose a prepared write that other participants commit durably.</summary>
    private static string NameOf<T>(Register<T> register) => register.Durability == RegisterDurability.Durable
        ? register.Name
        : throw new ArgumentException(
            $"Register '{register.Name}' is kept in memory; only durable registers take part in transactions.", nameof(register));

    internal bool IsCodeRunning => _scope.IsCodeRunning;

    internal RegisterPromise Promise => _scope.Context.Id.ToPromise();

    internal NonGrainParticipants NonGrain => _scope.NonGrain ?? throw new InvalidOperationException(
        $"Registers, databases, locks, messages, sagas and participants of your own take part where the transaction was begun, not in a "
        + $"grain that was called in it (transaction {Name}).");

    /// <summary>
    /// Reads a register in the transaction. Returns the value that the transaction has already read or written, or else the result of a
    /// strong read. The read takes no lock: if the register has changed by commit time, the transaction is retried.
    /// </summary>
    /// <exception cref="ArgumentException">The register is kept in memory.</exception>
    /// <exception cref="QuorumUnreachableException">No majority replied in time.</exception>
    /// <exception cref="InvalidOperationException">The transaction is committing, or was started elsewhere.</exception>
    public ValueTask<RegisterValue<T>> ReadAsync<T>(Register<T> register, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(register);
        _scope.ThrowIfClosed();
        return NonGrain.Registers.ReadAsync<T>(NameOf(register), cancellationToken);
    }

    /// <summary>Writes a register when the transaction commits, atomically with the transaction's other writes.</summary>
    /// <remarks>
    /// Callers outside transactions see all of the transaction or none of it. While it commits, their strong reads, writes and
    /// compare-and-sets wait for the decision, and their weaker reads see the previous value.
    /// </remarks>
    /// <param name="register">The register to write.</param>
    /// <param name="value">The value to write.</param>
    /// <param name="timeToLive">How long the value lasts, counted from when the write is prepared. By default it never expires.</param>
    /// <exception cref="ArgumentException">
    /// The value is too large, the time to live is not positive, or the register is kept in memory.
    /// </exception>
    /// <exception cref="InvalidOperationException">The transaction is read-only, is committing, or was started elsewhere.</exception>
    public void Write<T>(Register<T> register, T value, TimeSpan? timeToLive = null)
    {
        ArgumentNullException.ThrowIfNull(register);
        if (timeToLive <= TimeSpan.Zero)
            throw new ArgumentException($"A time to live must be positive; this one is {timeToLive}.", nameof(timeToLive));
        Write(work => work.Update<T>(NameOf(register), register.Bytes(value), timeToLive));
    }

    /// <summary>Deletes a register when the transaction commits.</summary>
    /// <exception cref="ArgumentException">The register is kept in memory.</exception>
    /// <exception cref="InvalidOperationException">The transaction is read-only, is committing, or was started elsewhere.</exception>
    public void Delete<T>(Register<T> register)
    {
        ArgumentNullException.ThrowIfNull(register);
        Write(work => work.Write(NameOf(register), null, null));
    }

    /// <summary>
    /// Makes the commit depend on a lock. The transaction commits only if no transaction that required the lock with a newer fencing token
    /// has already committed.
    /// </summary>
    /// <remarks>
    /// <para>In the serial order of the transactions that require a lock, its tokens never decrease, regardless of clocks, pauses and
    /// crashes. A new holder fences out earlier holders with its first transaction that requires the lock, even an empty one. A transaction
    /// is not guaranteed to fail merely because another client has been granted the lock and has not yet committed.</para>
    /// <para>Before the commit, this process also checks by its own clock that it still holds the lock. The guarantee does not depend on
    /// that check.</para>
    /// </remarks>
    /// <param name="handle">A handle to an exclusive cluster lock.</param>
    /// <exception cref="LeaseLostException">The lock was lost. The commit can also throw this exception.</exception>
    /// <exception cref="ArgumentException">
    /// The handle is for a shared lock or a semaphore, whose tokens do not order their holders.
    /// </exception>
    /// <exception cref="InvalidOperationException">The transaction is read-only, is committing, or was started elsewhere.</exception>
    public void RequireLock(LockHandle handle)
    {
        ArgumentNullException.ThrowIfNull(handle);
        if (handle.Mode != LockMode.Exclusive)
        {
            throw new ArgumentException(
                $"A transaction can require an exclusive lock only; "
                    + $"'{handle.Name}' is held as {handle.Mode}, and others may hold it at the same time.",
                nameof(handle));
        }
        Write(work => work.Require(new LockRequirement(handle)));
    }

    /// <summary>
    /// Sends a message if the transaction commits. The message is stored atomically with the commit, and is then delivered until its
    /// handler succeeds. Register a handler for the message type on the silos with <c>AddOutboxHandler</c>.
    /// </summary>
    /// <remarks>
    /// The handler receives the message at least once, regardless of crashes. The message takes effect exactly once if the handler detects
    /// duplicates by the key (see <see cref="Cluster.Sagas.IOutboxHandler{TMessage}"/>). Messages are not ordered. Messages from an attempt
    /// that is retried are discarded.
    /// </remarks>
    /// <param name="message">The message. Orleans must be able to serialize it. A transaction's messages may total at most 32 KiB.</param>
    /// <param name="key">The key of the message, which is the same for every delivery. Defaults to a unique key.</param>
    /// <exception cref="ArgumentException">The transaction's messages are too large, or it has already sent one with this key.</exception>
    /// <exception cref="ClusterException">
    /// Thrown by the commit if the outbox is full of undelivered messages. Nothing was changed.
    /// </exception>
    /// <exception cref="InvalidOperationException">The transaction is read-only, is committing, or was started elsewhere.</exception>
    public void Send<TMessage>(TMessage message, string? key = null)
        where TMessage : class
    {
        ArgumentNullException.ThrowIfNull(message);
        Write(work => work.Send(message, key ?? $"{Name}/{Interlocked.Increment(ref _messages)}"));
    }

    private void Write(Action<RegisterParticipant> write)
    {
        _scope.ThrowIfClosed();
        if (IsReadOnly)
            throw new InvalidOperationException($"Transaction {Name} was begun by ReadAsync and can't write: use RunAsync.");
        write(NonGrain.Registers);
        NestedRun.Wrote(_scope);
    }
}
