using System.Text.Json;
using Cluster.Silo.Locks.Protocol;
using Cluster.Silo.Storage;
using Orleans.Storage;

namespace Cluster.Silo.Locks;

/// <summary>A shard's row in grain storage.</summary>
internal sealed class LockShardRow(IGrainStorage storage, int shard) : IRecordStore
{
    public const string StateName = "locks";

    private readonly JsonRow _row = new(storage, StateName, GrainOf(shard));

    public static GrainId GrainOf(int shard) =>
        GrainId.Create(LockShardGrain.ShardType, GrainIdKeyExtensions.CreateIntegerKey(shard));

    public async Task<StoredRecord> ReadAsync()
    {
        var (json, eTag) = await _row.ReadAsync();
        return new StoredRecord(RecordHome.Row, json is null ? null : LockShardRecord.Parse(json), eTag);
    }

    public async Task<StoredRecord?> TryWriteAsync(StoredRecord over, LockShardRecord document)
    {
        try
        {
            var eTag = await _row.WriteAsync(JsonSerializer.Serialize(document), (string?)over.Version);
            return new StoredRecord(RecordHome.Row, document, eTag);
        }
        catch (InconsistentStateException)
        {
            return null;
        }
    }
}
