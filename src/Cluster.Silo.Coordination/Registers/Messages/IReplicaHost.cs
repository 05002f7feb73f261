using Cluster.Messaging.Hosting;
using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Protocol;
using Orleans.Services;

namespace Cluster.Silo.Registers.Messages;

/// <summary>
/// The remote interface to a silo's replicas and proposers. It is addressed by silo address, so a call either reaches that incarnation or
/// fails. One message carries many operations.
/// </summary>
[Alias("Cluster.Registers.IReplicaHost")]
internal interface IReplicaHost : IGrainService
{
    /// <summary>
    /// Passes requests to the replicas. Returns the responses in order, once their state is durable. Commits and failed requests have no
    /// response. <see cref="ReplicaMessages"/> defines the encoding.
    /// </summary>
    [Alias("HandleMany"), ResponseTimeout("00:00:02")]
    Task<byte[]> HandleAsync(byte[] requests);

    /// <summary>Executes operations on this silo. See <see cref="IRegisterGateway.ExecuteAsync"/>.</summary>
    [Alias("Execute"), ResponseTimeout("00:01:00")]
    Task<RegisterBatchReply> ExecuteAsync(RegisterOp[] ops);

    /// <summary>Returns the outcomes of operations on this silo. See <see cref="IRegisterGateway.CollectAsync"/>.</summary>
    [Alias("Collect"), ResponseTimeout("00:00:10")]
    Task<RegisterBatchReply> CollectAsync(RegisterOpKey[] ops);

    /// <summary>
    /// Whether a change of a register was chosen, as far as this silo's replica remembers, see <see cref="RecentChanges.Find"/>.
    /// </summary>
    [Alias("Trace"), ResponseTimeout("00:00:02")]
    Task<bool?> TraceAsync(int shard, string register, ProposedChange change);

    /// <summary>Delivers messages to the convergent replicas. Anti-entropy makes up for lost messages.</summary>
    [Alias("Converge"), ResponseTimeout("00:00:02")]
    Task ConvergeAsync(string from, ConvergentItem[] items);

    /// <summary>The state of a convergent register here.</summary>
    [Alias("ReadState"), ResponseTimeout("00:00:01")]
    Task<byte[]> ReadStateAsync(int shard, string key);

    /// <summary>Merges a state into a convergent register on this silo. Completes when the merge is durable.</summary>
    [Alias("MergeState"), ResponseTimeout("00:00:02")]
    Task MergeStateAsync(int shard, string key, byte[] state);

    /// <summary>Returns a page of a shard for a replica that joins a later configuration.</summary>
    [Alias("Fetch"), ResponseTimeout("00:00:05")]
    Task<FetchResponse> FetchAsync(int shard, FetchRequest request);

    /// <summary>Starts catching up with each configuration, unless that has already started or finished.</summary>
    [Alias("Join"), ResponseTimeout("00:00:02")]
    Task JoinAsync(ShardConfiguration[] configurations);

    /// <summary>Returns the endpoint at which the silo accepts links; null if it accepts none.</summary>
    [Alias("OfferLink"), ResponseTimeout("00:00:02")]
    Task<LinkOffer?> OfferLinkAsync();

    /// <summary>Returns the silo's status.</summary>
    [Alias("Describe"), ResponseTimeout("00:00:01")]
    Task<ReplicaHostStatus> DescribeAsync();

    /// <summary>Notifies the silo of a newly stored register map.</summary>
    [Alias("Announce"), ResponseTimeout("00:00:02")]
    Task AnnounceAsync(string record);

    /// <summary>The newest map that the silo has kept beside its log; null when there is none.</summary>
    [Alias("KeptMap"), ResponseTimeout("00:00:02")]
    Task<string?> ReadKeptMapAsync();

    /// <summary>Notifies the silo why registers cannot be served yet. See <see cref="RegisterProblem"/>.</summary>
    [Alias("Hold"), ResponseTimeout("00:00:01")]
    Task HoldAsync(string reason, bool isLasting);

    /// <summary>Asks the silo to check the configurations now.</summary>
    [Alias("Wake"), ResponseTimeout("00:00:01")]
    Task WakeAsync();

    /// <summary>Returns the first keys, in order, of this silo's existing registers whose names start with the prefix.</summary>
    [Alias("Names"), ResponseTimeout("00:00:05")]
    Task<string[]> NamesAsync(string prefix, int limit);

    /// <inheritdoc cref="IRegisterInspector.ListReservedAsync"/>
    [Alias("ReservedNames"), ResponseTimeout("00:00:05")]
    Task<string[]> ReservedNamesAsync(int shard, string prefix, string after);

    /// <summary>Returns this silo's view of the given registers.</summary>
    [Alias("Look"), ResponseTimeout("00:00:02")]
    Task<ReplicaViews> LookAsync(string[] keys);

    /// <summary>Returns this silo's statistics.</summary>
    [Alias("Count"), ResponseTimeout("00:00:02")]
    Task<RegisterStatistics> CountAsync();

    /// <summary>Executes operations as if they came from a client connected to this silo.</summary>
    [Alias("Enter"), ResponseTimeout("00:00:01")]
    Task<RegisterBatchReply> EnterAsync(RegisterOp[] ops);

    /// <summary>
    /// Drops register messages to the given silos for at most the given time. An empty list ends the cut. Returns false if this silo does
    /// not allow drills.
    /// </summary>
    [Alias("Cut"), ResponseTimeout("00:00:02")]
    Task<bool> CutAsync(string[] silos, TimeSpan cutFor);
}
