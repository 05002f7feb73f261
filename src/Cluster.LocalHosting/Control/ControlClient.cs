using System.Net;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Cluster.Shared;

namespace Cluster.LocalHosting.Control;

/// <summary>
/// Calls the control API of a running AppHost. The API uses JSON and a bearer token:
/// <code>
/// GET    /api/resources                              all resources
/// GET    /api/resources/watch                        the same at each change, one JSON array a line
/// GET    /api/resources/{name}/logs?tail=&amp;follow=    log lines, one JSON object a line; {name} may be a group
/// POST   /api/resources/{name}/start | stop | restart
/// PUT    /api/resources/{group}/replicas             {"count": 5}
/// POST   /api/shutdown
/// </code>
/// A change with <c>?ifMatch=</c> and an outdated <see cref="ResourceStatus.ETag"/> is refused with 412.
/// Errors are problem details (RFC 9457) whose <c>detail</c> names the problem and the remedy.
/// </summary>
public sealed class ControlClient : IDisposable
{
    /// <summary>The file in the data folder that contains the AppHost's address and token.</summary>
    public const string FileName = "apphost.json";

    private readonly HttpClient _http;

    /// <summary>Creates a client of the AppHost that <paramref name="info"/> names.</summary>
    public ControlClient(ControlInfo info)
    {
        Info = info;
        _http = new HttpClient(new SocketsHttpHandler { UseProxy = false, UseCookies = false })
        {
            BaseAddress = new Uri(info.Url),
            Timeout = Timeout.InfiniteTimeSpan,
        };
        _http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", info.Token);
    }

    /// <summary>The AppHost that is called.</summary>
    public ControlInfo Info { get; }

    /// <summary>
    /// Finds the AppHost that started this process, or else the one with the nearest <c>.cluster/apphost.json</c> at or above
    /// <paramref name="folder"/> (by default the working directory). Returns null if none is running.
    /// </summary>
    public static ControlInfo? Find(string? folder = null)
    {
        if (folder is null
            && Environment.GetEnvironmentVariable("CLUSTER_CONTROL_URL") is { Length: > 0 } url
            && Environment.GetEnvironmentVariable("CLUSTER_CONTROL_TOKEN") is { Length: > 0 } token)
        {
            return new ControlInfo(url, token, 0, Environment.GetEnvironmentVariable("CLUSTER_DATA") ?? "", default);
        }

        return DefaultFolder.Candidates(folder ?? Environment.CurrentDirectory).Select(FindIn).FirstOrDefault(info => info is not null);
    }

    /// <summary>Finds the running AppHost that uses <paramref name="dataFolder"/> (a <c>.cluster</c> folder), or returns null.</summary>
    /// <exception cref="ControlException">The control file exists but cannot be read.</exception>
    public static ControlInfo? FindIn(string dataFolder)
    {
        var file = Path.Combine(dataFolder, FileName);
        var info = File.Exists(file) ? Read(file) : null;
        return info is not null && info.IsRunning() ? info : null;
    }

    /// <summary>Lists all resources in the AppHost's order, with replicas sorted by number.</summary>
    public Task<IReadOnlyList<ResourceStatus>> GetResourcesAsync(CancellationToken cancellationToken = default) =>
        SendAsync<IReadOnlyList<ResourceStatus>>(HttpMethod.Get, "api/resources", null, cancellationToken);

    /// <summary>Streams all resources now and after each change, until the AppHost exits or the caller cancels.</summary>
    public IAsyncEnumerable<IReadOnlyList<ResourceStatus>> WatchAsync(CancellationToken cancellationToken = default) =>
        StreamAsync<IReadOnlyList<ResourceStatus>>("api/resources/watch", cancellationToken);

    /// <summary>Streams the last lines of a resource's or group's log, and then new lines if <paramref name="follow"/> is set.</summary>
    public IAsyncEnumerable<LogLine> GetLogsAsync(
        string name, int tail = 200, bool follow = false, CancellationToken cancellationToken = default) =>
            StreamAsync<LogLine>(
                $"api/resources/{Uri.EscapeDataString(name)}/logs?tail={tail}&follow={(follow ? "true" : "false")}", cancellationToken);

    /// <summary>Starts a stopped resource.</summary>
    public Task StartAsync(string name, CancellationToken cancellationToken = default) => ActAsync(name, "start", null, cancellationToken);

    /// <summary>Stops a resource and waits for it to exit. A silo drains first.</summary>
    public Task StopAsync(string name, CancellationToken cancellationToken = default) => ActAsync(name, "stop", null, cancellationToken);

    /// <summary>Stops a resource and starts it again.</summary>
    public Task RestartAsync(string name, CancellationToken cancellationToken = default) =>
        ActAsync(name, "restart", null, cancellationToken);

    /// <summary>Starts, stops or restarts a resource. With <paramref name="ifMatch"/>, only if it still has that tag.</summary>
    public Task ActAsync(string name, string action, string? ifMatch, CancellationToken cancellationToken) =>
        SendAsync<JsonElement>(HttpMethod.Post, PathOf(name, action, ifMatch), null, cancellationToken);

    /// <summary>
    /// Scales a group. Removed replicas drain first. Returns once the change is accepted; watch the resources to see it complete.
    /// </summary>
    public Task<IReadOnlyList<ResourceStatus>> ScaleAsync(string group, int count, CancellationToken cancellationToken = default) =>
        ScaleAsync(group, count, null, cancellationToken);

    /// <summary>Scales a group. With <paramref name="ifMatch"/>, only if the group still has that tag.</summary>
    public Task<IReadOnlyList<ResourceStatus>> ScaleAsync(string group, int count, string? ifMatch, CancellationToken cancellationToken) =>
        SendAsync<IReadOnlyList<ResourceStatus>>(HttpMethod.Put, PathOf(group, "replicas", ifMatch), new { count }, cancellationToken);

    /// <summary>Stops the whole application, in the reverse of its starting order. Returns when the AppHost has accepted it.</summary>
    public Task ShutdownAsync(CancellationToken cancellationToken = default) =>
        SendAsync<JsonElement>(HttpMethod.Post, "api/shutdown", null, cancellationToken);

    /// <inheritdoc />
    public void Dispose() => _http.Dispose();

    private static ControlInfo? Read(string file)
    {
        try
        {
            return JsonSerializer.Deserialize(Disk.ReadText(file), ControlJson.Default.ControlInfo);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            throw new ControlException($"{file} cannot be read: {e.Message}. Restart the AppHost to rewrite it.", e);
        }
    }

    private static string PathOf(string name, string action, string? ifMatch) =>
        $"api/resources/{Uri.EscapeDataString(name)}/{action}{(ifMatch is null ? "" : $"?ifMatch={Uri.EscapeDataString(ifMatch)}")}";

    private async Task<T> SendAsync<T>(HttpMethod method, string path, object? body, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(method, path) { Content = body is null ? null : JsonContent.Create(body) };
        try
        {
            using var response = await _http.SendAsync(request, cancellationToken);
            await ThrowUnlessSuccessAsync(response, cancellationToken);
            return JsonSerializer.Deserialize<T>(
                await response.Content.ReadAsByteArrayAsync(cancellationToken), ControlJson.Default.Options)!;
        }
        catch (HttpRequestException e) when (e.StatusCode is null)
        {
            throw Unreachable(e);
        }
    }

    private async IAsyncEnumerable<T> StreamAsync<T>(string path, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        HttpResponseMessage response;
        try
        {
            response = await _http.GetAsync(path, HttpCompletionOption.ResponseHeadersRead, cancellationToken);
        }
        catch (HttpRequestException e) when (e.StatusCode is null)
        {
            throw Unreachable(e);
        }

        using (response)
        {
            await ThrowUnlessSuccessAsync(response, cancellationToken);
            using var reader = new StreamReader(await response.Content.ReadAsStreamAsync(cancellationToken));
            while (await ReadLineAsync(reader, cancellationToken) is { } line)
                yield return JsonSerializer.Deserialize<T>(line, ControlJson.Default.Options)!;
        }
    }

    /// <summary>Treats a broken connection as the end of the stream, because the AppHost may exit during a watch.</summary>
    private static async Task<string?> ReadLineAsync(StreamReader reader, CancellationToken cancellationToken)
    {
        try
        {
            return await reader.ReadLineAsync(cancellationToken);
        }
        catch (Exception e) when (e is IOException or HttpRequestException)
        {
            return null;
        }
    }

    private static async Task ThrowUnlessSuccessAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        if (response.IsSuccessStatusCode)
            return;

        var detail = response.Content.Headers.ContentType?.MediaType == "application/problem+json"
            ? (await response.Content.ReadFromJsonAsync<Problem>(cancellationToken))!.Detail
            : $"The AppHost answered {(int)response.StatusCode}.";
        throw new ControlException(detail, status: response.StatusCode);
    }

    private ControlException Unreachable(Exception e) =>
        new($"The AppHost at {Info.Url} cannot be reached ({e.Message}). Start it with `cluster up` or `dotnet run --project AppHost`.", e);

    private sealed record Problem(string Detail);
}

/// <summary>Thrown when the AppHost rejects a request or is unreachable. The message names the problem and the remedy.</summary>
public sealed class ControlException(string message, Exception? innerException = null, HttpStatusCode? status = null)
    : Exception(message, innerException)
{
    /// <summary>The response's status code, or null if the AppHost was unreachable.</summary>
    public HttpStatusCode? Status { get; } = status;
}
