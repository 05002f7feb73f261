using Cluster.Silo.Storage;
using Orleans.Storage;

namespace Cluster.Silo.Compute;

/// <summary>The grain storage of a code worker. It goes through the silo, whose program may have set up any provider.</summary>
internal sealed class SiloStorage(OwnSilo silo) : IGrainStorage, ISmallReads
{
    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        StoreAsync(StorageAction.Read, stateName, grainId, grainState);

    public Task ReadIfSmallAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        StoreAsync(StorageAction.ReadIfSmall, stateName, grainId, grainState);

    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        StoreAsync(StorageAction.Write, stateName, grainId, grainState);

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        StoreAsync(StorageAction.Clear, stateName, grainId, grainState);

    private async Task StoreAsync<T>(StorageAction action, string name, GrainId grain, IGrainState<T> state)
    {
        var sent = new GrainState<T>(state.State!, state.ETag) { RecordExists = state.RecordExists };
        var after = await silo.Gate.StoreAsync(silo.Key, action, name, grain, sent)
            ?? throw new InconsistentStateException($"Another writer has changed the state {name} of {grain}.");
        (state.ETag, state.RecordExists) = (after.ETag, after.RecordExists);
        if (action != StorageAction.Write)
            state.State = after.State;
    }
}
