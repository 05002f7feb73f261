using Cluster.Silo;
using Cluster.Silo.Stores;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Hosting;
using Orleans.TestingHost;

namespace Cluster.Tests.Stores;

public sealed class StoreSettingsTests
{
    private const string Bucket = "Url=s3://lake/team Endpoint=http://127.0.0.1:1 AccessKey=a SecretKey=b";

    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("Region=eu", "Cluster:Stores:main:Url is missing")]
    [InlineData("Url=http://objects/lake", "belongs in Endpoint")]
    [InlineData("Url=lake Endpoint=http://127.0.0.1:1", "is a folder, but")]
    [InlineData("Url=s3://lake Endpoint=http://127.0.0.1:1", "needs AccessKey and SecretKey")]
    [InlineData("Url=s3://lake Endpoint=objects:8333", "must begin with http")]
    [InlineData($"{Bucket} Url=az://lake", "AddAzureStores()")]
    [InlineData($"{Bucket} ReadOnli=true", "ReadOnli")]
    public void Settings_ThatAreWrong_AreNamed(string settings, string expected) =>
        Assert.Contains(expected, Assert.ThrowsAny<Exception>(() => Configure(settings)).Message);

    [Theory]
    [InlineData("store://MAIN", "")]
    [InlineData("store://main/a b/%41*.csv", "a b/%41*.csv")]
    [InlineData("s3://lake/team", "")]
    [InlineData("s3://lake/team/sales/", "sales/")]
    public void Path_InAStore_GivesItsKey(string path, string key) => Assert.Equal(key, Configure(Bucket).Resolve(path).Key);

    [Theory]
    [InlineData("store://other/a", "Cluster:Stores:other:Url")]
    [InlineData("s3://lake/team2/a", "none of this cluster's stores")]
    [InlineData("s3://lake/team/../a", "'..'")]
    [InlineData("store://main//a", "'//'")]
    [InlineData("store://main/a\\b", "backslash")]
    [InlineData("store://main/.store/a", "reserved")]
    public void Path_OutsideTheStores_IsRefused(string path, string expected) =>
        Assert.Contains(expected, Assert.Throws<StoreException>(() => Configure(Bucket).Resolve(path)).Message);

    [Fact]
    public async Task Store_ThatIsReadOnly_RefusesWrites() => Assert.Contains(
        "read-only",
        (await Assert.ThrowsAsync<StoreException>(() => Configure($"{Bucket} ReadOnly=true").All[0].DeleteAsync("a", Ended))).Message);

    [LongFact]
    public async Task Folder_ThatTheSilosDoNotShare_IsRefused()
    {
        using var folder = new TemporaryFolder();
        var builder = new InProcessTestClusterBuilder(2);
        builder.ConfigureSilo((own, silo) => silo.WithSmallCaches().AddClusterFiles()
            .AddClusterStore("apart", store => store.Url = folder.File(own.SiloName))
            .AddClusterStore("shared", store => store.Url = folder.File("shared")));
        await using var cluster = builder.Build();
        await cluster.DeployAsync();
        var services = cluster.Silos[0].ServiceProvider;
        var calls = services.GetRequiredService<SiloCalls<ISharedFolderCheck>>();
        await Eventually.TrueAsync(() => calls.Active.Count == 2, "the silos know each other");
        var stores = services.GetRequiredService<FileStores>().All;

        Assert.Contains("does not share", (await Assert.ThrowsAsync<StoreException>(() => stores[0].ListAsync("", Ended))).Message);
        Assert.Empty(await stores[1].ListAsync("", Ended));
    }

    private static FileStores Configure(string settings)
    {
        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddCommandLine([.. settings.Split(' ').Select(setting => $"Cluster:Stores:main:{setting}")]);
        builder.UseOrleans(silo => silo.AddClusterFiles().AddS3Stores());
        using var services = builder.Services.BuildServiceProvider();
        return services.GetRequiredService<FileStores>();
    }
}
