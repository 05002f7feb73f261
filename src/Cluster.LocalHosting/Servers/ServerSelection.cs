using Cluster.LocalHosting.Arguments;
using Cluster.LocalHosting.Processes;
using Microsoft.Extensions.Configuration;

namespace Cluster.LocalHosting.Servers;

/// <summary>
/// Selects the stores for membership and grain state. A connection string takes precedence over options, and SQLite is the default. A data
/// folder keeps the stores that it was created with, so an option that selects another store is rejected.
/// </summary>
internal sealed class ServerSelection(IConfiguration configuration, AppHostOptions options, ProcessLauncher launcher, PortAllocator ports)
{
    /// <summary>The resource that stores membership and reminders.</summary>
    public const string Redis = "redis";

    /// <summary>The server that hosts the <see cref="Grains"/> database.</summary>
    public const string Postgres = "pg";

    /// <summary>The resource that stores grain state.</summary>
    public const string Grains = "grains";

    private readonly StoreRecord _stores = new(options.DataFolder);
    private readonly MachineServers _machine = new(launcher);

    /// <summary>
    /// Returns whether Redis and PostgreSQL run in containers, on request or because the folder was created that way. If so, the caller
    /// starts them and skips the other selection methods.
    /// </summary>
    /// <exception cref="CannotStartException">Containers were requested, but the folder uses other stores.</exception>
    public bool SelectContainers()
    {
        var namesAnotherKind = options.Embedded || options.Servers || options.Garnet;
        var asksForAnother = namesAnotherKind || Given(Redis) is not null;
        if (!options.Containers && (_stores.Of(Redis)?.Kind != StoreKind.Container || asksForAnother))
            return false;

        foreach (var resource in (string[])[Redis, Postgres])
        {
            ThrowIfElsewhere(resource, StoreKind.Container, "--storage containers");
            _stores.Set(resource, new KeptStore(StoreKind.Container));
        }

        return true;
    }

    /// <exception cref="CannotStartException">The store is unavailable, or conflicts with the data folder.</exception>
    public async Task<StorageDriver> SelectRedisAsync(CancellationToken cancellationToken)
    {
        if (Given(Redis) is not null)
        {
            return Keep(Redis, Redis, GivenBy(Redis, (connection, source) => new RedisDriver(connection, source), "StackExchange.Redis",
                "127.0.0.1:6379,password=secret"));
        }

        var (kind, reason) = Choose(Redis, options.Garnet ? StoreKind.Garnet : StoreKind.Redis);
        StorageDriver driver = kind == StoreKind.Sqlite
            ? new EmbeddedDriver("redis", _stores.EmbeddedFile, reason)
            : new LocalRedisDriver(
                kind == StoreKind.Garnet
                    ? await _machine.FindAsync([ServerProgram.Garnet], cancellationToken)
                        ?? throw Missing(
                            Redis,
                            reason,
                            "the .NET tool garnet-server",
                            "Install it with 'dotnet tool install --global garnet-server' (a 116 MB download)")
                    : await _machine.FindAsync(["redis-server", "valkey-server"], cancellationToken)
                        ?? throw Missing(Redis, reason, "Redis (redis-server or valkey-server)"),
                FolderOf(Redis),
                ports.Take());
        _stores.Set(Redis, new KeptStore(kind));
        return driver;
    }

    /// <exception cref="CannotStartException">The store is unavailable, or conflicts with the data folder.</exception>
    public async Task<StorageDriver> SelectPostgresAsync(CancellationToken cancellationToken)
    {
        // If only the database has a connection string, monitor that database's server.
        if (Given(Postgres) is not null || Given(Grains) is not null)
        {
            var name = Given(Postgres) is not null ? Postgres : Grains;
            return Keep(Postgres, name, GivenPostgres(name));
        }

        var (kind, reason) = Choose(Postgres, StoreKind.Postgres);
        StorageDriver driver = kind == StoreKind.Sqlite
            ? new EmbeddedDriver("postgres", _stores.EmbeddedFile, reason)
            : await StartPostgresAsync(reason, cancellationToken);
        _stores.Set(Postgres, new KeptStore(kind));
        return driver;
    }

    /// <summary>Selects the grain database. It is on <paramref name="server"/> unless it has its own connection string.</summary>
    public StorageDriver SelectGrains(StorageDriver server) =>
        Given(Grains) is not null ? GivenPostgres(Grains)
        : server is PostgresDriver postgres ? new DatabaseDriver(postgres, Grains, Postgres)
        : new EmbeddedDriver("database", _stores.EmbeddedFile, $"as {Postgres}");

    /// <summary>Saves the selection, which binds the data folder to it.</summary>
    public Task SaveAsync(CancellationToken cancellationToken) => _stores.SaveAsync(cancellationToken);

    private static string KeyOf(string resource) => $"ConnectionStrings:{resource}";

    private string? Given(string resource) => configuration.GetConnectionString(resource) is { Length: > 0 } given ? given : null;

    private string FolderOf(string resource) => Path.Combine(options.DataFolder, resource);

    private PostgresDriver GivenPostgres(string name) =>
        GivenBy(name, (connection, source) => new PostgresDriver(connection, source), "Npgsql",
            "Host=db;Username=me;Password=secret;Database=grains");

    private T GivenBy<T>(string name, Func<string, string, T> create, string library, string example)
        where T : StorageDriver
    {
        try
        {
            var driver = create(Given(name)!, $"given by {KeyOf(name)}");
            return driver.Endpoints.Count > 0 ? driver : throw new FormatException("It names no server.");
        }
        catch (Exception e) when (e is ArgumentException or FormatException)
        {
            // Report only the rejected keyword, because the value may be a password.
            var keyword = e is ArgumentException { ParamName: { Length: > 0 } wrong } ? $" at '{wrong}'" : "";
            throw new CannotStartException(
                $"{KeyOf(name)} cannot be read{keyword}: it must be a connection string for {library}, such as '{example}'.", e);
        }
    }

    /// <summary>Records that a resource uses the server of the connection string <paramref name="name"/>.</summary>
    private StorageDriver Keep(string resource, string name, StorageDriver given)
    {
        // A folder without a record may have moved to an external server while its private server's files remain, so allow that. Registers
        // in SQLite, however, exist nowhere else.
        if (_stores.IsWritten || (resource == Postgres && _stores.Of(resource)?.Kind == StoreKind.Sqlite))
            ThrowIfElsewhere(resource, StoreKind.Given, KeyOf(name));

        _stores.Set(resource, new KeptStore(StoreKind.Given, KeyOf(name), string.Join(", ", given.Endpoints)));
        return given;
    }

    /// <summary>Chooses the store for a resource without a connection string, and returns the reason.</summary>
    /// <param name="resource">The resource's name.</param>
    /// <param name="server">The store to use if local servers are requested.</param>
    private (StoreKind Kind, string Reason) Choose(string resource, StoreKind server)
    {
        var kept = _stores.Of(resource);
        var (asked, option) = options switch
        {
            { Embedded: true } => (StoreKind.Sqlite, "--embedded"),
            { Garnet: true } when resource == Redis => (server, "--garnet"),
            { Servers: true } => (kept?.Kind == StoreKind.Garnet ? StoreKind.Garnet : server, "--storage servers"),
            _ => ((StoreKind?)null, ""),
        };
        if (asked is { } kind)
        {
            ThrowIfElsewhere(resource, kind, option);
            return (kind, option);
        }

        if (kept is { Kind: StoreKind.Given })
        {
            throw new CannotStartException(
                $"The data of '{resource}' in {options.DataFolder} is on the server at {kept.Address}, "
                + $"which {kept.GivenBy} specified at an earlier start. "
                + $"Specify it again with --{kept.GivenBy} VALUE, or start over in another folder with --data DIR.");
        }

        return kept is null ? (StoreKind.Sqlite, "the default for --storage") : (kept.Kind, "it has the data of this folder");
    }

    /// <exception cref="CannotStartException">The data is not in the requested store.</exception>
    private void ThrowIfElsewhere(string resource, StoreKind asked, string option)
    {
        if (_stores.Of(resource) is not { } kept || kept.Kind == asked)
            return;

        var store = kept.Kind switch
        {
            StoreKind.Sqlite => $"SQLite ({_stores.EmbeddedFile})",
            StoreKind.Postgres => $"PostgreSQL ({FolderOf(resource)})",
            StoreKind.Container => "a container's volume",
            StoreKind.Given => $"the server at {kept.Address} ({kept.GivenBy})",
            _ => $"{kept.Kind} ({FolderOf(resource)})",
        };
        throw new CannotStartException(
            $"{option} cannot be used with {options.DataFolder}: the data of '{resource}' is in {store}, "
            + "and silos that use another store would not find it. "
            + $"Omit {option}, or start over in another folder with --data DIR.");
    }

    private async Task<LocalPostgresDriver> StartPostgresAsync(string reason, CancellationToken cancellationToken)
    {
        // Falling back to an empty embedded store would look like the loss of all data.
        var version = PostgresInstallation.VersionOf(FolderOf(Postgres));
        var installation = (await _machine.FindPostgresAsync(cancellationToken))
            .FirstOrDefault(i => version is null || i.MajorVersion == version)
            ?? throw Missing(Postgres, reason, $"PostgreSQL {version}".TrimEnd());
        installation = installation with { Account = Environment.IsPrivilegedProcess ? PostgresAccount.Find() : null };
        return new LocalPostgresDriver(
            installation, FolderOf(Postgres), await installation.OpenAsync(FolderOf(Postgres), launcher, cancellationToken), ports.Take());
    }

    private CannotStartException Missing(string resource, string option, string server, string install = "Install it") =>
        new(_stores.Of(resource) is null
            ? $"{option} needs {server}, which is not installed. {install}, or omit the option to use SQLite."
            : $"{FolderOf(resource)} contains data for {server}, which is not installed. "
                + $"{install}, or start over in another folder with --data DIR.");
}
