using System.Text.Json;
using Cluster.Cli.Connection;
using Cluster.LocalHosting.Control;
using Cluster.Registers;

namespace Cluster.Cli.Registers;

/// <summary>
/// A strong read through the dashboard of a local cluster, which has an Orleans client already. Starting one takes most of a second.
/// </summary>
internal static class DashboardRead
{
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Returns null unless the dashboard gives the whole answer. The caller then asks the silos.</summary>
    public static async Task<RegisterValue<AnyValue>?> TryAsync(ClusterLocation location, string name, CancellationToken cancellationToken)
    {
        // Without the AppHost's file, the environment names the cluster, and it may be another one.
        if (location is not { AppHost: { } appHost, ClientFilePath: not null })
            return null;

        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(ReadTimeout);
        try
        {
            using var control = new ControlClient(appHost);
            var dashboard = (await control.GetResourcesAsync(deadline.Token)).FirstOrDefault(resource => resource.Name == "dashboard");
            return dashboard is { State: ResourceState.Running, Endpoints: [var address, ..] }
                ? await AskAsync(address, appHost.Secret, name, deadline.Token)
                : null;
        }
        catch (Exception e) when (e is ControlException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }

    private static async Task<RegisterValue<AnyValue>?> AskAsync(
        string address, string? secret, string name, CancellationToken cancellationToken)
    {
        try
        {
            using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false, UseCookies = false, AllowAutoRedirect = false });
            http.DefaultRequestHeaders.Authorization = secret is null ? null : new("Bearer", secret);
            using var answer = await http.GetAsync($"{address.TrimEnd('/')}/api/registers/{Uri.EscapeDataString(name)}", cancellationToken);
            using var json = JsonDocument.Parse(await answer.Content.ReadAsByteArrayAsync(cancellationToken));
            var read = json.RootElement;
            return read.ValueKind == JsonValueKind.Object && (answer.IsSuccessStatusCode || read.TryGetProperty("register", out read))
                ? Parse(read, name)
                : null;
        }
        catch (Exception e) when (e is HttpRequestException or JsonException)
        {
            return null;
        }
    }

    private static RegisterValue<AnyValue>? Parse(JsonElement read, string name)
    {
        // A URL cannot carry every name.
        if (Text("name") != name)
            return null;

        // The API does not distinguish null from a value without a text form.
        var exists = read.GetProperty("exists").GetBoolean();
        if (exists && Text("value") is null)
            return null;

        var (stale, behind) = (read.GetProperty("staleSeconds"), read.GetProperty("versionsBehind"));
        return new RegisterValue<AnyValue>
        {
            Exists = exists,
            Value = exists ? new AnyValue(Text("type") ?? "", Text("value"), IsNull: false, read.GetProperty("bytes").GetInt32()) : null,
            Version = RegisterVersion.Parse(Text("version")!),
            Replica = Text("replica")!,
            Level = ConsistencyKind.Strong,
            Staleness = stale.ValueKind == JsonValueKind.Null ? null : TimeSpan.FromSeconds(stale.GetDouble()),
            VersionsBehind = behind.ValueKind == JsonValueKind.Null ? null : behind.GetInt64(),
            Lease = Text("lease"),
            ExpiresAt = read.TryGetProperty("remainingSeconds", out var left) && left.ValueKind == JsonValueKind.Number
                ? TimeProvider.System.GetUtcNow().AddSeconds(left.GetDouble())
                : null,
        };

        string? Text(string field) => read.GetProperty(field).GetString();
    }
}
