using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Cluster.AspireHosting;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.AppHostTests;

/// <summary>Checks the model that a publisher gets. The small project Trips stands in for a user's silo. Nothing is started.</summary>
public sealed class PublishTests : IDisposable
{
    public static readonly string WithoutBuild = "--Cluster:PublishArguments=--no-build -p:BuildProjectReferences=false -c "
        + new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;

    private readonly string _folder = Directory.CreateTempSubdirectory("cluster-publish-").FullName;
    private readonly IDistributedApplicationBuilder _builder;
    private readonly IResourceBuilder<ClusterResource> _cluster;

    public PublishTests()
    {
        _builder = DistributedApplication.CreateBuilder(new DistributedApplicationOptions
        {
            Args = ["--operation", "publish", "--publisher", "manifest", WithoutBuild],
            AssemblyName = "AppHost",
            ProjectDirectory = _folder,
        });
        _cluster = _builder.AddCluster("my-shop").WithSilos<Projects.Trips>(2);
    }

    [LongFact]
    public async Task UsersServersAndSettings_AreKept_AndMadeDurable()
    {
        var (redis, postgres) = (_builder.AddRedis("my-cache"), _builder.AddPostgres("pg"));
        _cluster.WithRedis(redis).WithPostgres(postgres.AddDatabase("grains")).WithEnvironment("Cluster__Tls__Mode", "Off");
        var api = _builder.AddContainer("api", "api").WithReference(_cluster);

        await CompleteAsync();

        var (silo, client) = (await VariablesAsync(_cluster.Resource.Silos[1]), await VariablesAsync(api.Resource));
        Assert.Equal(
            ["my-shop-my-cache", "my-shop-pg", "my-shop-silo-1", "my-shop-silo-2"],
            _builder.Resources.SelectMany(found => found.Annotations.OfType<ContainerMountAnnotation>())
                .Select(mount => mount.Source).Order());
        Assert.Equal("grains", (await VariablesAsync(postgres.Resource))["POSTGRES_DB"]);
        Assert.Equal(("my_cache", "Off"), (silo["Orleans__Clustering__ServiceKey"], client["Cluster__Tls__Mode"]));
        Assert.Contains("ConnectionStrings__my_cache", silo.Keys);
        Assert.Contains("ConnectionStrings__my_shop", client.Keys);
        Assert.DoesNotContain("Cluster__Data__AllowUploads", silo.Keys);
        Assert.DoesNotContain("Cluster__Stores__main__Url", silo.Keys);
    }

    [LongFact]
    public async Task AnonymousVolume_IsRefused()
    {
        _cluster.WithRedis(_builder.AddRedis("cache").WithVolume("/data"));
        await AssertRefusedAsync("WithDataVolume");
    }

    [LongFact]
    public async Task Volume_ForAnotherVersionOfPostgres_IsRefused()
    {
        _cluster.WithPostgres(_builder.AddPostgres("pg").WithDataVolume("data").WithImageTag("17").AddDatabase("db"));
        await AssertRefusedAsync("after WithImageTag");
    }

    [LongFact]
    public async Task AccessRules_WithoutCertificates_AreRefused()
    {
        _cluster.WithEnvironment("Cluster__Access__billing", "jobs");
        await AssertRefusedAsync("Cluster__Tls__CertificateFile");
    }

    [LongFact]
    public async Task Kubernetes_WithEmptyDirs_IsRefused()
    {
        _builder.AddResource(new KubernetesStandIn());
        await AssertRefusedAsync("DefaultStorageType");
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private Task CompleteAsync() =>
        new PublishedCluster(_cluster, NullLogger.Instance, TestContext.Current.CancellationToken).CompleteAsync();

    private async Task AssertRefusedAsync(string remedy) =>
        Assert.Contains(remedy, (await Assert.ThrowsAsync<DistributedApplicationException>(CompleteAsync)).Message);

    private async Task<Dictionary<string, string>> VariablesAsync(IResource resource)
    {
        var context = new EnvironmentCallbackContext(_builder.ExecutionContext, resource);
        foreach (var annotation in resource.Annotations.OfType<EnvironmentCallbackAnnotation>())
            await annotation.Callback(context);
        return context.EnvironmentVariables.ToDictionary(variable => variable.Key, variable => $"{variable.Value}");
    }

    /// <summary>Has the property and the default of Aspire's <c>KubernetesEnvironmentResource</c>.</summary>
    private sealed class KubernetesStandIn() : Resource("k8s"), IComputeEnvironmentResource
    {
        public string DefaultStorageType { get; } = "emptyDir";
    }
}
