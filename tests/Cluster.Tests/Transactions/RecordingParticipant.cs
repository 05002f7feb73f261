using System.Collections.Concurrent;
using Cluster.Transactions;

namespace Cluster.Tests.Transactions;

/// <summary>A participant that records the calls it receives.</summary>
internal sealed class RecordingParticipant(string name, Func<TransactionVote> vote) : ITransactionParticipant
{
    public string Name => name;

    public ConcurrentQueue<string> Calls { get; } = new();

    public string? Transaction { get; private set; }

    public int FailingCommits { get; set; }

    public Func<Task> BeforeItVotes { get; set; } = () => Task.CompletedTask;

    public async ValueTask<TransactionVote> PrepareAsync(string transaction, CancellationToken cancellationToken)
    {
        Transaction = transaction;
        Calls.Enqueue("prepare");
        await BeforeItVotes();
        return vote();
    }

    public ValueTask CommitAsync(string transaction, CancellationToken cancellationToken)
    {
        if (FailingCommits-- > 0)
            throw new IOException("not now");
        Calls.Enqueue("commit");
        return ValueTask.CompletedTask;
    }

    public ValueTask AbortAsync(string transaction, CancellationToken cancellationToken)
    {
        Calls.Enqueue("abort");
        return ValueTask.CompletedTask;
    }
}
