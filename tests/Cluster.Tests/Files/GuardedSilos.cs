using Cluster.Tests.Sql;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Cluster.Tests.Files;

/// <summary>
/// Two clusters of one silo, each with its data below the folder that users read. <see cref="Limited"/> has folders set,
/// and <see cref="Unlimited"/> has none.
/// </summary>
public sealed class GuardedSilos : IAsyncLifetime
{
    /// <summary>The content of every file that must not be read.</summary>
    public const string Secret = "hunter2";

    private readonly TemporaryFolder _folder = new();
    private readonly List<IHost> _hosts = [];

    public ClusterClient Limited => _hosts[0].Services.GetRequiredService<ClusterClient>();

    public ClusterClient Unlimited => _hosts[1].Services.GetRequiredService<ClusterClient>();

    public string In(string name) => _folder.File(name);

    public async ValueTask InitializeAsync()
    {
        string[] open = ["open/a.csv", "open/b.csv", "open/sub/c.csv", "open/data/own.csv", "free/a.csv", "free/b.csv", "free/tls/own.csv"];
        string[] closed =
        [
            "outside/x.csv", "opener/x.csv", "open/data/registers/x.csv", "free/.cluster/x.csv", "free/.cluster/stores.json",
            "free/.cluster/x.xlsx", "free/spill/x.csv", "free/tls/silo.pem", "free/tls/issuer.key", "open/data/files/x.csv",
        ];
        Array.ForEach(open, name => Write(name, "n\n1\n"));

        // German spreadsheet format, which the query worker would read itself, bypassing DuckDB.
        Array.ForEach(closed, name => Write(name, $"{Secret};b\n1,5;2,5\n"));
        Write("free/appsettings.json", $$"""{ "Password": "{{Secret}}" }""");
        Directory.CreateDirectory(In("open/out"));
        Directory.CreateDirectory(In("open/links"));
        File.CreateSymbolicLink(In("open/links/file.csv"), In("outside/x.csv"));
        File.CreateSymbolicLink(In("open/out/link.txt"), In("outside/x.csv"));
        Directory.CreateSymbolicLink(In("open/out/away"), In("outside"));
        Directory.CreateSymbolicLink(In("open/away"), "../outside");
        File.CreateSymbolicLink(In("open/twice.txt"), "away/x.csv");
        File.CreateSymbolicLink(In("outside/in.csv"), In("open/a.csv"));
        Directory.CreateSymbolicLink(In("free/own"), ".cluster");

        _hosts.Add(Build("open/data", new()
        {
            ["Cluster:Files:Folders"] = In("open"),
            ["Cluster:Files:WritableFolders:0"] = In("open/out"),
        }, In("open/data")));
        _hosts.Add(Build("free/.cluster", new()
        {
            ["CLUSTER_DATA"] = In("free/.cluster"),
            ["Cluster:Data:WorkFolder"] = In("free/spill"),
            ["Cluster:Tls:Mode"] = "Off",
            ["Cluster:Tls:CertificateFile"] = In("free/tls/silo.pem"),
        }));
        await Task.WhenAll(_hosts.Select(host => host.StartAsync()));
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_hosts.Select(host => host.StopAsync()));
        _hosts.ForEach(host => host.Dispose());
        _folder.Dispose();
    }

    private void Write(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(In(name))!);
        File.WriteAllText(In(name), text);
    }

    private IHost Build(string data, Dictionary<string, string?> settings, string? writable = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings { ApplicationName = "Shop" });
        builder.Configuration.AddJsonFile(In("free/appsettings.json")).AddInMemoryCollection(settings);
        builder.UseOrleans(silo =>
        {
            silo.AddCluster().UseSqlite(In(data)).AddClusterSql(sql => sql.Worker = QueryFiles.Worker);
            silo.AddClusterFiles(writable is null ? null : files => files.WritableFolders.Add(writable));
        });
        return builder.Build();
    }
}
