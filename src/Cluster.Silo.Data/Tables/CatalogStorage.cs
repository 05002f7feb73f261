using System.Text.Json;
using Cluster.Formats;
using Cluster.Silo.Storage;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;

namespace Cluster.Silo.Tables;

/// <summary>A table or a view.</summary>
/// <param name="Name">The name as it was created. Lookups ignore case.</param>
/// <param name="Location">A table's folder in a store, without a trailing slash.</param>
/// <param name="ViewSql">A view's query.</param>
/// <param name="IsManaged">Whether Cluster chose the location, and deletes the files when the table is dropped.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Tables.CatalogEntry")]
internal sealed record CatalogEntry(string Name, string? Location, string? ViewSql, bool IsManaged)
{
    /// <summary>The folder that a view's relative paths start from.</summary>
    [Id(0)]
    public string? ViewFolder { get; init; }

    /// <summary>The names and SQL types of a view's columns when it was created.</summary>
    [Id(1)]
    public IReadOnlyList<KeyValuePair<string, string>>? ViewColumns { get; init; }
}

/// <summary>The catalog as it is stored.</summary>
/// <param name="Entries">The tables and views, sorted by name.</param>
/// <param name="Operations">The latest changes, so that a retry gets its first outcome.</param>
/// <param name="Retired">The folders of the latest dropped tables. A slow drop may still be deleting there.</param>
internal sealed record CatalogRecord(CatalogEntry[] Entries, CatalogOperation[] Operations, string[] Retired)
{
    public CatalogEntry? Find(string name) => Array.Find(Entries, entry => entry.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
}

/// <summary>A change of a name: whether the name existed before, and the folder that the change retired.</summary>
internal sealed record CatalogOperation(string Id, bool Existed, string? Retired);

/// <summary>Keeps the catalog in one row of grain storage. No grain caches it: each silo reads it, and writes it by ETag.</summary>
internal sealed class CatalogStorage(IServiceProvider services)
{
    public const string StateName = "tables";
    private const int Remembered = 1000;
    private const int MaxJsonLength = 4 << 20;
    public static readonly GrainId Id = GrainId.Create("tablecatalog", "main");
    private Parsed? _parsed;

    private IGrainStorage? Storage => services.GetKeyedService<IGrainStorage>("Default");

    public async Task<CatalogRecord> ReadAsync(CancellationToken cancellationToken) => Parse(await ReadRowAsync(cancellationToken));

    /// <summary>Sets or removes the entry of a name, once for each operation ID.</summary>
    /// <remarks><paramref name="checkAccess"/> gets the entry that changes, which may be newer than the one the caller saw.</remarks>
    public async Task<CatalogOperation> ChangeAsync(
        string name, string operationId, Action<CatalogEntry>? checkAccess, Func<CatalogEntry?, CatalogEntry?> change,
        CancellationToken cancellationToken)
    {
        var storage = Storage ?? throw new TableException("Tables need a grain storage named Default. Configure one on every silo.");
        while (true)
        {
            var row = await ReadRowAsync(cancellationToken);
            var catalog = Parse(row);
            if (Array.Find(catalog.Operations, operation => operation.Id == operationId) is { } earlier)
                return earlier;

            var before = catalog.Find(name);
            if (before is not null)
                checkAccess?.Invoke(before);

            var after = change(before);
            var changed = Replace(catalog, before, after, operationId);
            row.State = new StoredDocument { Json = JsonSerializer.Serialize(changed) };
            if (after is not null && row.State.Json.Length > MaxJsonLength)
                throw new TableException($"The catalog would exceed {MaxJsonLength >> 20} MiB. Drop tables or views, or shorten the view.");

            try
            {
                await storage.WriteStateAsync(StateName, Id, row).WaitAsync(cancellationToken);
                return changed.Operations[^1];
            }
            catch (InconsistentStateException)
            {
                // A concurrent change won the race. Retry against the new catalog.
            }
        }
    }

    private static CatalogRecord Replace(CatalogRecord catalog, CatalogEntry? before, CatalogEntry? after, string operationId)
    {
        if (after?.Location is { } location && catalog.Retired.Contains(location))
            throw new TableException($"The table at {location} was dropped. Create {after.Name} again, in another location.");

        if (after is not null && catalog.Find(after.Name) is { } other && other != before)
            throw TableCatalog.Exists(other);

        var entries = catalog.Entries.Where(entry => entry != before).Append(after).OfType<CatalogEntry>().ToList();

        // Keep the files if another entry refers to the same location.
        var retired = before is { IsManaged: true } && entries.All(entry => entry.Location != before.Location) ? before.Location : null;
        return new(
            [.. entries.OrderBy(entry => entry.Name, StringComparer.OrdinalIgnoreCase)],
            [.. catalog.Operations.Append(new(operationId, before is not null, retired)).TakeLast(Remembered)],
            [.. catalog.Retired.Append(retired).OfType<string>().TakeLast(Remembered)]);
    }

    /// <summary>Every statement reads the catalog, which seldom changes.</summary>
    private CatalogRecord Parse(GrainState<StoredDocument> row)
    {
        if (row.State?.Json is not { } json)
            return new([], [], []);

        var parsed = _parsed;
        if (parsed?.Json != json)
            _parsed = parsed = new(json, JsonSerializer.Deserialize<CatalogRecord>(json)!);

        return parsed.Catalog;
    }

    private async Task<GrainState<StoredDocument>> ReadRowAsync(CancellationToken cancellationToken)
    {
        var row = new GrainState<StoredDocument>(new StoredDocument());
        await (Storage?.ReadStateAsync(StateName, Id, row) ?? Task.CompletedTask).WaitAsync(cancellationToken);
        return row;
    }

    private sealed record Parsed(string Json, CatalogRecord Catalog);
}
