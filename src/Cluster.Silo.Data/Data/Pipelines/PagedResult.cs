using System.IO.Compression;
using Cluster.Data.Pipelines;
using Cluster.Silo.Data.Messages;
using Cluster.Silo.Files;
using Cluster.Silo.Stores;

namespace Cluster.Silo.Data.Pipelines;

/// <summary>Writes a result in the format <see cref="ItemFormats.Pages"/>. A page holds whole items.</summary>
internal sealed class PagedResult(FileStores stores, string jobId, long attempt, CancellationToken cancellationToken)
    : PipelineResult(null)
{
    private const string Root = "store://main/.tmp/rows/";
    private const int PageBytes = 2 << 20;
    private readonly RowWriter _page = new();
    private int _stored;

    public static string FolderOf(string jobId) => $"{Root}{jobId}/";

    public static string PathOf(string jobId, long attempt, int page) => $"{FolderOf(jobId)}{attempt}-{page}";

    public override WrittenResult Finish()
    {
        var rows = new RowWriter();
        rows.WriteWord((ulong)attempt, sizeof(long));
        rows.WriteWord((ulong)_stored, sizeof(int));
        rows.Write(TakePage());
        return base.Finish() with { Rows = rows.Written.ToArray() };
    }

    protected override void Write(ReadOnlySpan<byte> text)
    {
        _page.Write(text);
        if (_page.Length >= PageBytes)
            StoreAsync().GetAwaiter().GetResult();
    }

    private async Task StoreAsync()
    {
        try
        {
            var (store, key) = stores.Resolve(PathOf(jobId, attempt, _stored++));
            await store.PutAsync(key, TakePage(), cancellationToken);
        }
        catch (StoreException e)
        {
            throw new ResultException($"A result of more than {PageBytes >> 20} MiB must wait in the main store. {e.Message}", e);
        }
    }

    private byte[] TakePage()
    {
        using var compressed = new MemoryStream();
        using (var rows = new BrotliStream(compressed, CompressionLevel.Fastest))
            rows.Write(_page.Written);

        _page.Length = 0;
        return compressed.ToArray();
    }
}
