using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;

namespace Cluster.Browser;

/// <summary>A dashboard that a test started by itself.</summary>
internal sealed class AnotherDashboard : IAsyncDisposable
{
    private readonly ProgramRun _program;

    private AnotherDashboard(ProgramRun program, string url) => (_program, Url) = (program, url);

    public string Url { get; }

    /// <summary>Starts it and waits until it has met a silo.</summary>
    /// <param name="folder">Its working directory.</param>
    /// <param name="variables">Its environment.</param>
    /// <param name="token">What it asks for, if it does.</param>
    public static async Task<AnotherDashboard> StartAsync(string folder, Dictionary<string, string> variables, string? token = null)
    {
        var url = $"http://127.0.0.1:{FreePort()}";
        variables["ASPNETCORE_URLS"] = url;
        var dashboard = new AnotherDashboard(ProgramRun.Start(Repository.Dashboard, folder, [], variables), url);
        using var http = dashboard.Client(token);
        await Polling.UntilAsync(
            () =>
            {
                dashboard._program.ThrowIfEnded();
                return http.GetAsync($"{url}/api/silos");
            },
            silos => silos.IsSuccessStatusCode,
            "another dashboard to meet a silo");
        return dashboard;
    }

    /// <summary>Calls it with a token.</summary>
    public HttpClient Client(string? token)
    {
        var http = new HttpClient { BaseAddress = new Uri(Url) };
        http.DefaultRequestHeaders.Authorization = token is null ? null : new AuthenticationHeaderValue("Bearer", token);
        return http;
    }

    public ValueTask DisposeAsync() => _program.DisposeAsync();

    public static int FreePort()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }
}
