using System.Text.Json;
using Cluster.Silo.Migrations;
using Cluster.Silo.Storage;
using Cluster.Silo.Streams.Hosting;
using Cluster.Streams.Protocol;
using Microsoft.Extensions.Logging;
using Orleans.Storage;

namespace Cluster.Silo.Streams.Driving;

/// <summary>The durable state of a stream.</summary>
internal sealed record StoredStream(StreamPlan Plan, DateTimeOffset StartedAt, StreamRecord Record);

/// <summary>
/// A stream's document in grain storage. Every write checks the ETag, so only one of two drivers can continue. Like the driver, this class
/// does not depend on the grain's scheduler.
/// </summary>
internal sealed class StreamStorage(GrainId stream, IGrainStorage storage, TimeProvider time, ILogger logger)
{
    private const string StateName = "stream";
    private const string RestoreStateName = "last-restore";
    private static readonly GrainId RestoreGrain = GrainId.Create("cluster-registers", RestoreStateName);
    private readonly JsonRow _row = new(storage, StateName, stream);
    private readonly StorageRetry _retry = new(stream.Key.ToString()!, time, logger);
    private (string? Json, string? ETag) _state;

    /// <summary>The document that a restore writes with the backup's rows, so that the streams know of it.</summary>
    public static (string State, GrainId Grain, string Json) MarkOf(Guid restore) => (RestoreStateName, RestoreGrain, $"{restore:N}");

    /// <summary>Returns the ID of the cluster's last restore, or null.</summary>
    public async Task<string?> ReadRestoreAsync() => (await new JsonRow(storage, RestoreStateName, RestoreGrain).ReadAsync()).Json;

    /// <inheritdoc cref="StorageRetry.Problem"/>
    public string? Problem => _retry.Problem;

    /// <summary>The ETag that the next write expects.</summary>
    public string? ETag { get => _state.ETag; init => _state.ETag = value; }

    public async Task<StoredStream?> ReadAsync() => Parse((_state = await _row.ReadAsync()).Json);

    /// <summary>Reads what a code worker has written. Returns null, and stays fenced, if the stream has another plan.</summary>
    public async Task<StreamRecord?> CatchUpAsync(Guid revision)
    {
        var state = await _row.ReadAsync();
        if (Parse(state.Json) is not { } stored || stored.Plan.Revision != revision)
            return null;

        _state = state;
        return stored.Record;
    }

    /// <summary>
    /// Writes the document, retrying while the storage fails. Returns false if another driver has written. A failed write may have taken
    /// effect. The retry then gets an ETag conflict, and reads the document to check whether this driver wrote it.
    /// </summary>
    public Task<bool> WriteAsync(StoredStream next, CancellationToken cancellationToken)
    {
        var wanted = JsonSerializer.Serialize(next);
        var attempts = 0;
        return _retry.RunAsync(TryWriteAsync, cancellationToken);

        async Task<bool> TryWriteAsync()
        {
            attempts++;
            try
            {
                _state = (wanted, await _row.WriteAsync(wanted, _state.ETag));
                return true;
            }
            catch (InconsistentStateException)
            {
                if (attempts > 1)
                    _state = await _row.ReadAsync();
                return attempts > 1 && _state.Json == wanted;
            }
        }
    }

    public async Task ClearAsync() => _state = (null, await _row.ClearAsync(_state.ETag));

    private static StoredStream? Parse(string? json) => json is not null && JsonSerializer.Deserialize<StoredStream>(json) is { } stream
        ? stream with { Plan = StreamPlanMigration.Apply(stream.Plan) }
        : null;
}
