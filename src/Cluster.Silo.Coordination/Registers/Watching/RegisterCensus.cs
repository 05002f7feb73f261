using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Convergent;
using Cluster.Silo.Registers.Durability;
using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Registers.Messages;
using Cluster.Silo.Registers.Promises;
using Cluster.Silo.Registers.Protocol;
using Cluster.Silo.Registers.Repair;

namespace Cluster.Silo.Registers.Watching;

/// <summary>Reports the contents of this silo's replicas. Thread-safe.</summary>
internal sealed class RegisterCensus(ReplicaHosts hosts, ReplicaStorage storage, ConvergentReplicas convergent, TimeProvider time)
{
    private const int PageNames = 10_000;

    public static string[] FirstPage(IEnumerable<string> names) => [.. names.Order(StringComparer.Ordinal).Take(PageNames)];

    /// <summary>Returns the next names of a shard's existing registers, including the platform's.</summary>
    public string[] ReservedNamesIn(int shard, string prefix, string after) =>
        Array.ConvertAll(FirstKeys([shard], new NameRange(prefix, after, HasReserved: true), PageNames), RegisterKeys.NameOf);

    /// <summary>Returns the first keys, in order, of this silo's existing registers whose names start with the prefix.</summary>
    public string[] Names(string prefix, int limit) => FirstKeys(Enumerable.Range(0, RegisterShards.Count), new NameRange(prefix), limit);

    public async Task<ReplicaViews> InspectAsync(string[] keys)
    {
        var shardEpochs = await Task.WhenAll(Enumerable.Range(0, RegisterShards.Count).Select(storage.Replicas.GetEpochsAsync));
        return new ReplicaViews(
            hosts.Local,
            [.. keys.Select(Inspect)],
            [.. shardEpochs.Select(epochs => epochs.Epoch > 0 && epochs.Epoch == epochs.Complete)]);
    }

    private static bool Exists(ConvergentState state, DateTimeOffset now) => state.Value is { } value
        ? Stored(value) is { } stored && !StoredValue.HasEnded(stored, now)
        : state.Counter is not null || state.Map is not null;

    /// <summary>The stored value, without any pending promise.</summary>
    private static byte[]? Stored(LastWriterWins value) =>
        value.Version.At == default ? RegisterContent.Of(new Versioned(value.Version.Over, default, value.Value)).Stored : value.Value;

    private string[] FirstKeys(IEnumerable<int> shards, NameRange range, int limit)
    {
        var (names, now) = (new FirstNames(limit), time.GetUtcNow());
        foreach (var shard in shards.Where(shard => convergent.Members(shard).Contains(hosts.Local)))
        {
            convergent.Shard(shard).ForEach(range, names.Wants, (key, state) =>
            {
                if (Exists(state, now))
                    names.Add(key);
            });
        }

        return names.Take();
    }

    private ReplicaView? Inspect(string key)
    {
        var name = RegisterKeys.NameOf(key);
        var shard = RegisterKeys.ShardOf(key);
        var (state, since, staleness) = convergent.Shard(shard).Inspect(key);
        if (state == ConvergentState.Empty)
            return null;
        return new ReplicaView(
            state.Value?.Version.ToVersion() ?? default,
            key[0] is ConvergentShard.ValuePrefix or ConvergentShard.InMemoryPrefix
                ? storage.Replicas.Peek(shard, name).Current.Version.ToVersion()
                : default,
            Exists(state, time.GetUtcNow()),
            state.Value is { } value ? StoredValue.LengthOf(Stored(value)) : ConvergentCodec.EncodeState(state).Length,
            state.Digest,
            since,
            staleness)
        {
            ExpiresAt = state.Value is null ? null : StoredValue.EndOf(Stored(state.Value)),
            Deletion = key == ConvergentShard.ValueKey(shard, name) ? DeletionIn(storage.Replicas.Peek(shard, name))?.ToVersion() : null,
        };
    }

    private static Carstamp? DeletionIn(RegisterState state) =>
        (state.Open?.Result ?? state.Current) is { Value: null, IsBlank: false } deletion ? deletion.Version : null;
}
