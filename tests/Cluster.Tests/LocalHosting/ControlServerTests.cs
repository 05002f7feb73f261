using System.Net;
using System.Net.Http.Headers;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using Cluster.LocalHosting.Control;

namespace Cluster.Tests.LocalHosting;

public sealed class ControlServerTests
{
    private const string HasChanged = " has changed since you saw it, so nothing was done. Check its present state, and decide again.";

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [LongTheory]
    [InlineData(null)]
    [InlineData("Bearer wrong")]
    public async Task Request_WithoutTheToken_IsRefused(string? authorization)
    {
        await using var running = await RunningEngine.PrepareAsync();
        using var http = new HttpClient();
        if (authorization is not null)
            http.DefaultRequestHeaders.Authorization = AuthenticationHeaderValue.Parse(authorization);

        using var answer = await http.GetAsync(new Uri(running.Engine.Control!.Url + "/api/resources"), Cancelled);

        Assert.Equal(HttpStatusCode.Unauthorized, answer.StatusCode);
        Assert.Contains("apphost.json", await DetailOfAsync(answer), StringComparison.Ordinal);
    }

    [LongestTheory]
    [InlineData("POST", "silo-9/restart", null, 404, "There is no resource 'silo-9'. There are: redis, pg, grains, silo-1, dashboard.")]
    [InlineData("GET", "silo-9/logs", null, 404, "There is no resource 'silo-9'. There are: redis, pg, grains, silo-1, dashboard.")]
    [InlineData("GET", "silo/logs?tail=-1", null, 400, "tail cannot be -1. Use 0 to 2000; the log file has all lines.")]
    [InlineData("PUT", "silo/replicas", "{\"count\": 0}", 400, "'silo' cannot have 0 replicas. Use 1 to 32.")]
    [InlineData("PUT", "silo/replicas", "{\"count\": 33}", 400, "'silo' cannot have 33 replicas. Use 1 to 32.")]
    [InlineData("PUT", "silo/replicas", "{}", 400, "The body has no count. Send {\"count\": 5}.")]
    [InlineData("PUT", "dashboard/replicas", "{\"count\": 2}", 400, "'dashboard' has no replicas. These groups have: silo.")]
    [InlineData(
        "PUT", "other/replicas", "{\"count\": 2}", 404, "There is no resource 'other'. There are: redis, pg, grains, silo-1, dashboard.")]
    [InlineData("POST", "silo-1/stop?ifMatch=1", null, 412, "The resource silo-1" + HasChanged)]
    [InlineData("PUT", "silo/replicas?ifMatch=none,none", "{\"count\": 2}", 412, "The resource silo" + HasChanged)]
    [InlineData("PUT", "silo/replicas?ifMatch=none", "{\"count\": 0}", 400, "'silo' cannot have 0 replicas. Use 1 to 32.")]
    [InlineData("DELETE", "silo", null, 404, "The control API has no DELETE /api/resources/silo.")]
    public async Task Request_ThatIsWrong_GetsAProblemThatSaysWhatIsRight(
        string method, string path, string? body, int status, string detail)
    {
        await using var running = await RunningEngine.PrepareAsync();
        using var http = Authorized(running);
        using var request = new HttpRequestMessage(new HttpMethod(method), $"{running.Engine.Control!.Url}/api/resources/{path}")
        {
            Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json"),
        };

        using var answer = await http.SendAsync(request, Cancelled);

        Assert.Equal(status, (int)answer.StatusCode);
        Assert.Equal("application/problem+json", answer.Content.Headers.ContentType?.MediaType);
        Assert.Equal(detail, await DetailOfAsync(answer));
    }

    [LongFact]
    public async Task Replicas_WithABodyThatIsNoJson_GetAProblem()
    {
        await using var running = await RunningEngine.PrepareAsync();
        using var http = Authorized(running);

        using var answer = await http.PutAsync(
            new Uri(running.Engine.Control!.Url + "/api/resources/silo/replicas"),
            new StringContent("five", Encoding.UTF8, "application/json"),
            Cancelled);

        Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
        Assert.Contains("Send {\"count\": 5}.", await DetailOfAsync(answer), StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Watch_WhileAResourceChanges_ReportsEachState()
    {
        await using var running = await RunningEngine.PrepareAsync();
        await using var watch = running.Client.WatchAsync(Cancelled).GetAsyncEnumerator(Cancelled);

        // A watch may skip transient states. Each of these states lasts until the test changes it.
        await ExpectStateAsync(running.Status("silo-1").State);
        await running.Engine.StartAsync();
        await ExpectStateAsync(ResourceState.Running);
        await running.Client.StopAsync("silo-1", Cancelled);
        await ExpectStateAsync(ResourceState.Exited);

        async Task ExpectStateAsync(ResourceState state)
        {
            do
                Assert.True(await watch.MoveNextAsync(), $"The watch ended before silo-1 was {state}.");
            while (watch.Current.Single(status => status.Name == "silo-1").State != state);
        }
    }

    [LongestFact]
    public async Task Logs_OfAGroup_AreFollowedAcrossReplicas()
    {
        await using var running = await RunningEngine.StartAsync("--silos", "2");
        await running.StateAsync("silo-2", ResourceState.Running);
        await running.StateAsync("silo-1", ResourceState.Running);
        var stopping = running.Client.StopAsync("silo", Cancelled);
        var ended = new List<string>();

        await foreach (var line in running.Client.GetLogsAsync("silo", tail: 100, follow: true, Cancelled))
        {
            if (line.Text == "ended in order")
                ended.Add(line.Resource);

            if (ended.Count == 2)
                break;
        }

        await stopping;
        Assert.Equal(["silo-1", "silo-2"], ended.Order());
    }

    [LongFact]
    public async Task Shutdown_OverTheApi_IsAskedOfTheAppHost()
    {
        await using var running = await RunningEngine.StartAsync();

        await running.Client.ShutdownAsync(Cancelled);

        await running.Engine.ShutdownRequested.WaitAsync(Cancelled);
        var thrown = await Assert.ThrowsAsync<ControlException>(() => running.Client.StartAsync("silo", Cancelled));
        Assert.Equal("The AppHost is stopping. Start it again first.", thrown.Message);
    }

    private static HttpClient Authorized(RunningEngine running)
    {
        var http = new HttpClient();
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", running.Engine.Control!.Token);
        return http;
    }

    private static async Task<string> DetailOfAsync(HttpResponseMessage answer) =>
        (await answer.Content.ReadFromJsonAsync<JsonElement>(Cancelled)).GetProperty("detail").GetString()!;
}
