using Cluster.Silo.Stores;
using Cluster.Silo.Tables;
using Cluster.Tests.Hosting;
using Cluster.Tests.Sql;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Cluster.Tests.Tables;

/// <summary>Silos in this process, whose store is a folder unless the settings name another.</summary>
public sealed class TableSilos : IAsyncLifetime
{
    private readonly EmbeddedCluster _cluster = new();
    private readonly TemporaryFolder _store = new();
    private IHost[] _silos = [];

    public Dictionary<string, string?> Settings { get; init; } = [];

    public int Count { get; init; } = 2;

    public ClusterClient Client { get; private set; } = null!;

    internal TableCatalog Catalog => Get<TableCatalog>();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public static string NewId() => $"t{Guid.NewGuid():N}";

    public async ValueTask InitializeAsync()
    {
        Settings["Cluster:Sql:Worker"] = QueryFiles.Worker;
        Settings.TryAdd("Cluster:Stores:main:Url", _store.Path);
        _silos = await Task.WhenAll(Enumerable.Range(1, Count)
            .Select(number => _cluster.StartSiloAsync($"silo-{number}", silo => silo.AddS3Stores().AddAzureStores(), Settings)));
        Client = await _cluster.StartClientAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _store.Dispose();
    }

    /// <summary>Returns a managed table's URL, for external programs.</summary>
    public string UrlOf(string table) => $"{Settings["Cluster:Stores:main:Url"]}/tables/{table}";

    internal T Get<T>(int silo = 0)
        where T : notnull => _silos[silo % _silos.Length].Services.GetRequiredService<T>();

    /// <summary>Creates a new instance of a service, with empty caches.</summary>
    internal T Create<T>(params object[] arguments) => ActivatorUtilities.CreateInstance<T>(_silos[0].Services, arguments);

    internal Task<TableSnapshot> ReadAsync(string table, long? version = null) => Catalog.ReadAsync(table, version, Token);

    internal async Task<TableCommit> WriteAsync<T>(string table, WriteMode mode, IEnumerable<T> rows, params string[] partitionBy) =>
        await CommitAsync(await PrepareAsync(table, mode, rows, partitionBy));

    internal async Task<Prepared> PrepareAsync<T>(string table, WriteMode mode, IEnumerable<T> rows, params string[] partitionBy)
    {
        var write = await Get<TableWrites>().BeginAsync(table, mode, NewId(), null, Token);
        var schema = TableRecords.SchemaFor(typeof(T), partitionBy, mode == WriteMode.Append ? write.Schema : null);
        using var writer = new TableWriter<T>(Get<FileStores>(), write.Location, schema, () => new MemoryStream(), Token);
        return await Task.Run(() =>
        {
            foreach (var row in rows)
                writer.Add(row);

            return new Prepared(write, schema, writer.Complete());
        });
    }

    internal Task<TableCommit> CommitAsync(Prepared prepared, int silo = 0) =>
        Get<TableWrites>(silo).CommitAsync(prepared.Write, prepared.Schema, prepared.Files, Token);

    internal async Task<string> CreateAsync(params TableColumn[] columns)
    {
        var write = await Get<TableWrites>().BeginAsync(NewId(), WriteMode.Create, NewId(), null, Token);
        await CommitAsync(new(write, new(columns, []), []));
        return write.Name;
    }

    /// <summary>A write whose files are uploaded.</summary>
    internal sealed record Prepared(TableWrite Write, TableSchema Schema, IReadOnlyList<TableFile> Files);
}

[CollectionDefinition(nameof(TableSilos))]
public sealed class TableSilosCollection : ICollectionFixture<TableSilos>;

/// <summary>Base class that gives each test a unique table name on the shared silos.</summary>
public abstract class TableTest
{
    protected static CancellationToken Token => TestContext.Current.CancellationToken;

    protected string Name { get; } = TableSilos.NewId();

    protected static async Task AssertRefusedAsync(string reason, Func<Task> act) =>
        Assert.Contains(reason, (await Assert.ThrowsAsync<Cluster.Formats.TableException>(act)).Message, StringComparison.Ordinal);
}

internal sealed record Visit(long Id, string? Shop = "north");
