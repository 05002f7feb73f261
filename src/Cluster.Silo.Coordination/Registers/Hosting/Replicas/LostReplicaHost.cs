using Cluster.Messaging.Hosting;
using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Messages;
using Cluster.Silo.Registers.Protocol;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>Simulates an unreachable silo: every call times out.</summary>
internal sealed class LostReplicaHost(string silo, TimeProvider time) : IReplicaHost
{
    /// <summary>Matches the shortest response timeout of the real calls.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    public Task<byte[]> HandleAsync(byte[] requests) => LoseAsync<byte[]>();

    public Task<RegisterBatchReply> ExecuteAsync(RegisterOp[] ops) => LoseAsync<RegisterBatchReply>();

    public Task<RegisterBatchReply> CollectAsync(RegisterOpKey[] ops) => LoseAsync<RegisterBatchReply>();

    public Task<bool?> TraceAsync(int shard, string register, ProposedChange change) => LoseAsync<bool?>();

    public Task ConvergeAsync(string from, ConvergentItem[] items) => LoseAsync<bool>();

    public Task<byte[]> ReadStateAsync(int shard, string key) => LoseAsync<byte[]>();

    public Task MergeStateAsync(int shard, string key, byte[] state) => LoseAsync<bool>();

    public Task<FetchResponse> FetchAsync(int shard, FetchRequest request) => LoseAsync<FetchResponse>();

    public Task JoinAsync(ShardConfiguration[] configurations) => LoseAsync<bool>();

    public Task<LinkOffer?> OfferLinkAsync() => LoseAsync<LinkOffer?>();

    public Task<ReplicaHostStatus> DescribeAsync() => LoseAsync<ReplicaHostStatus>();

    public Task AnnounceAsync(string record) => LoseAsync<bool>();

    public Task<string?> ReadKeptMapAsync() => LoseAsync<string?>();

    public Task HoldAsync(string reason, bool isLasting) => LoseAsync<bool>();

    public Task WakeAsync() => LoseAsync<bool>();

    public Task<string[]> NamesAsync(string prefix, int limit) => LoseAsync<string[]>();

    public Task<string[]> ReservedNamesAsync(int shard, string prefix, string after) => LoseAsync<string[]>();

    public Task<ReplicaViews> LookAsync(string[] keys) => LoseAsync<ReplicaViews>();

    public Task<RegisterStatistics> CountAsync() => LoseAsync<RegisterStatistics>();

    public Task<RegisterBatchReply> EnterAsync(RegisterOp[] ops) => LoseAsync<RegisterBatchReply>();

    public Task<bool> CutAsync(string[] silos, TimeSpan cutFor) => LoseAsync<bool>();

    private async Task<TAnswer> LoseAsync<TAnswer>()
    {
        await Task.Delay(Timeout, time);
        throw new TimeoutException($"A drill has cut the link to {silo}.");
    }
}
