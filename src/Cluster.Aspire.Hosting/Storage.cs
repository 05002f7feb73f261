using System.Security.Cryptography;
using System.Text;
using Cluster.LocalHosting.Arguments;
using Cluster.LocalHosting.Processes;
using Cluster.LocalHosting.Servers;

namespace Cluster.AspireHosting;

/// <summary>A storage provider in Orleans' configuration.</summary>
internal sealed record Store(string Name, string ProviderType, ReferenceExpression ConnectionString)
{
    public static Store InFolder(string name, string folder) =>
        new(name, "Sqlite", ReferenceExpression.Create($"Data Source={Path.Combine(folder, "cluster.db")}"));

    /// <summary>The resource that the connection string belongs to; null for SQLite.</summary>
    public IResourceWithConnectionString? Server { get; init; }

    public void AddVariables(EnvironmentCallbackContext context, string section)
    {
        // Some deployment targets refuse a hyphen in the name of a variable.
        var key = context.ExecutionContext.IsPublishMode ? Name.Replace('-', '_') : Name;
        context.EnvironmentVariables[$"Orleans__{section}__ProviderType"] = ProviderType;
        context.EnvironmentVariables[$"Orleans__{section}__ServiceKey"] = key;
        if (key == Name)
            context.EnvironmentVariables[$"ConnectionStrings__{Name}"] = ConnectionString;
    }

    /// <summary>Publishes a name with a hyphen. Aspire adds both spellings, and lets a target drop the one that it refuses.</summary>
    public void AddAliases(IDistributedApplicationBuilder builder, IResource program)
    {
        if (Name.Contains('-'))
            builder.CreateResourceBuilder((IResourceWithEnvironment)program).WithReference(builder.CreateResourceBuilder(Server!), Name);
    }
}

/// <summary>Selects the storage from connection strings, <c>--storage</c> and the data folder's existing stores.</summary>
internal static class StorageExtensions
{
    private const string Redis = ServerSelection.Redis;
    private const string Postgres = ServerSelection.Postgres;
    private const string Grains = ServerSelection.Grains;
    private const string Sqlite = "sqlite";

    /// <summary>Has the silos wait for a resource, and returns it as a store.</summary>
    public static Store Use(
        this IResourceBuilder<ClusterResource> cluster, IResourceBuilder<IResourceWithConnectionString> store, string providerType)
    {
        cluster.WaitFor(store);
        var connectionString = ReferenceExpression.Create($"{new ConnectionStringReference(store.Resource, false)}");
        return new Store(store.Resource.Name, providerType, connectionString) { Server = store.Resource };
    }

    /// <summary>Adds the storage that the options select. If it is unavailable, prints the reason and exits.</summary>
    public static async Task AddStorageAsync(this IResourceBuilder<ClusterResource> cluster, AppHostOptions options)
    {
        var builder = cluster.ApplicationBuilder;
        if (LocalRun.Of(builder) is not { } run)
        {
            cluster.WithRedis(builder.AddRedis(Redis).WithDataVolume("redis-data")).WithPostgres(
                builder.AddPostgres(Postgres).WithDataVolume("pg-data").AddDatabase(Grains));
            return;
        }

        try
        {
            var programs = new ProcessLauncher();
            var selection = new ServerSelection(builder.Configuration, options, programs, run.Ports);
            await (selection.SelectContainers()
                ? cluster.AddContainersAsync(run.Folder.FolderPath, programs)
                : cluster.AddSelectedAsync(selection));
            await selection.SaveAsync(CancellationToken.None);
        }
        catch (CannotStartException e)
        {
            throw ClusterApplication.Exit(1, e.Message);
        }
    }

    private static async Task AddSelectedAsync(this IResourceBuilder<ClusterResource> cluster, ServerSelection selection)
    {
        var redis = await selection.SelectRedisAsync(CancellationToken.None);
        var postgres = await selection.SelectPostgresAsync(CancellationToken.None);
        var membership = cluster.Resource.Membership = await UseAsync(redis is EmbeddedDriver ? Sqlite : Redis, redis);
        if (postgres is EmbeddedDriver)
        {
            cluster.Resource.GrainStorage = redis is EmbeddedDriver ? membership : await UseAsync(Sqlite, postgres);
            return;
        }

        await cluster.ApplicationBuilder.AddServerAsync(Postgres, postgres);
        cluster.Resource.GrainStorage = await UseAsync(Grains, selection.SelectGrains(postgres));

        async Task<Store> UseAsync(string name, StorageDriver driver) =>
            cluster.Use(await cluster.ApplicationBuilder.AddServerAsync(name, driver), driver.ProviderType);
    }

    /// <summary>Adds containers. Each data folder has its own volumes and password, so its data survives across runs.</summary>
    private static async Task AddContainersAsync(this IResourceBuilder<ClusterResource> cluster, string folder, ProcessLauncher programs)
    {
        var builder = cluster.ApplicationBuilder;
        await ThrowUnlessEngineRunsAsync(programs);
        var secret = Path.Combine(folder, "containers.password");
        if (!File.Exists(secret))
            await OwnerOnlyFile.WriteAsync(secret, Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(16)), CancellationToken.None);

        var password = builder.AddParameter("storage-password", await File.ReadAllTextAsync(secret), secret: true);
        var volume = $"cluster-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(folder)))[..12]}";

        // Silos exit if Redis loses their membership entries, so it saves every second in case its container crashes.
        var redis = builder.AddRedis(Redis, password: password).WithDataVolume($"{volume}-redis").WithPersistence(TimeSpan.FromSeconds(1))
            .WithAnnotation(new ShownAnnotation("redis", Redis, "a container"));
        var postgres = builder.AddPostgres(Postgres, password: password)
            .WithDataVolume($"{volume}-pg")
            .WithArgs([.. LocalPostgresDriver.Settings])
            .WithAnnotation(new ShownAnnotation("postgres", Postgres, "a container"));
        cluster.WithRedis(redis).WithPostgres(
            postgres.AddDatabase(Grains).WithAnnotation(new ShownAnnotation("database", Grains, $"database {Grains} of {Postgres}")));
    }

    /// <summary>Without a container engine, Aspire would wait for the containers forever.</summary>
    private static async Task ThrowUnlessEngineRunsAsync(ProcessLauncher programs)
    {
        var reason = "neither docker nor podman is on this machine";
        foreach (var engine in ((string[])["docker", "podman"]).Select(MachineServers.FindExecutable).OfType<string>())
        {
            var (exitCode, output) = await programs.CaptureAsync(
                new ProcessSpec(engine, ["ps", "--quiet"], ProcessEnvironment.Inherited(), "/"), CancellationToken.None);
            if (exitCode == 0)
                return;

            reason = $"{Path.GetFileName(engine)} says: {output.Split('\n')[^1].TrimEnd('.')}";
        }

        throw new CannotStartException(
            $"--storage containers needs a running container engine; {reason}. Start one, or omit the option to use SQLite.");
    }
}
