using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Transactions.Durability;
using Cluster.Silo.Transactions.Watching;
using Cluster.Transactions;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Transactions.Hosting;

/// <summary>
/// Lists undecided transactions. Each silo that responds reports its active participants, and records last written by any other silo are
/// read from storage. A stale replica may hold promises that were decided long ago, so these records are read from a quorum. The local
/// replica is the fallback if no quorum responds.
/// </summary>
internal sealed class UndecidedTransactions(
    PromiseWatch promises, ParticipantHosts hosts, ReplicaStorage storage, ParticipantStore store, SiloCalls<ITransactionWatch> silos,
    TimeProvider time, ILogger<UndecidedTransactions> logger)
{
    private const int MaxConcurrentRequests = 64;

    private static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Lists the undecided transactions of at least the given age, from all silos that respond.</summary>
    public async Task<UndecidedTransaction[]> OlderThanAsync(TimeSpan age)
    {
        var known = await AskAllAsync(silo => silo.PromisesAsync(age));
        var answered = known.Select(answer => RecordOwners.Of(answer.Silo)).ToArray();
        var left = await AskAllAsync(silo => silo.LeftPromisesAsync(age, answered));
        return [.. known.Concat(left).SelectMany(answer => answer.Undecided).Distinct()];
    }

    /// <summary>Lists the undecided transactions of this silo's participants.</summary>
    public UndecidedTransaction[] Here(TimeSpan age)
    {
        var now = time.GetUtcNow();
        return [.. hosts.Promises().Where(undecided => now - undecided.StartedAt >= age)];
    }

    /// <summary>Lists the undecided transactions in records replicated here, except records last written by the given silos.</summary>
    public async Task<UndecidedTransaction[]> ListOrphanedAsync(TimeSpan age, IReadOnlySet<int> writers)
    {
        var found = new List<UndecidedTransaction>();
        foreach (var some in promises.OlderThan(age, writers).Chunk(MaxConcurrentRequests))
        {
            found.AddRange(
                (await Task.WhenAll(some.Select(participant => OfAsync(participant, writers)))).SelectMany(undecided => undecided));
        }
        var now = time.GetUtcNow();
        return [.. found.Where(undecided => now - undecided.StartedAt >= age)];
    }

    private async Task<IEnumerable<UndecidedTransaction>> OfAsync(string participant, IReadOnlySet<int> writers)
    {
        var read = await store.ReadAsync(participant);
        var bytes = read.Kind == RegisterReplyKind.Done ? read.Value : ReadLocalRecord(participant);
        if (bytes is null || writers.Contains(RecordOwners.SiloOf(ParticipantRecordCodec.OwnerOf(bytes))))
            return [];
        return ParticipantRecordCodec.Decode(bytes).Prepared.Values
            .Select(prepared => new UndecidedTransaction(
                prepared.Transaction.Name, participant, new DateTimeOffset(prepared.Transaction.StartedAt, TimeSpan.Zero)));
    }

    private byte[]? ReadLocalRecord(string participant)
    {
        var register = ParticipantStore.Prefix + participant;
        var state = storage.Replicas.Peek(RegisterShards.Of(register), register);
        return StoredValue.Unwrap((state.Open?.Result ?? state.Current).Value, time.GetUtcNow());
    }

    private async Task<(SiloAddress Silo, UndecidedTransaction[] Undecided)[]> AskAllAsync(
        Func<ITransactionWatch, Task<UndecidedTransaction[]>> ask)
    {
        var answers = await Task.WhenAll(silos.ActiveMembers.Select(async member =>
        {
            var asked = ask(silos.At(member.SiloAddress));
            var undecided = await asked.OrNullAfterAsync(ResponseTimeout, time, failure => logger.NotAsked(failure, member.Name));
            return (member.SiloAddress, Undecided: undecided);
        }));
        return [.. answers.Where(answer => answer.Undecided is not null).Select(answer => (answer.SiloAddress, answer.Undecided!))];
    }
}
