using Cluster.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Cluster.Tests.Client;

public sealed class ClusterConfigurationTests : IDisposable
{
    private const string ClientJson = """
        { "Orleans": { "ClusterId": "from-file", "ServiceId": "service", "Clustering": { "ProviderType": "Redis", "ServiceKey": "redis" } },
          "ConnectionStrings": { "redis": "127.0.0.1:1234" } }
        """;

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Find_WithNeitherKeysNorFile_SaysWhatWouldDo()
    {
        var failure = Assert.Throws<ClusterException>(
            new ClientClustering(new ServiceCollection(), Settings([]), _folder.Path).ValidateConfiguration);

        Assert.Contains("Orleans:Clustering:ProviderType", failure.Message, StringComparison.Ordinal);
        Assert.Contains(_folder.Path, failure.Message, StringComparison.Ordinal);
        Assert.Contains("dotnet run --project AppHost", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Find_WithAFileAboveTheWorkingDirectory_ReadsTheNearest()
    {
        Write("", ClientJson.Replace("from-file", "farther", StringComparison.Ordinal));
        Write("a", ClientJson);
        var deep = Directory.CreateDirectory(Path.Combine(_folder.Path, "a", "b", "c")).FullName;

        var found = ClusterConfiguration.Find(Settings([]), deep);

        Assert.Equal("from-file", found!.Settings["Orleans:ClusterId"]);
        Assert.Equal(Path.Combine(_folder.Path, "a", ".cluster", "client.json"), found.Source);
        Assert.Equal("127.0.0.1:1234", found.Settings.GetConnectionString("redis"));
    }

    [Fact]
    public void Find_WithKeysAndAFile_TakesTheKeys()
    {
        Write("", ClientJson);

        var found = ClusterConfiguration.Find(
            Settings(new()
            {
                ["Orleans:ClusterId"] = "from-keys",
                ["Orleans:Clustering:ProviderType"] = "Sqlite",
                ["Orleans:Clustering:ServiceKey"] = "db",
                ["ConnectionStrings:db"] = "Data Source=x.db",
            }),
            _folder.Path);

        Assert.Equal("from-keys", found!.Settings["Orleans:ClusterId"]);
    }

    [Theory]
    [InlineData("Orleans:ClusterId", "Orleans:ClusterId")]
    [InlineData("ConnectionStrings:db", "ConnectionStrings:db")]
    public void Find_WithAKeyMissing_NamesIt(string missing, string named)
    {
        var settings = new Dictionary<string, string?>
        {
            ["Orleans:ClusterId"] = "one",
            ["Orleans:Clustering:ProviderType"] = "Sqlite",
            ["Orleans:Clustering:ServiceKey"] = "db",
            ["ConnectionStrings:db"] = "Data Source=x.db",
        };
        settings.Remove(missing);

        var failure = Assert.Throws<ClusterException>(() => ClusterConfiguration.Find(Settings(settings), _folder.Path));

        Assert.Contains(named, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Find_WithASilosSettings_LeavesOutWhatIsForSilosAlone()
    {
        var found = ClusterConfiguration.Find(
            Settings(new()
            {
                ["Orleans:ClusterId"] = "one",
                ["Orleans:Clustering:ProviderType"] = "Sqlite",
                ["Orleans:Clustering:ServiceKey"] = "db",
                ["Orleans:Reminders:ProviderType"] = "Sqlite",
                ["Orleans:GrainStorage:Default:ProviderType"] = "Sqlite",
                ["ConnectionStrings:db"] = "Data Source=x.db",
            }),
            _folder.Path);

        Assert.False(found!.Settings.GetSection("Orleans:Reminders").Exists());
        Assert.False(found.Settings.GetSection("Orleans:GrainStorage").Exists());
        Assert.Equal("Sqlite", found.Settings["Orleans:Clustering:ProviderType"]);
    }

    [Fact]
    public void Find_WithADamagedFile_SaysWhich()
    {
        Write("", "{ \"Orleans\": ");

        var failure = Assert.Throws<ClusterException>(() => ClusterConfiguration.Find(Settings([]), _folder.Path));

        Assert.Contains(Path.Combine(_folder.Path, ".cluster", "client.json"), failure.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, "local")]
    [InlineData(true, "default")]
    public void LocalClustersIdentity_IsTaken_UnlessTheProgramSetsClusteringLater(bool setsClustering, string expected)
    {
        var (services, clustering) = AddClientOfLocalCluster("Sqlite");
        if (setsClustering)
            services.AddOrleansClient(client => client.UseStaticClustering(new System.Net.IPEndPoint(System.Net.IPAddress.Loopback, 1)));

        clustering.ValidateConfiguration();
        using var provider = services.BuildServiceProvider();
        var cluster = provider.GetRequiredService<IOptions<ClusterOptions>>().Value;
        Assert.Equal((expected, expected), (cluster.ClusterId, cluster.ServiceId));
    }

    [Fact]
    public void LocalClustersRedis_BeforeTheProgramsOwn_IsRefused()
    {
        var (services, clustering) = AddClientOfLocalCluster("Redis");
        services.AddOrleansClient(client => client.UseRedisClustering("127.0.0.1:1"));

        var failure = Assert.Throws<ClusterException>(clustering.ValidateConfiguration);

        Assert.Contains("before AddCluster", failure.Message, StringComparison.Ordinal);
    }

    private (ServiceCollection Services, ClientClustering Clustering) AddClientOfLocalCluster(string provider)
    {
        Write("", $$"""
            {
              "Orleans": {
                "ClusterId": "local", "ServiceId": "local", "Clustering": { "ProviderType": "{{provider}}", "ServiceKey": "db" }
              },
              "ConnectionStrings": { "db": "Data Source=unused.db" }
            }
            """);
        var services = new ServiceCollection();
        var clustering = new ClientClustering(services, Settings([]), _folder.Path);
        clustering.AddClient(_ => { });
        return (services, clustering);
    }

    private static IConfiguration Settings(Dictionary<string, string?> values) =>
        new ConfigurationBuilder().AddInMemoryCollection(values).Build();

    private void Write(string folder, string json)
    {
        var target = Directory.CreateDirectory(Path.Combine(_folder.Path, folder, ".cluster"));
        File.WriteAllText(Path.Combine(target.FullName, "client.json"), json);
    }
}
