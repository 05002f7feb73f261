using System.Net.Http.Headers;

namespace Cluster.Browser;

/// <summary>A standalone dashboard that requires a token. It has no local engine and no cluster.</summary>
public sealed class LoneDashboard : IAsyncLifetime
{
    /// <summary>The dashboard's access token.</summary>
    public const string Token = "a-token-of-some-length";

    /// <summary>The token of the viewer vera.</summary>
    public const string ViewersToken = "the-token-of-a-viewer";

    /// <summary>The sign-in link of Aspire's dashboard. No test follows it.</summary>
    public const string Aspire = "http://127.0.0.1:18888/login?t=secret";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("cluster-dashboard-");
    private ProgramRun? _dashboard;

    /// <summary>An HTTP client that sends no token.</summary>
    public HttpClient Http { get; } = new() { BaseAddress = new Uri($"http://127.0.0.1:{FreePorts.Take(1)[0]}") };

    /// <summary>Additional environment variables for the next start.</summary>
    public Dictionary<string, string> Variables { get; } = [];

    public string Url => Http.BaseAddress!.ToString().TrimEnd('/');

    public string Log => _dashboard!.Output;

    public ValueTask InitializeAsync() => StartAsync(Token);

    /// <summary>Starts or restarts the dashboard, keeping its address and cookie keys. Pass null to configure no tokens.</summary>
    public async ValueTask StartAsync(string? token)
    {
        await StopAsync();
        var variables = new Dictionary<string, string>(Variables)
        {
            ["ASPNETCORE_URLS"] = Url,
            ["ASPNETCORE_ENVIRONMENT"] = "Anything",
            ["CLUSTER_DATA"] = _folder.FullName,
            ["CLUSTER_CONTROL_URL"] = "",
            ["Orleans__ClusterId"] = "lone",
            ["Orleans__ServiceId"] = "lone",
            ["Orleans__Clustering__ServiceKey"] = "members",
            ["CLUSTER_ASPIRE_DASHBOARD"] = Aspire,
        };
        variables.TryAdd("Cluster__Secret", "Off");
        variables.TryAdd("Orleans__Clustering__ProviderType", "Sqlite");
        variables.TryAdd("ConnectionStrings__members", $"Data Source={Path.Combine(_folder.FullName, "members.db")}");
        if (token is not null)
        {
            variables["Cluster__Dashboard__Token"] = token;
            variables["Cluster__Dashboard__Users__vera__Token"] = ViewersToken;
        }

        Chromium.SignsInAsOwner[Url] = false;
        _dashboard = ProgramRun.Start(Repository.Dashboard, _folder.FullName, [], variables);
        await Polling.UntilAsync(
            () =>
            {
                _dashboard.ThrowIfEnded();
                return Http.GetAsync("/alive");
            },
            alive => alive.IsSuccessStatusCode,
            "the dashboard to listen");
    }

    public async ValueTask StopAsync()
    {
        if (_dashboard is not null)
            await _dashboard.DisposeAsync();

        _dashboard = null;
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        Http.Dispose();
        _folder.Delete(recursive: true);
    }

    public async Task<HttpResponseMessage> GetAsync(string path, string token)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, path);
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", token);
        return await Http.SendAsync(request, TestContext.Current.CancellationToken);
    }
}
