using System.Collections.Concurrent;
using Cluster.Silo.Transactions.Protocol;
using Cluster.Transactions;
using Cluster.Transactions.Calling;

namespace Cluster.Silo.Transactions.Hosting;

/// <summary>The participants that are active on this silo. Thread-safe.</summary>
internal sealed class ParticipantHosts(ILocalSiloDetails silo) : ILocalParticipants
{
    private readonly ConcurrentDictionary<string, ParticipantHost> _hosts = new(StringComparer.Ordinal);

    public string Silo => silo.Name;

    public int Participants => _hosts.Count;

    public void Add(ParticipantHost host) => _hosts[host.Name] = host;

    public void Remove(ParticipantHost host) => _hosts.TryRemove(KeyValuePair.Create(host.Name, host));

    /// <summary>Adds the current transaction counts of all participants to the statistics.</summary>
    public TransactionStatistics Count(TransactionStatistics to) => _hosts.Values.Aggregate(to, (sum, host) => host.Count(sum));

    /// <summary>Lists the lock waits of at least the given duration.</summary>
    public ParticipantWaits[] Waits(TimeSpan least) =>
        [.. _hosts.Values.Select(host => host.Waits(least)).OfType<ParticipantWaits>().Where(waits => waits.Items.Length > 0)];

    /// <summary>Makes the participants that have prepared the transaction start resolving it immediately.</summary>
    public void ResolveNow(string transaction)
    {
        foreach (var host in _hosts.Values)
            host.ResolveNow(transaction);
    }

    /// <summary>Lists the transactions that are prepared on this silo and still undecided.</summary>
    public IEnumerable<UndecidedTransaction> Promises() => _hosts.Values.SelectMany(host => host.Promises());

    public bool TryDeliver(string route, ParticipantCall call)
    {
        if (!_hosts.TryGetValue(call.Participant, out var host))
            return false;
        host.Receive(route, call);
        return true;
    }

    public void Receive(string asker, ParticipantAnswer answer)
    {
        if (_hosts.TryGetValue(asker, out var host))
            host.ReceiveReply(answer);
    }
}
