using System.Globalization;
using Orleans.Configuration;
using Orleans.Runtime;
using Orleans.Serialization.Serializers;
using Orleans.Storage;

namespace Cluster.Silo.Storage;

/// <summary>
/// Grain states in a database, each under the grain's type, its exact key and the state's name. It takes the place of Orleans'
/// <see cref="AdoNetGrainStorage"/>, whose rows leave the type out and take different text keys for the same number, and goes on with those
/// rows.
/// </summary>
internal sealed class DatabaseGrainStorage(
    GrainDatabase database, AdoNetGrainStorageOptions options, ClusterOptions cluster, IActivatorProvider activators) : IGrainStorage
{
    private static readonly StorageHasherPicker DefaultHasher = new([new OrleansDefaultHasher()]);

    private readonly GrainRows _rows = new(database);

    public async Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        var key = Key(stateName, grainId, grainState);

        // The driver of SQLite blocks its thread, which is not to be the grain's.
        var stored = await Task.Run(() => _rows.ReadAsync(key));
        grainState.State = stored?.Payload is { } payload
            ? options.GrainStorageSerializer.Deserialize<T>(new BinaryData(payload))
            : Create<T>();
        grainState.ETag = stored is null ? null : ETag(stored.Version);
        grainState.RecordExists = stored?.Payload is not null;
    }

    public async Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        var key = Key(stateName, grainId, grainState);
        var payload = options.GrainStorageSerializer.Serialize(grainState.State).ToArray();
        var written = await Task.Run(
            () => Version(grainState) is { } version ? _rows.UpdateAsync(key, payload, version) : _rows.InsertAsync(key, payload));
        grainState.ETag = ETag(written ?? throw Conflict(key, grainState));
        grainState.RecordExists = true;
    }

    public async Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        if (Version(grainState) is null)
        {
            await ReadStateAsync(stateName, grainId, grainState);
            if (!grainState.RecordExists)
                return;
        }

        var key = Key(stateName, grainId, grainState);
        var version = Version(grainState)!.Value;
        if (await Task.Run(() => _rows.DeleteAsync(key, version)))
            grainState.ETag = null;
        else
            grainState.ETag = ETag(await Task.Run(() => _rows.UpdateAsync(key, null, version)) ?? throw Conflict(key, grainState));
        grainState.RecordExists = false;
        grainState.State = Create<T>();
    }

    /// <summary>
    /// For a grain that can tell that a state of format 1 is its own: from here on no other grain reads it. The ETag stays.
    /// </summary>
    public Task AdoptAsync(string stateName, GrainId grainId) =>
        Task.Run(() => _rows.AdoptAsync(Key(stateName, grainId, new GrainState<object>())));

    /// <summary>Connects for reading all states as of one moment.</summary>
    public async Task<GrainRowSnapshot> OpenSnapshotAsync(CancellationToken cancellationToken) =>
        new(database, await database.Source.OpenConnectionAsync(cancellationToken), cluster.ServiceId);

    /// <summary>Writes documents, and replaces all other states where rows are given, in one transaction.</summary>
    /// <param name="documents">They are written over whatever is there.</param>
    /// <param name="eTag">The ETag that the first document must have; otherwise nothing changes, and the result is false.</param>
    /// <param name="all">Rows that take the place of all states; null to keep those.</param>
    public Task<bool> ReplaceAsync(
        IReadOnlyList<(string State, GrainId Grain, string Json)> documents, string eTag, IEnumerable<GrainRow>? all)
    {
        var states = documents.Select(document => (
            Key: Key(document.State, document.Grain, new GrainState<StoredDocument>()),
            Payload: options.GrainStorageSerializer.Serialize(new StoredDocument { Json = document.Json }).ToArray())).ToList();
        return Task.Run(() => _rows.ReplaceAsync(states[0].Key, int.Parse(eTag, CultureInfo.InvariantCulture), all, states));
    }

    private static int? Version<T>(IGrainState<T> state) =>
        string.IsNullOrWhiteSpace(state.ETag) ? null : int.Parse(state.ETag, CultureInfo.InvariantCulture);

    private static string ETag(int version) => version.ToString(CultureInfo.InvariantCulture);

    private GrainRowKey Key<T>(string stateName, GrainId grainId, IGrainState<T> state) => GrainRowKey.Of(
        cluster.ServiceId,
        stateName,
        grainId,
        (options.HashPicker ?? DefaultHasher).PickHasher(cluster.ServiceId, database.Name, stateName, grainId, state)!);

    private T Create<T>() => activators.GetActivator<T>().Create();

    private InconsistentStateException Conflict<T>(GrainRowKey key, IGrainState<T> state) => new(
        $"The state '{key.State}' of grain {key.Owner} in grain storage '{database.Name}' was written by another activation " +
        $"after this one had read {(state.ETag is { } eTag ? $"version {eTag}" : "that there is none")}.");
}
