using Cluster.Streams.Protocol;
using Microsoft.Extensions.Logging;
using Orleans.Storage;

namespace Cluster.Silo.Streams.Hosting;

/// <summary>
/// A stream's documents in the grain storage that all silos share. Each is a state of its own, under the stream's name and its own. What
/// the storage refuses is tried again until the stream stops.
/// </summary>
internal sealed class StreamDocuments(string stream, IGrainStorage storage, TimeProvider time, ILogger logger, CancellationToken stopping)
    : IStreamDocuments
{
    private const string StateName = "stream-document";
    private static readonly GrainType Type = GrainType.Create("streamdocument");
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(5);

    public Task WriteAsync(string name, byte[] content) => RepeatAsync(async () =>
    {
        var state = new GrainState<StoredContent>(new StoredContent { Content = content });
        try
        {
            await storage.WriteStateAsync(StateName, IdOf(name), state);
        }
        catch (InconsistentStateException)
        {
            // An attempt that failed has taken effect.
            await storage.ReadStateAsync(StateName, IdOf(name), state);
            state.State = new StoredContent { Content = content };
            await storage.WriteStateAsync(StateName, IdOf(name), state);
        }

        return true;
    });

    public async Task<byte[]> ReadAsync(string name) =>
        await FindAsync(name)
            ?? throw new InvalidOperationException(
                $"The stream's document {name} is not in the storage any more: a later run has taken over.");

    /// <summary>The document, or null when it was deleted.</summary>
    public Task<byte[]?> FindAsync(string name) => RepeatAsync(async () =>
    {
        var state = new GrainState<StoredContent>(new StoredContent());
        await storage.ReadStateAsync(StateName, IdOf(name), state);
        return state.RecordExists ? state.State?.Content : null;
    });

    /// <summary>Deletes documents. One that cannot be deleted now stays: it takes room and does no harm.</summary>
    public async Task DeleteAsync(IEnumerable<string> names)
    {
        foreach (var name in names)
        {
            try
            {
                await storage.ClearStateAsync(StateName, IdOf(name), new GrainState<StoredContent>(new StoredContent()));
            }
            catch (Exception e) when (!stopping.IsCancellationRequested)
            {
                logger.DocumentLeft(e, stream, name);
            }
        }
    }

    private GrainId IdOf(string name) => GrainId.Create(Type, IdSpan.Create($"{stream}/{name}"));

    private async Task<T> RepeatAsync<T>(Func<Task<T>> act)
    {
        for (var pause = FirstPause; ; pause = pause * 2 < LongestPause ? pause * 2 : LongestPause)
        {
            try
            {
                return await act();
            }
            catch (Exception e) when (!stopping.IsCancellationRequested)
            {
                logger.StorageFailed(e, stream);
            }

            await Task.Delay(pause, time, stopping);
        }
    }
}

/// <summary>A document as it is stored.</summary>
[GenerateSerializer, Alias("Cluster.Streams.StoredContent")]
internal sealed class StoredContent
{
    [Id(0)]
    public byte[] Content { get; set; } = [];
}
