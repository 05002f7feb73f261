using System.Globalization;
using Orleans.Configuration;
using Orleans.Runtime;
using Orleans.Serialization.Serializers;
using Orleans.Storage;

namespace Cluster.Silo.Storage;

/// <summary>
/// Stores grain states in a database, keyed by grain type, exact grain key and state name. It replaces Orleans'
/// <see cref="AdoNetGrainStorage"/>, which omits the type and maps different string keys to the same number. Rows written by that provider
/// remain usable.
/// </summary>
internal sealed class DatabaseGrainStorage(
    GrainDatabase database, AdoNetGrainStorageOptions options, ClusterOptions cluster, IActivatorProvider activators)
    : IGrainStorage, ISmallReads
{
    private static readonly StorageHasherPicker DefaultHasher = new([new OrleansDefaultHasher()]);

    private readonly GrainRows _rows = new(database);

    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ReadAsync(stateName, grainId, grainState, insteadOfLarge: null);

    public Task ReadIfSmallAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ReadAsync(stateName, grainId, grainState, options.GrainStorageSerializer.Serialize(Create<T>()).ToArray());

    public async Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        var key = Key(stateName, grainId, grainState);
        var payload = options.GrainStorageSerializer.Serialize(grainState.State).ToArray();
        var written = await database.RunAsync(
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
        grainState.ETag = await database.RunAsync(() => _rows.DeleteAsync(key, version))
            ? null
            : ETag(await database.RunAsync(() => _rows.UpdateAsync(key, null, version)) ?? throw Conflict(key, grainState));
        grainState.RecordExists = false;
        grainState.State = Create<T>();
    }

    /// <summary>
    /// Claims a format 1 state that the grain has recognized as its own, so that no other grain reads it. The ETag does not change.
    /// </summary>
    public Task AdoptAsync(string stateName, GrainId grainId) =>
        Task.Run(() => _rows.AdoptAsync(Key(stateName, grainId, new GrainState<object>())));

    /// <summary>Opens a connection for reading a consistent snapshot of all states.</summary>
    public async Task<GrainRowSnapshot> OpenSnapshotAsync(CancellationToken cancellationToken) =>
        new(database, await database.Source.OpenConnectionAsync(cancellationToken), cluster.ServiceId);

    /// <summary>Writes documents, and optionally replaces all other states, in one transaction.</summary>
    /// <param name="documents">The documents, which overwrite any existing ones.</param>
    /// <param name="eTag">The first document's expected ETag. On a mismatch, nothing changes and the result is false.</param>
    /// <param name="all">The rows that replace all states, or null to keep the existing states.</param>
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

    private async Task ReadAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState, byte[]? insteadOfLarge)
    {
        var key = Key(stateName, grainId, grainState);
        var stored = await database.RunAsync(() => _rows.ReadAsync(key, insteadOfLarge));
        grainState.State = stored?.Payload is { } payload
            ? options.GrainStorageSerializer.Deserialize<T>(new BinaryData(payload))
            : Create<T>();
        grainState.ETag = stored is null ? null : ETag(stored.Version);
        grainState.RecordExists = stored?.Payload is not null;
    }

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

/// <summary>A grain storage that can spare the transfer of large states.</summary>
internal interface ISmallReads
{
    /// <summary>Reads a state in order to clear it. A large state is not fetched, and comes back as a new one with its ETag.</summary>
    Task ReadIfSmallAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState);
}
