using Cluster.Files;

namespace Cluster.Learning.Onnx;

/// <summary>Reads and writes the files of models, on this machine or in a store.</summary>
internal sealed class ModelFiles(IGrainFactory grains)
{
    /// <exception cref="LearningFailedException">The file is too large for a model.</exception>
    public async Task<byte[]> ReadAsync(string path, CancellationToken cancellationToken)
    {
        if (!StorePaths.IsStorePath(path))
            return await File.ReadAllBytesAsync(path, cancellationToken).ConfigureAwait(false);

        using var file = await new ClusterFiles(grains).OpenAsync(path, cancellationToken).ConfigureAwait(false);
        var model = new byte[ExternalData.CheckSize(file.Length)];
        await file.ReadExactlyAsync(model, cancellationToken).ConfigureAwait(false);
        return model;
    }

    public Task WriteAsync(string path, byte[] model, CancellationToken cancellationToken) => StorePaths.IsStorePath(path)
        ? new ClusterFiles(grains).PutAsync(new MemoryStream(model), path, null, cancellationToken)
        : File.WriteAllBytesAsync(path, model, cancellationToken);
}
