using Cluster.Silo.Transactions.Protocol;
using Cluster.Silo.Transactions.Watching;
using Cluster.Transactions.Running;
using Cluster.Transactions.Watching;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Cluster.Silo.Transactions.Hosting;

/// <summary>The services that all participants of a silo share.</summary>
internal sealed class ParticipantServices(
    ILocalSiloDetails silo,
    IGrainFactory grains,
    ParticipantStore store,
    PeerSender answers,
    ParticipantNotices notices,
    RecordOwners owners,
    Wakeups wakeups,
    Lazy<TransactionRunner> runner,
    IOptions<ClusterTransactionsOptions> options,
    TransactionJournal journal,
    TransactionWaits waits,
    ILogger<ParticipantHost> logger)
{
    public string Silo => silo.Name;

    public IGrainFactory Grains => grains;

    public ParticipantStore Store { get; } = store;

    public EpochFloor Floor { get; } = new(store);

    public PeerSender Answers => answers;

    /// <summary>Sends deferred one-way notices to other participants.</summary>
    public ParticipantNotices Notices => notices;

    public RecordOwners Owners => owners;

    public Wakeups Wakeups => wakeups;

    public TransactionRunner Runner => runner.Value;

    /// <summary>Reports long lock waits to the deadlock detector.</summary>
    public TransactionWaits Waits => waits;

    public ILogger Logger => logger;

    /// <summary>Creates a participant's diagnostics observer, or returns null if the journal is disabled.</summary>
    public IParticipantWatch? WatchOf(string participant) => options.Value.Journal > 0 ? new ParticipantWatch(participant, journal) : null;

    public ParticipantSettings Settings { get; } = new()
    {
        IdleTimeout = options.Value.IdleTimeout,
        InDoubtTimeout = options.Value.InDoubtPatience,
        LazyWrite = options.Value.LazyWrite,
        RememberFor = options.Value.RememberFor,
    };
}
