using System.Globalization;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Cluster.AspireHosting;

/// <summary>
/// Adds what a cluster needs in containers: images, volumes, servers and secrets. It runs after the AppHost's own calls, whose settings
/// win, and before a publisher reads the model.
/// </summary>
internal sealed partial class PublishedCluster(IResourceBuilder<ClusterResource> cluster, ILogger logger, CancellationToken cancellation)
{
    private const string DataFolder = "/data";

    private readonly IDistributedApplicationBuilder _builder = cluster.ApplicationBuilder;
    private readonly ClusterResource _cluster = cluster.Resource;

    public async Task CompleteAsync()
    {
        var servers = new PublishedServers(cluster);
        servers.AddStorage();
        var images = new ImageContexts(_builder, cancellation);
        var image = await images.WriteSiloAsync(_cluster.Silos[0], _cluster.Grains);
        var given = await SettingsOfAsync(_cluster.Silos[0], image.Program);
        var shared = Encryption(given);
        var defaults = SiloDefaults(given, image);
        if (given["Cluster:Stores:main:Url"] is null && given["Cluster:Files:MainFolder"] is null)
        {
            if (File.Exists(Path.Combine(image.Program, "Cluster.Stores.S3.dll")))
                servers.AddObjects(await images.WriteObjectsAsync(), defaults);
            else
                LogNoStore(logger, _cluster.Name);
        }

        foreach (var silo in _cluster.Silos)
        {
            await AddVolumeAsync(silo, Containerize(silo, image.Context), image);
            AddDefaults(silo, shared.Concat(defaults));
            _cluster.Membership!.AddAliases(_builder, silo);
            _cluster.GrainStorage!.AddAliases(_builder, silo);
        }

        foreach (var client in _cluster.Clients)
        {
            AddDefaults(client, shared);
            if (_cluster.Dashboards.Contains(client))
                await CompleteDashboardAsync(client, images);
            else
                (_cluster.Membership! with { Name = _cluster.Name }).AddAliases(_builder, client);
        }

        RefuseEphemeralVolumes([.. _cluster.Silos, .. servers.Containers]);
    }

    private static Dictionary<string, object> SiloDefaults(IConfiguration given, SiloImage image)
    {
        var defaults = new Dictionary<string, object>();
        Add("Cluster:Data:WorkFolder", $"{DataFolder}/work");
        Add("CLUSTER_DATA", DataFolder);

        // The image's /files is empty and read-only. Without an allowed folder, a query could read any file of the container.
        if (!given.GetSection("Cluster:Files:Folders").Exists() && !given.GetSection("Cluster:Files:WritableFolders").Exists())
        {
            Add("Cluster:Files:Folders:0", "/files");
            Add("Cluster:Files:WritableFolders:0", "/files/out");
        }

        // Only the AppHost's own services have the secret. A user's issuer may have signed certificates for anyone.
        if (given["Cluster:Tls:CertificateFile"] is null && given["Cluster:Tls:Mode"]?.ToUpperInvariant() is null or "REQUIRE")
            Add("Cluster:Data:AllowUploads", "true");

        var free = Enumerable.Range(0, int.MaxValue).Select(n => "Cluster:Sagas:Assemblies:" + n.ToString(CultureInfo.InvariantCulture));
        foreach (var (assembly, key) in image.Grains.Zip(free.Where(key => given[key] is null)))
            Add(key, assembly);

        return defaults;

        void Add(string key, string value)
        {
            if (given[key] is null)
                defaults[key.Replace(":", "__", StringComparison.Ordinal)] = value;
        }
    }

    /// <summary>The TLS settings of silos and clients. Empty if the user supplies certificates.</summary>
    private Dictionary<string, object> Encryption(IConfiguration given)
    {
        if (given["Cluster:Tls:CertificateFile"] is not null || given["Cluster:Tls:Secret"] is not null)
            return [];

        if (given.GetSection("Cluster:Access").Exists())
        {
            throw new DistributedApplicationException(
                "Cluster:Access identifies programs by their certificates. Set Cluster__Tls__CertificateFile and "
                + "Cluster__Tls__TrustedIssuers on the cluster and on each client, as docs/operations/security.md describes.");
        }

        var mode = given["Cluster:Tls:Mode"] ?? "Require";
        return new() { ["Cluster__Tls__Secret"] = cluster.AddSecret("tls"), ["Cluster__Tls__Mode"] = mode };
    }

    private async Task CompleteDashboardAsync(IResource dashboard, ImageContexts images)
    {
        _cluster.Membership!.AddAliases(_builder, dashboard);
        if (dashboard is ContainerResource)
            Containerize(dashboard, await images.WriteDashboardAsync());

        var given = (await SettingsOfAsync(dashboard, folder: null)).GetSection("Cluster:Dashboard");
        if (given["Token"] is null && !given.GetSection("Users").Exists() && !given.GetSection("Oidc").Exists())
            AddDefaults(dashboard, [new("Cluster__Dashboard__Token", cluster.AddSecret("token"))]);

        AddDefaults(dashboard, [new("Cluster__Dashboard__SessionKey", cluster.AddSecret("session-key"))]);
    }

    /// <summary>Only a container can have a volume, so a project becomes one. The user's own Dockerfile is kept.</summary>
    private IResourceBuilder<ContainerResource> Containerize(IResource program, string context)
    {
        var hasDockerfile = program.HasAnnotationOfType<DockerfileBuildAnnotation>();
        if (program is ProjectResource project)
            _builder.CreateResourceBuilder(project).PublishAsDockerFile();

        var container = _builder.CreateResourceBuilder<ContainerResource>(program.Name);
        return hasDockerfile ? container : container.WithDockerfile(context);
    }

    private async Task AddVolumeAsync(IResource silo, IResourceBuilder<ContainerResource> container, SiloImage image)
    {
        var mounts = silo.Annotations.OfType<ContainerMountAnnotation>();
        if (!mounts.Any(mount => mount.Target == DataFolder))
            container.WithVolume(PublishedServers.VolumeOf(_cluster, silo), DataFolder);

        var given = await SettingsOfAsync(silo, image.Program);
        var folder = given["Cluster:Registers:Folder"] ?? given["CLUSTER_DATA"] ?? DataFolder;
        if (mounts.Any(mount => mount.Source is not null && PublishedServers.IsWithin(folder, mount.Target)))
            return;

        throw new DistributedApplicationException(
            $"{silo.Name} would keep its registers in {folder}, which is on no named volume, and lose them with its container. "
            + $"Remove Cluster:Registers:Folder and CLUSTER_DATA from its settings, or choose a folder below {DataFolder}.");
    }

    /// <summary>Aspire's Kubernetes publisher turns volumes into emptyDir by default. We do not reference its package.</summary>
    private void RefuseEphemeralVolumes(IEnumerable<IResource> containers)
    {
        foreach (var container in containers)
        {
            IEnumerable<IResource> targets = container.GetComputeEnvironment() is { } chosen
                ? [chosen]
                : _builder.Resources.OfType<IComputeEnvironmentResource>();
            if (targets.FirstOrDefault(IsTiedToThePod) is { } target
                && !container.Annotations.Any(annotation => annotation.GetType().Name == "KubernetesPersistentVolumeBindingAnnotation"))
            {
                throw new DistributedApplicationException(
                    $"'{target.Name}' would keep the data of {container.Name} in an emptyDir or a hostPath, which a moved pod loses. "
                    + "Set its DefaultStorageType to \"pvc\", or use the Helm chart of docs/operations/kubernetes.md.");
            }
        }

        static bool IsTiedToThePod(IResource target) =>
            target.GetType().GetProperty("DefaultStorageType")?.GetValue(target) is string type
            && type.ToUpperInvariant() is "EMPTYDIR" or "HOSTPATH";
    }

    private static void AddDefaults(IResource resource, IEnumerable<KeyValuePair<string, object>> defaults) =>
        resource.Annotations.Add(new EnvironmentCallbackAnnotation((EnvironmentCallbackContext context) =>
        {
            foreach (var (name, value) in defaults)
                context.EnvironmentVariables.TryAdd(name, value);
        }));

    /// <summary>The configuration that a program would see. A value that is known only at deployment appears as a type name.</summary>
    private async Task<IConfiguration> SettingsOfAsync(IResource resource, string? folder)
    {
        var context = new EnvironmentCallbackContext(_builder.ExecutionContext, resource, cancellationToken: cancellation);
        foreach (var annotation in resource.Annotations.OfType<EnvironmentCallbackAnnotation>().ToList())
            await annotation.Callback(context);

        var settings = new ConfigurationManager();
        if (folder is not null)
            settings.SetBasePath(folder).AddJsonFile("appsettings.json", true).AddJsonFile("appsettings.Production.json", true);

        settings.AddInMemoryCollection();
        foreach (var (name, value) in context.EnvironmentVariables)
            settings[name.Replace("__", ":", StringComparison.Ordinal)] = $"{value}";

        return settings;
    }

    [LoggerMessage(LogLevel.Warning, "The cluster '{Cluster}' is published without a store, so it cannot have tables. "
        + "Add the package Cluster.Stores.S3 to the silo, and call AddS3Stores.")]
    private static partial void LogNoStore(ILogger logger, string cluster);
}
