using Cluster.Learning.Protocol;
using Cluster.Silo.Messaging;

namespace Cluster.Learning.Serving;

/// <summary>A piece of a model's file in grain storage.</summary>
[GrainType("modelpiece")]
internal sealed class ModelPieceGrain([PersistentState("piece", "Default")] IPersistentState<StoredPiece> storage) : Grain, IModelPieceGrain
{
    public async Task WriteAsync(byte[] bytes, CancellationToken cancellationToken)
    {
        storage.State.Bytes = bytes;
        await storage.WriteStateAsync(cancellationToken);
        DeactivateOnIdle();
    }

    public Task<byte[]?> ReadAsync(CancellationToken cancellationToken)
    {
        // Silos that use the model have it in memory.
        this.DeactivateSoon(() => true);
        return Task.FromResult(storage.State.Bytes);
    }

    public async Task DeleteAsync(CancellationToken cancellationToken)
    {
        await storage.ClearStateAsync(cancellationToken);
        DeactivateOnIdle();
    }
}

[GenerateSerializer, Alias("Cluster.Learning.StoredPiece")]
internal sealed class StoredPiece
{
    [Id(0)]
    public byte[]? Bytes { get; set; }
}
