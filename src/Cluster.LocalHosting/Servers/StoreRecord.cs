using System.Text.Json;
using System.Text.Json.Serialization;
using Cluster.LocalHosting.Processes;
using Cluster.Shared;
using Microsoft.Data.Sqlite;

namespace Cluster.LocalHosting.Servers;

/// <summary>The kind of store that holds a resource's data.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<StoreKind>))]
internal enum StoreKind
{
    /// <summary>The embedded database, <c>cluster.db</c>.</summary>
    Sqlite,

    /// <summary>redis-server or valkey-server, run by the AppHost.</summary>
    Redis,

    /// <summary>garnet-server, run by the AppHost.</summary>
    Garnet,

    /// <summary>PostgreSQL, run by the AppHost.</summary>
    Postgres,

    /// <summary>An external server, specified by a connection string.</summary>
    Given,

    /// <summary>Redis or PostgreSQL in a container, run by Aspire; its volume has the data.</summary>
    Container,
}

/// <summary>The store that a data folder uses for one resource.</summary>
/// <param name="Kind">The kind of store.</param>
/// <param name="GivenBy">The key of an external server's connection string, otherwise null.</param>
/// <param name="Address">An external server's address, otherwise null.</param>
internal sealed record KeptStore(StoreKind Kind, string? GivenBy = null, string? Address = null);

/// <summary>
/// The file <c>stores.json</c>, which records each resource's store. The state of registers, sagas and jobs is split between the store and
/// the data folder, so the folder cannot be used with another store.
/// </summary>
internal sealed class StoreRecord
{
    private readonly string _folder;
    private readonly string _file;
    private readonly Dictionary<string, KeptStore> _stores = [];

    /// <exception cref="CannotStartException">The folder has a record that cannot be read.</exception>
    public StoreRecord(string folder)
    {
        _folder = folder;
        _file = Path.Combine(folder, "stores.json");
        EmbeddedFile = Path.Combine(folder, "cluster.db");
        IsWritten = File.Exists(_file);
        try
        {
            _stores = IsWritten
                ? JsonSerializer.Deserialize<Dictionary<string, KeptStore>>(Disk.ReadText(_file), JsonSerializerOptions.Web)!
                : [];
        }
        catch (Exception e) when (e is JsonException or IOException or UnauthorizedAccessException)
        {
            throw new CannotStartException(
                $"{_file}, which records where this folder's data is stored, cannot be read: {e.Message} "
                + "Restore it, or choose another folder with --data DIR.",
                e);
        }
    }

    public string EmbeddedFile { get; }

    /// <summary>Whether the record exists. If not, the stores are inferred from the folder's files.</summary>
    public bool IsWritten { get; }

    /// <summary>
    /// Returns the store that holds a resource's data, or null if there is none. A store whose files the user deleted counts as discarded.
    /// </summary>
    public KeptStore? Of(string resource)
    {
        if (!IsWritten && !_stores.ContainsKey(resource))
            return (resource == ServerSelection.Redis ? FoundRedis() : FoundPostgres()) is { } found ? new KeptStore(found) : null;

        return _stores.GetValueOrDefault(resource) is { } store && Exists(store.Kind, Path.Combine(_folder, resource)) ? store : null;
    }

    public void Set(string resource, KeptStore store) => _stores[resource] = store;

    public Task SaveAsync(CancellationToken cancellationToken) =>
        OwnerOnlyFile.WriteAsync(_file, JsonSerializer.Serialize(_stores, JsonSerializerOptions.Web), cancellationToken);

    private bool Exists(StoreKind kind, string folder) => kind switch
    {
        StoreKind.Sqlite => File.Exists(EmbeddedFile),
        StoreKind.Postgres => PostgresInstallation.VersionOf(folder) is not null,
        StoreKind.Redis or StoreKind.Garnet => Directory.Exists(folder),
        _ => true,
    };

    /// <summary>If a folder has both stores, the original one is the one that its registers belong to.</summary>
    private StoreKind? FoundPostgres() =>
        HasRegisters() ? StoreKind.Sqlite
            : Exists(StoreKind.Postgres, Path.Combine(_folder, ServerSelection.Postgres)) ? StoreKind.Postgres
            : null;

    private StoreKind? FoundRedis()
    {
        var folder = Path.Combine(_folder, ServerSelection.Redis);
        return File.Exists(Path.Combine(folder, "garnet.conf")) && !File.Exists(Path.Combine(folder, "server.conf")) ? StoreKind.Garnet
            : Directory.Exists(folder) && !HasRegisters() ? StoreKind.Redis
            : EmbeddedHas("select 1 from sqlite_master where name = 'ClusterMember'") ? StoreKind.Sqlite
            : null;
    }

    /// <summary>
    /// Whether the embedded database contains the register configurations. A cluster creates that row once, and never again while silos
    /// hold registers.
    /// </summary>
    private bool HasRegisters() => EmbeddedHas("select 1 from sqlite_master where name = 'OrleansStorage'")
        && EmbeddedHas("select 1 from OrleansStorage where GrainTypeString = 'registers' and GrainIdExtensionString = 'configurations'");

    private bool EmbeddedHas(string query)
    {
        if (!File.Exists(EmbeddedFile))
            return false;

        try
        {
            using var connection = new SqliteConnection($"Data Source={EmbeddedFile};Pooling=False");
            connection.Open();
            using var command = new SqliteCommand(query, connection);
            return command.ExecuteScalar() is not null;
        }
        catch (SqliteException e)
        {
            throw new CannotStartException(
                $"{EmbeddedFile} cannot be read: {e.Message} Restore it, or choose another folder with --data DIR.", e);
        }
    }
}
