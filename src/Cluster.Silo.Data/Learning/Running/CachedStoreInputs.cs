using Cluster.Learning.Training;
using Cluster.Shared;
using Cluster.Silo.Files;
using Cluster.Silo.Stores;

namespace Cluster.Learning.Running;

/// <summary>Opens stored files through the silo's cache, since a training reads each of them several times.</summary>
internal sealed class CachedStoreInputs(FileStores stores, FileCache cache) : IStoreInputs, IProcessLocal
{
    private readonly StoreInputs _direct = new(stores, CancellationToken.None);

    public FileStores Stores => _direct.Stores;

    public InputFile? Find(string path) => _direct.Find(path);

    public Stream Open(InputFile file)
    {
        var (store, stored) = _direct.Locate(file);
        var copy = cache.GetAsync(store, stored, CancellationToken.None).GetAwaiter().GetResult();
        try
        {
            return new PinnedStream(copy);
        }
        catch
        {
            copy.Dispose();
            throw;
        }
    }

    private sealed class PinnedStream(CachedFile copy) : FileStream(Disk.OpenShared(copy.Path), FileAccess.Read, bufferSize: 0)
    {
        protected override void Dispose(bool disposing)
        {
            base.Dispose(disposing);
            if (disposing)
                copy.Dispose();
        }
    }
}
