using Cluster.Formats;
using Cluster.Graphs;
using Cluster.Learning.Running;
using Cluster.Learning.Training;
using Cluster.Silo.Stores;
using Orleans.Concurrency;

namespace Cluster.Silo.Graphs;

/// <summary>The metadata of a stored graph.</summary>
/// <param name="Edges">How many rows were edges.</param>
/// <param name="Blocks">How many blocks hold them.</param>
/// <param name="IsUndirected">Whether the blocks have each edge in both directions.</param>
/// <param name="HasWeights">Whether edges have weights.</param>
/// <param name="Negative">Where the first negative weight is; null if there is none.</param>
/// <param name="Inputs">The real names of the files that were read.</param>
/// <param name="WeightFault">Why the column named weight cannot be read, or null.</param>
internal sealed record GraphLayout(
    long Edges, int Blocks, bool IsUndirected, bool HasWeights, string? Negative, string[] Inputs, string? WeightFault);

/// <summary>A graph's folder in the main store. Vertices and blocks are read through the silo's cache. Reads and writes block.</summary>
internal sealed class GraphFiles(Guid id, LearningServices services, CancellationToken cancellationToken)
{
    public const string LayoutName = "layout";
    public const string VerticesName = "vertices";
    public const string RunPrefix = "run-";

    private const string Root = ".tmp/graphs/";

    public VertexTable Vertices =>
        services.Blocks.Get(new BlockKey(id, 0, -1), () => Read<VertexTable>(VerticesName), table => table.Bytes);

    private FileStore Store => field ??= services.Stores.Stores.Resolve($"store://{FileStores.Main}/{Root}").Store;

    public static string BlockName(int number) => $"block-{number}";

    public EdgeBlock Block(int number)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return services.Blocks.Get(new BlockKey(id, 0, number), () => Read<EdgeBlock>(BlockName(number)), block => block.Bytes);
    }

    public IEnumerable<EdgeBlock> Blocks(int start, int end) => Enumerable.Range(start, end - start).Select(Block);

    // Not canceled: other runs on this graph may be waiting for the same cache entry.
    public T Read<T>(string name)
        where T : notnull
    {
        try
        {
            return LearningServices.Packer.FromBytes<T>(Store.ReadAsync(Find(name), CancellationToken.None).GetAwaiter().GetResult());
        }
        catch (OtherVersionException e)
        {
            throw new TableException("The silos were updated since the graph was read. Read it again.", e);
        }
    }

    public void ReadRange(string name, int offset, Span<byte> content)
    {
        using var stream = Store.OpenAsync(Find(name), offset, content.Length, cancellationToken).GetAwaiter().GetResult();
        stream.ReadExactly(content);
    }

    public void Write<T>(string name, T value)
        where T : notnull => WriteBytes(name, LearningServices.Packer.ToBytes(value));

    public void WriteBytes(string name, byte[] content) => Store.PutAsync(KeyOf(name), content, cancellationToken).GetAwaiter().GetResult();

    /// <summary>Deletes the graph's files whose names begin with a prefix.</summary>
    public Task DeleteAsync(string prefix) =>
        TemporaryFiles.DeleteAsync(Store, KeyOf(prefix), DateTimeOffset.MaxValue, CancellationToken.None);

    public Task CheckWritableAsync() => Store.CheckWritableAsync(cancellationToken);

    private string KeyOf(string name) => $"{Root}{id:N}/{name}";

    private StoredFile Find(string name) => Store.FindAsync(KeyOf(name), CancellationToken.None).GetAwaiter().GetResult()
        ?? throw new TableException(
            $"{Store.PathOf(KeyOf(name))} is gone. A graph is kept for a day, in a store that all silos must share. Read it again.");
}

/// <inheritdoc cref="IGraphFilesGrain"/>
[StatelessWorker, Reentrant]
[GrainType(IGraphFilesGrain.Name)]
internal sealed class GraphFilesGrain(LearningServices services) : Grain, IGraphFilesGrain
{
    public async Task DeleteAsync(Guid graph, CancellationToken cancellationToken)
    {
        services.Blocks.Remove(graph);
        try
        {
            await new GraphFiles(graph, services, cancellationToken).DeleteAsync("");
        }
        catch (StoreException e)
        {
            throw new GraphFailedException(e.Message);
        }
    }
}
