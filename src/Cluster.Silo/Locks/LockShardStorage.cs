using System.Text.Json;
using Cluster.Silo.Locks.Protocol;
using Cluster.Silo.Storage;
using Orleans.Runtime;
using Orleans.Storage;

namespace Cluster.Silo.Locks;

/// <summary>Reads and writes the record of one shard, each write naming the ETag of the last.</summary>
internal sealed class LockShardStorage(IGrainStorage storage, GrainId shard)
{
    private readonly JsonRow _row = new(storage, "locks", shard);
    private string? _eTag;

    /// <summary>Reads the record and remembers its ETag for the next write.</summary>
    public async Task<LockShardRecord?> ReadForWriteAsync()
    {
        (var json, _eTag) = await _row.ReadAsync();
        return Parse(json);
    }

    /// <summary>Reads the record.</summary>
    public async Task<LockShardRecord?> ReadAsync() => Parse((await _row.ReadAsync()).Json);

    /// <summary>Writes the record over the one that was last read for it or written.</summary>
    /// <exception cref="InconsistentStateException">There is another record by now.</exception>
    public async Task WriteAsync(LockShardRecord record) => _eTag = await _row.WriteAsync(JsonSerializer.Serialize(record), _eTag);

    private static LockShardRecord? Parse(string? json) => json is null ? null : JsonSerializer.Deserialize<LockShardRecord>(json);
}
