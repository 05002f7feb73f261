using Cluster.Silo.Stores;
using Cluster.Silo.Tables;

namespace Cluster.Silo.Backup;

/// <summary>Names the tables and stores whose files a backup does not contain.</summary>
internal sealed class OmittedFiles(TableCatalog catalog, FileStores stores)
{
    private const int MaxNames = 10;

    public async Task<string[]> DescribeAsync(bool hasTables, CancellationToken cancellationToken)
    {
        var tables = (await catalog.ListAsync(cancellationToken))
            .Where(entry => entry.Location is not null && !(hasTables && entry.IsManaged));
        return
        [
            .. Describe("rows", "table", [.. tables.Select(table => table.Name)]),
            .. Describe(hasTables ? "other files" : "files", "store", [.. stores.All.Select(store => store.Name)]),
        ];
    }

    private static string[] Describe(string content, string kind, string[] names) => names.Length switch
    {
        0 => [],
        1 => [$"the {content} of the {kind} {names[0]}"],
        <= MaxNames => [$"the {content} of {names.Length} {kind}s: {string.Join(", ", names)}"],
        _ => [$"the {content} of {names.Length} {kind}s, including {string.Join(", ", names[..MaxNames])}"],
    };
}
