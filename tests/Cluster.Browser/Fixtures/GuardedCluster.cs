using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Cluster.Browser;

/// <summary>
/// One silo with TLS and access rules, and a dashboard with a viewer. The program ada is a developer, batch has the rules jobs and streams,
/// and guest has no rule. For the longest tests, the tour runs and fails, because its book is outside the allowed folder.
/// </summary>
public sealed class GuardedCluster : IAsyncLifetime
{
    private readonly List<IHost> _programs = [];

    public RunningCluster Running { get; } =
        new() { Arguments = LongestFactAttribute.WhySkipped is null ? ["--silos", "1"] : ["--silos", "1", "--no-tour"], Silos = 1 };

    public HttpClient Viewer { get; } = new();

    public async ValueTask InitializeAsync()
    {
        if (LongFactAttribute.WhySkipped is not null)
            return;

        await using var cli = Running.Run("certificates", "tls", "--name", "silo", "--name", "ada", "--name", "batch", "--name", "guest");
        Assert.True(await cli.HasEndedAsync() && File.Exists(Pem("guest")), cli.Output);
        var variables = Running.Variables;
        variables["Cluster__Tls__CertificateFile"] = Pem("silo");
        variables["Cluster__Tls__TrustedIssuers"] = Pem("issuer");
        variables["Cluster__Access__ada"] = "developer";
        variables["Cluster__Access__batch"] = "jobs, streams, registers:batch/*";
        variables["Cluster__Files__Folders__0"] = Running.Folder;
        variables["Cluster__Dashboard__Token"] = LoneDashboard.Token;
        variables["Cluster__Dashboard__Users__vera__Token"] = LoneDashboard.ViewersToken;
        await Running.InitializeAsync();
        Viewer.BaseAddress = Running.Http.BaseAddress;
        Viewer.DefaultRequestHeaders.Authorization = new("Bearer", LoneDashboard.ViewersToken);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var program in _programs)
        {
            await program.StopAsync();
            program.Dispose();
        }

        Viewer.Dispose();
        await Running.DisposeAsync();
    }

    public async Task<ClusterClient> ConnectAsync(string program, Action<IServiceCollection>? change = null)
    {
        _programs.Add(await Running.ConnectAsync(
            new() { ["Cluster:Tls:CertificateFile"] = Pem(program), ["Cluster:Tls:TrustedIssuers"] = Pem("issuer") }, change));
        return _programs[^1].Services.GetRequiredService<ClusterClient>();
    }

    /// <summary>Writes a file that the silo may read, and returns its path.</summary>
    public string Write(string name, string content)
    {
        var path = Path.Combine(Running.Folder, name);
        File.WriteAllText(path, content);
        return path;
    }

    /// <summary>Runs the CLI with a program's certificate.</summary>
    internal ProgramRun Run(string program, params string[] arguments) => ProgramRun.Start(
        Repository.Cli,
        Running.Folder,
        ["--data", Path.Combine(Running.Folder, "data"), .. arguments],
        new Dictionary<string, string>(Running.Variables) { ["Cluster__Tls__CertificateFile"] = Pem(program) });

    private string Pem(string name) => Path.Combine(Running.Folder, "tls", $"{name}.pem");
}
