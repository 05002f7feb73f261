using Cluster.Silo.Storage;
using Cluster.Streams.Protocol;
using Microsoft.Extensions.Logging;
using Orleans.Storage;

namespace Cluster.Silo.Streams.Hosting;

/// <summary>
/// A stream's documents in the shared grain storage. Each is a separate grain state, keyed by the names of the stream and the document.
/// Failed reads and writes are retried until the stream stops.
/// </summary>
internal sealed class StreamDocuments(string stream, IGrainStorage storage, TimeProvider time, ILogger logger, CancellationToken stopping)
    : IStreamDocuments
{
    private const string StateName = "stream-document";

    /// <summary>The storage copies a state about six times. Stored documents rely on this size.</summary>
    private const int PieceBytes = 4 << 20;

    private static readonly GrainType Type = GrainType.Create("streamdocument");
    private readonly StorageRetry _retry = new(stream, time, logger);

    /// <inheritdoc cref="StorageRetry.Problem"/>
    public string? Problem => _retry.Problem;

    /// <summary>Writes a large document in pieces, which take little memory and fit in messages.</summary>
    public async Task WriteAsync(string name, byte[] content)
    {
        if (content.Length <= 2 * PieceBytes)
        {
            await WriteAsync(name, new StoredContent { Content = content });
            return;
        }

        // The head goes first, so that deleting finds the pieces after a crash.
        await WriteAsync(name, new StoredContent { BytesInPieces = content.Length });
        for (var at = 0; at < content.Length; at += PieceBytes)
            await WriteAsync(PieceOf(name, at), content[at..Math.Min(content.Length, at + PieceBytes)]);
    }

    public async Task<byte[]> ReadAsync(string name) =>
        await FindAsync(name)
            ?? throw new InvalidOperationException(
                $"The stream's document {name} is not in the storage any more: a later run has taken over.");

    /// <summary>The document, or null when it was deleted.</summary>
    public Task<byte[]?> FindAsync(string name) => RepeatAsync(async () =>
    {
        var state = await ReadStateAsync(name);
        if (state.State is not { BytesInPieces: > 0 and var length })
            return state.RecordExists ? state.State?.Content : null;

        var content = new byte[length];
        for (var at = 0; at < length; at += PieceBytes)
        {
            if (await FindAsync(PieceOf(name, at)) is not { } piece)
                return null;

            piece.CopyTo(content, at);
        }

        return content;
    });

    /// <summary>Deletes documents. A document that cannot be deleted is left in place, which only wastes space.</summary>
    public async Task DeleteAsync(IEnumerable<string> names)
    {
        foreach (var name in names)
        {
            try
            {
                // One silo deletes the documents of all, so it must not fetch them. The head of a document in pieces is small.
                var state = new GrainState<StoredContent>(new StoredContent());
                await (storage is ISmallReads database
                    ? database.ReadIfSmallAsync(StateName, IdOf(name), state)
                    : storage.ReadStateAsync(StateName, IdOf(name), state));
                for (var at = 0; at < state.State?.BytesInPieces; at += PieceBytes)
                    await DeleteAsync([PieceOf(name, at)]);

                await (state.RecordExists ? storage.ClearStateAsync(StateName, IdOf(name), state) : Task.CompletedTask);
            }
            catch (Exception e) when (!stopping.IsCancellationRequested)
            {
                logger.DocumentLeft(e, stream, name);
            }
        }
    }

    private static string PieceOf(string name, int offset) => $"{name}.{offset / PieceBytes}";

    private Task<bool> WriteAsync(string name, StoredContent content) => RepeatAsync(async () =>
    {
        var state = new GrainState<StoredContent>(content);
        try
        {
            await storage.WriteStateAsync(StateName, IdOf(name), state);
        }
        catch (InconsistentStateException)
        {
            // An earlier attempt took effect although it reported a failure.
            state = await ReadStateAsync(name);
            state.State = content;
            await storage.WriteStateAsync(StateName, IdOf(name), state);
        }

        return true;
    });

    private async Task<GrainState<StoredContent>> ReadStateAsync(string name)
    {
        var state = new GrainState<StoredContent>(new StoredContent());
        await storage.ReadStateAsync(StateName, IdOf(name), state);
        return state;
    }

    private GrainId IdOf(string name) => GrainId.Create(Type, IdSpan.Create($"{stream}/{name}"));

    private Task<T> RepeatAsync<T>(Func<Task<T>> act) => _retry.RunAsync(act, stopping);
}

/// <summary>A document as it is stored.</summary>
[GenerateSerializer, Alias("Cluster.Streams.StoredContent")]
internal sealed class StoredContent
{
    [Id(0)]
    public byte[] Content { get; set; } = [];

    /// <summary>The document's length if other states hold its content; otherwise 0.</summary>
    [Id(1)]
    public int BytesInPieces { get; set; }
}
