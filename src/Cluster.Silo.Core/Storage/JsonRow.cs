using Orleans.Storage;

namespace Cluster.Silo.Storage;

/// <summary>A JSON document in grain storage, updated conditionally on its ETag.</summary>
internal sealed class JsonRow(IGrainStorage storage, string stateName, GrainId grain)
{
    /// <summary>Returns the document, which is null before the first write, and its ETag.</summary>
    public async Task<(string? Json, string? ETag)> ReadAsync()
    {
        var state = new GrainState<StoredDocument>(new StoredDocument());
        await storage.ReadStateAsync(stateName, grain, state);
        return (state.State?.Json, state.ETag);
    }

    /// <summary>Replaces the document that has the ETag, and returns the new ETag.</summary>
    /// <exception cref="InconsistentStateException">The ETag does not match.</exception>
    public async Task<string?> WriteAsync(string json, string? eTag)
    {
        var state = State(json, eTag);
        await storage.WriteStateAsync(stateName, grain, state);
        return state.ETag;
    }

    /// <summary>Deletes the document that has the ETag, and returns the ETag for the next write.</summary>
    public async Task<string?> ClearAsync(string? eTag)
    {
        var state = State(null, eTag);
        await storage.ClearStateAsync(stateName, grain, state);
        return state.ETag;
    }

    private static GrainState<StoredDocument> State(string? json, string? eTag) =>
        new(new StoredDocument { Json = json }, eTag) { RecordExists = eTag is not null };
}
