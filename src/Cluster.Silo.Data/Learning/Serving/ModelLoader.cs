using Cluster.Learning.Protocol;
using Cluster.Learning.Running;
using Cluster.Learning.Training;
using Cluster.Silo.Compute;

namespace Cluster.Learning.Serving;

/// <summary>Loads versions of published models on this silo.</summary>
internal sealed class ModelLoader(
    IGrainFactory grains, NetworkRegistry networks, MediaDecoders media, IOnnxRuntime? runtime = null, OwnSilo? silo = null)
{
    /// <exception cref="LearningFailedException">The model was deleted, or this silo cannot run it.</exception>
    public async Task<ServedModel> LoadAsync(ModelUpload file)
    {
        var bytes = new MemoryStream((int)file.Bytes);
        for (var piece = 0; piece < file.Pieces; piece++)
        {
            bytes.Write(await grains.GetGrain<IModelPieceGrain>(file.KeyOf(piece)).ReadAsync(CancellationToken.None)
                ?? throw new LearningFailedException("The model was deleted."));
        }
        try
        {
            return await Task.Run(() => ServedModel.Open(bytes.GetBuffer(), file.Options, runtime, networks, media));
        }
        catch (LearningFailedException) when (silo is not null)
        {
            return new SiloModel(silo, file, await silo.Gate.DescribeAsync(silo.Key, file));
        }
    }
}

/// <summary>The versions that one job or task has loaded on this silo. For workers, which may block.</summary>
internal sealed class LoadedModels
{
    private readonly Dictionary<Guid, ServedModel> _models = [];

    public ServedModel Get(ModelLoader loader, ModelUpload file)
    {
        lock (_models)
            return _models.GetValueOrDefault(file.Id) ?? (_models[file.Id] = loader.LoadAsync(file).GetAwaiter().GetResult());
    }
}
