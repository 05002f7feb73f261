using Cluster.LocalHosting.Servers;

namespace Cluster.AspireHosting;

/// <summary>Adds the servers that the AppHost does not name, and makes those that it names durable.</summary>
internal sealed class PublishedServers(IResourceBuilder<ClusterResource> cluster)
{
    private readonly IDistributedApplicationBuilder _builder = cluster.ApplicationBuilder;
    private readonly ClusterResource _cluster = cluster.Resource;

    /// <summary>The servers that keep the cluster's data on a volume.</summary>
    public List<IResource> Containers { get; } = [];

    /// <summary>Aspire's default volume names contain a hash of the AppHost's path, so another checkout would get empty volumes.</summary>
    public static string VolumeOf(ClusterResource cluster, IResource container) =>
        (container.Name.StartsWith($"{cluster.Name}-", StringComparison.Ordinal) ? container.Name : $"{cluster.Name}-{container.Name}")
        .ToLowerInvariant();

    public static bool IsWithin(string path, string folder) => $"{path}/".StartsWith($"{folder.TrimEnd('/')}/", StringComparison.Ordinal);

    public void AddStorage()
    {
        if (_cluster.Membership is null)
            cluster.WithRedis(AddRedis());

        if (_cluster.GrainStorage is null)
            cluster.WithPostgres(AddPostgres());

        if (_cluster.Membership!.Server is RedisResource redis && _builder.Resources.Contains(redis))
            MakeDurable(_builder.CreateResourceBuilder(redis));

        var database = _cluster.GrainStorage!.Server as PostgresDatabaseResource;
        if ((database?.Parent ?? _cluster.GrainStorage.Server) is PostgresServerResource postgres && _builder.Resources.Contains(postgres))
            MakeDurable(_builder.CreateResourceBuilder(postgres), database?.DatabaseName);
    }

    /// <summary>Adds an S3 server, and adds the variables that make it the store <c>main</c> to <paramref name="silo"/>.</summary>
    public void AddObjects(string context, Dictionary<string, object> silo)
    {
        var key = cluster.AddSecret("objects-key");
        var objects = _builder.AddStatefulContainer($"{_cluster.Name}-objects", port: null, targetPort: 8333)
            .WithDockerfile(context)
            .WithEnvironment("AWS_ACCESS_KEY_ID", "cluster")
            .WithEnvironment("AWS_SECRET_ACCESS_KEY", $"{key}");
        cluster.WaitFor(objects.WithVolume(VolumeOf(_cluster, objects.Resource), "/data"));
        Containers.Add(objects.Resource);
        silo["Cluster__Stores__main__Url"] = "s3://cluster";
        silo["Cluster__Stores__main__Endpoint"] = objects.GetEndpoint("http");
        silo["Cluster__Stores__main__AccessKey"] = "cluster";
        silo["Cluster__Stores__main__SecretKey"] = key;
    }

    // Aspire's AddRedis and AddPostgres register services, which is no longer possible once the application is built.
    private IResourceBuilder<RedisResource> AddRedis()
    {
        var password = cluster.AddSecret("redis-password");
        return _builder.AddResource(new RedisResource($"{_cluster.Name}-redis", password))
            .WithImage("library/redis", "7").WithImageRegistry("docker.io")
            .WithEndpoint(targetPort: 6379, name: "tcp")
            .WithEnvironment("REDIS_PASSWORD", $"{password}")
            .WithEntrypoint("/bin/sh")
            .WithArgs("-c", "exec redis-server --requirepass $REDIS_PASSWORD");
    }

    private IResourceBuilder<PostgresServerResource> AddPostgres()
    {
        var password = cluster.AddSecret("postgres-password");
        return _builder.AddResource(new PostgresServerResource($"{_cluster.Name}-postgres", userName: null, password))
            .WithImage("library/postgres", "17").WithImageRegistry("docker.io")
            .WithEndpoint(targetPort: 5432, name: "tcp")
            .WithEnvironment("POSTGRES_PASSWORD", $"{password}")

            // A disk's root contains lost+found, and initdb needs an empty folder.
            .WithEnvironment("PGDATA", "/var/lib/postgresql/data/cluster");
    }

    private void MakeDurable(IResourceBuilder<RedisResource> redis)
    {
        if (NeedsVolume(redis.Resource, "/data"))
            redis.WithVolume(VolumeOf(_cluster, redis.Resource), "/data");

        redis.UseAppendOnlyFile();
    }

    private void MakeDurable(IResourceBuilder<PostgresServerResource> postgres, string? database)
    {
        if (NeedsVolume(postgres.Resource, "/var/lib/postgresql"))
            postgres.WithDataVolume(VolumeOf(_cluster, postgres.Resource));

        // Before version 18, the image keeps its data in an anonymous volume within this folder.
        var tag = postgres.Resource.Annotations.OfType<ContainerImageAnnotation>().LastOrDefault()?.Tag ?? "";
        var targets = postgres.Resource.Annotations.OfType<ContainerMountAnnotation>().Select(mount => mount.Target.TrimEnd('/'));

        // The tags of pgvector and TimescaleDB name the version as pg17.
        var version = tag.Split('-').FirstOrDefault(part => part.StartsWith("pg", StringComparison.Ordinal))?[2..] ?? tag;
        if (int.TryParse(version.Split('.', '-')[0], out var major) && major < 18
            && targets.Where(target => IsWithin(target, "/var/lib/postgresql")).ToList() is ["/var/lib/postgresql"])
        {
            throw new DistributedApplicationException(
                $"'{postgres.Resource.Name}' would lose the cluster's data, because PostgreSQL {major} needs its volume at "
                + "/var/lib/postgresql/data. Call WithDataVolume after WithImageTag.");
        }

        // AddDatabase creates a database only in run mode.
        if (database is not null)
            postgres.WithEnvironment(context => context.EnvironmentVariables.TryAdd("POSTGRES_DB", database));

        postgres.WithArgs(context =>
        {
            var given = string.Join(' ', context.Args);
            var missing = LocalPostgresDriver.Settings.Chunk(2)
                .Where(pair => !given.Contains(pair[1].Split('=')[0], StringComparison.Ordinal));
            foreach (var argument in missing.SelectMany(pair => pair))
                context.Args.Add(argument);
        });
    }

    private bool NeedsVolume(ContainerResource server, string folder)
    {
        Containers.Add(server);
        var mount = server.Annotations.OfType<ContainerMountAnnotation>()
            .LastOrDefault(mount => IsWithin(mount.Target, folder));
        return mount is { Source: null } or { IsReadOnly: true }
            ? throw new DistributedApplicationException(
                $"'{server.Name}' would lose the cluster's data, because its volume at {mount.Target} is anonymous or read-only. "
                + $"Use WithDataVolume(\"{server.Name}-data\") instead.")
            : mount is null;
    }
}
