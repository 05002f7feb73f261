using System.Runtime.ExceptionServices;
using System.Text;
using Cluster.Transactions.Declared;
using Cluster.Transactions.Protocol;
using Cluster.Transactions.Watching;
using Orleans.Serialization;

namespace Cluster.Transactions;

public sealed partial class ClusterTransactions
{
    /// <summary>
    /// The maximum serialized size of a declared transaction's result, and of an exception that reaches the caller unchanged, in bytes: 16
    /// KiB.
    /// </summary>
    public const int MaxDeclaredResultBytes = 16 << 10;

    /// <summary>The maximum number of states that a transaction can declare: 256.</summary>
    public const int MaxDeclaredStates = 256;

    /// <summary>
    /// Runs a transaction that declares its states in advance. A silo orders waiting declared transactions and runs them as one batch, so
    /// they never abort each other, however many use the same states.
    /// </summary>
    /// <remarks>
    /// <para>Declared transactions are strictly serializable, together with those that use the same states through
    /// <see cref="RunAsync{TResult}(Func{ClusterTransaction, Task{TResult}}, TransactionOptions?, CancellationToken)"/>. Each takes effect
    /// once, even if silos fail, and is durable on a majority of replicas before this method returns.</para>
    /// <para>The method works on a client and in a grain, but throws if it is called inside another transaction.</para>
    /// <para>The design follows Calvin (Thomson et al., SIGMOD 2012) and the deterministic transactions of Snapper (Liu et al., SIGMOD
    /// 2022).</para>
    /// </remarks>
    /// <returns>The value that <see cref="IDeclaredTransaction{TResult}.Run"/> returned.</returns>
    /// <exception cref="TransactionInDoubtException">
    /// The transaction timed out without a reply. It has run, will run within seconds, or will never run.
    /// </exception>
    /// <exception cref="TransactionAbortedException">The transaction timed out before it could be sent. It has no effect.</exception>
    /// <exception cref="OperationCanceledException">The call was canceled. The transaction may still take effect.</exception>
    /// <exception cref="InvalidOperationException">
    /// A declared state does not exist in its grain, the silo does not have the transaction's type, or the call was made inside a
    /// transaction. Nothing took effect.
    /// </exception>
    /// <exception cref="ArgumentException">
    /// The transaction declares no states or too many, Orleans cannot serialize it, or an option is out of range.
    /// </exception>
    public async Task<TResult> RunDeclaredAsync<TResult>(
        IDeclaredTransaction<TResult> transaction, TransactionOptions? options = null, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(ClusterTransactions));
        ArgumentNullException.ThrowIfNull(transaction);
        var chosen = (options ?? TransactionOptions.Default).Checked();
        var states = transaction.States.Count();
        if (states is 0 or > MaxDeclaredStates)
        {
            throw new ArgumentException(
                $"A declared transaction must name 1 to {MaxDeclaredStates} states; {transaction.GetType()} names {states}.",
                nameof(transaction));
        }
        cancellationToken.ThrowIfCancellationRequested();
        var (code, began) = (Encode(transaction), _runner.Now);
        if (!await _runner.Admission.EnterAsync(chosen.Timeout, cancellationToken).ConfigureAwait(true))
            throw NotAdmitted();
        var admittedAt = _runner.Admission.BeginMeasuring();
        try
        {
            return await TransactionActivities.ObserveDeclaredAsync(
                transaction.GetType().Name, () => RunDeclaredAsync<TResult>(code, began, chosen.Timeout, cancellationToken))
                .ConfigureAwait(false);
        }
        finally
        {
            _runner.Admission.EndMeasuring(admittedAt);
            _runner.Admission.Leave();
        }
    }

    private byte[] Encode<TResult>(IDeclaredTransaction<TResult> transaction)
    {
        try
        {
            return _runner.Registers.Serializer.SerializeToArray<DeclaredCode>(new DeclaredCode<TResult>(transaction));
        }
        catch (CodecNotFoundException failure)
        {
            throw new ArgumentException(
                $"{transaction.GetType()} can't be sent to a silo: {failure.Message} Mark it and its parts with [GenerateSerializer].",
                nameof(transaction),
                failure);
        }
    }

    private async Task<TResult> RunDeclaredAsync<TResult>(
        byte[] code, TimeSpan began, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var (wait, left) = (_runner.Declared.Begin(code), began + timeout - _runner.Now);
        await ((Task)wait.Answer).WaitAsync(left > TimeSpan.Zero ? left : TimeSpan.Zero, _runner.Time, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
        if (!wait.Answer.IsCompleted)
        {
            var isUnsent = _runner.Declared.End(wait);
            cancellationToken.ThrowIfCancellationRequested();
            _runner.Watch.CountDeclared(
                isUnsent ? TransactionOutcome.Aborted : TransactionOutcome.Unknown, AbortCause.Deadline, _runner.Now - began);
            throw isUnsent
                ? new TransactionAbortedException(
                    $"No silo could be reached to run the declared transaction within {timeout}. Nothing took effect.",
                    TransactionAbortCause.Deadline)
                : InDoubt(wait, $"has no answer after {timeout}");
        }

        var answer = await wait.Answer.ConfigureAwait(false);
        _runner.Watch.CountDeclared(
            answer.Kind switch
            {
                DeclaredResultKind.Returned => TransactionOutcome.Committed,
                DeclaredResultKind.UnknownSession => TransactionOutcome.Unknown,
                _ => TransactionOutcome.Aborted,
            },
            AbortCause.Requested,
            _runner.Now - began);
        switch (answer.Kind)
        {
            case DeclaredResultKind.Returned:
                return _runner.Registers.Serializer.Deserialize<TResult>(answer.Value!)!;
            case DeclaredResultKind.Threw:
                ExceptionDispatchInfo.Throw(_runner.Registers.Serializer.Deserialize<Exception>(answer.Value!)!);
                return default!;
            case DeclaredResultKind.Impossible:
                throw new InvalidOperationException(Encoding.UTF8.GetString(answer.Value!));
            default:
                throw InDoubt(wait, "was queried after its result had expired");
        }
    }

    private static TransactionInDoubtException InDoubt(DeclaredWait wait, string what) => new(
        $"Declared transaction {wait.Session}.{wait.Number} {what}. It has committed, will commit within seconds, or never "
            + $"will; it cannot commit partially.",
        $"{wait.Session}.{wait.Number}");
}
