using System.Net.Http.Headers;

namespace Cluster.Browser;

/// <summary>An additional dashboard process, started by a test.</summary>
internal sealed class AnotherDashboard : IAsyncDisposable
{
    private readonly ProgramRun _program;

    private AnotherDashboard(ProgramRun program, string url) => (_program, Url) = (program, url);

    public string Url { get; }

    /// <summary>Starts a dashboard and waits until it has reached a silo.</summary>
    /// <param name="folder">The working directory.</param>
    /// <param name="variables">The environment variables.</param>
    /// <param name="token">The token that the dashboard requires, or null for the secret of the tests' cluster.</param>
    public static async Task<AnotherDashboard> StartAsync(string folder, Dictionary<string, string> variables, string? token = null)
    {
        var url = $"http://127.0.0.1:{FreePorts.Take(1)[0]}";
        variables["ASPNETCORE_URLS"] = url;
        var dashboard = new AnotherDashboard(ProgramRun.Start(Repository.Dashboard, folder, [], variables), url);
        Chromium.SignsInAsOwner[url] = token is null;
        using var http = dashboard.Client(token ?? RunningCluster.Secret);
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

    /// <summary>Creates an HTTP client that sends the token.</summary>
    public HttpClient Client(string? token)
    {
        var http = new HttpClient { BaseAddress = new Uri(Url) };
        http.DefaultRequestHeaders.Authorization = token is null ? null : new AuthenticationHeaderValue("Bearer", token);
        return http;
    }

    public ValueTask DisposeAsync() => _program.DisposeAsync();
}
