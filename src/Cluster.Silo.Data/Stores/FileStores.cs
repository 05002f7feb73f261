using Cluster.Silo.Health;

namespace Cluster.Silo.Stores;

/// <summary>The stores of a silo.</summary>
internal sealed class FileStores(IEnumerable<FileStore> stores) : IDiskStatus, IDisposable
{
    /// <summary>The store for tables and temporary results.</summary>
    public const string Main = "main";

    public IReadOnlyList<FileStore> All { get; } = [.. stores.OrderBy(store => store.Name, StringComparer.Ordinal)];

    /// <summary>Finds the store of a path. The key may be empty, a folder or a glob.</summary>
    /// <exception cref="StoreException">The path is invalid, or is in no configured store.</exception>
    public (FileStore Store, string Key) Resolve(string path)
    {
        if (!StorePaths.IsStorePath(path))
            throw new StoreException($"{path} is not a path in a store. Give a path such as store://main/raw/sales.csv.");

        var (scheme, host, key) = StoreKeys.Split(path);
        var found = scheme == "store" ? Named(host) : Containing(scheme, host, key);
        if (found is not [var store])
        {
            var names = string.Join(", ", (found.Count > 1 ? found : All).Select(other => other.PathOf("")));
            var setting = $"{StoreSettings.Section}:{(scheme == "store" && host.Length > 0 ? host : "NAME")}:Url";
            throw new StoreException(
                found.Count > 1 ? $"{path} is in several stores. Use a path in one of {names}."
                : All.Count > 0 ? $"{path} is in none of this cluster's stores ({names}). Use one of them, or set {setting} on every silo."
                : $"{path} cannot be used, because this cluster has no store. Set {setting} on every silo.");
        }

        key = scheme == "store" ? key : key[Math.Min(key.Length, store.Settings.Prefix.Length)..];
        store.CheckKey(key, isPrefix: true);
        return (store, key);
    }

    public string? FindFullDisk() => All.FirstOrDefault(store => !store.IsReadOnly && store.Driver.IsFull)?.FullText;

    public void Dispose()
    {
        foreach (var store in All)
            (store.Driver as IDisposable)?.Dispose();
    }

    private List<FileStore> Named(string name) => [.. All.Where(store => store.Name.Equals(name, StringComparison.OrdinalIgnoreCase))];

    private List<FileStore> Containing(string scheme, string bucket, string key) =>
    [
        .. All.Where(store => store.Settings.Scheme == scheme && store.Settings.Bucket == bucket
            && $"{key}/".StartsWith(store.Settings.Prefix, StringComparison.Ordinal)),
    ];
}
