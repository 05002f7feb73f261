namespace Cluster.Silo.Stores.Results;

/// <summary>A result in a store: an upload that the commit completes.</summary>
internal sealed class StoredResultFile : ResultFile
{
    private readonly StoreUpload _upload;

    public StoredResultFile(string path, FileStores stores, CancellationToken cancellationToken)
        : base(path)
    {
        var (store, key) = stores.Resolve(path);
        _upload = new StoreUpload(store, key, cancellationToken);
    }

    protected override Stream Content => _upload;

    public override ValueTask DisposeAsync() => _upload.DisposeAsync();

    protected override void Prepare() => _upload.PrepareAsync().GetAwaiter().GetResult();

    protected override void Publish() => _upload.CommitAsync().GetAwaiter().GetResult();
}
