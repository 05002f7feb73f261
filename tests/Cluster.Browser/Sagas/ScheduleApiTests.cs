using System.Net;
using System.Net.Http.Json;
using System.Text.Json;

namespace Cluster.Browser;

[Collection(ClusterCollection.Name)]
public sealed class ScheduleApiTests(RunningCluster cluster)
{
    private const string Url = "api/schedules/by-http";
    private const string Leap = "0 0 29 2 *";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Schedule_IsSetTriggeredAndDeleted_OnlyInTheStateThatWasSeen()
    {
        await cluster.HealthyAsync();
        var job = new { cron = Leap, sql = "CREATE TABLE by_http AS SELECT $tick AS day; DROP TABLE by_http", missed = "Skip" };
        foreach (var (wrong, reason) in new (object, string)[]
        {
            (job with { sql = "SELECT 1" }, "a statement that writes"),
            (job with { sql = null! }, "a statement that writes"),
            (job with { cron = "nightly" }, "not a cron expression"),
            (job with { missed = "Never" }, "RunLast, Skip, RunAll"),
            (new { job.cron, job.sql, timeZone = "Mars/Olympus" }, "is unknown"),
        })
        {
            Assert.Contains(reason, $"{await SendAsync(HttpMethod.Put, Url, HttpStatusCode.BadRequest, wrong)}", StringComparison.Ordinal);
        }

        await SendAsync(HttpMethod.Get, Url, HttpStatusCode.NotFound);
        var seen = (await SendAsync(HttpMethod.Put, Url, HttpStatusCode.OK, job, "none")).GetProperty("eTag").GetString();
        await SendAsync(HttpMethod.Put, Url, HttpStatusCode.OK, job, "none");
        await SendAsync(HttpMethod.Put, Url, HttpStatusCode.PreconditionFailed, job with { cron = "@daily" }, "none");
        await SendAsync(HttpMethod.Post, $"{Url}/trigger?tick=2024-02-28", HttpStatusCode.BadRequest);
        var run = await SendAsync(HttpMethod.Post, $"{Url}/trigger?tick=2024-02-29", HttpStatusCode.OK, eTag: seen);
        Assert.Equal("2024-02-29T00:00:00+00:00", run.GetProperty("dueAt").GetString());
        await SendAsync(HttpMethod.Post, $"{Url}/trigger", HttpStatusCode.PreconditionFailed, eTag: seen);
        await SendAsync(HttpMethod.Delete, Url, HttpStatusCode.PreconditionFailed, eTag: seen);

        var ended = await Polling.UntilAsync(
            () => SendAsync(HttpMethod.Get, Url, HttpStatusCode.OK),
            status => status.GetProperty("runs")[0].GetProperty("isFinal").GetBoolean(),
            "the run to end");
        Assert.Equal("Ran 2 statements.", ended.GetProperty("runs")[0].GetProperty("message").GetString());
        await SendAsync(HttpMethod.Delete, Url, HttpStatusCode.NoContent, eTag: ended.GetProperty("eTag").GetString());
        await SendAsync(HttpMethod.Post, $"{Url}/trigger", HttpStatusCode.NotFound);
    }

    [LongFact]
    public async Task Routes_AdmitOnlyTheRolesThatTheSilosAdmit()
    {
        const string Viewers = "the-token-of-the-viewer", Operators = "the-token-of-the-operator";
        await using var dashboard = await cluster.AnotherDashboardAsync(
            new()
            {
                ["Cluster__Dashboard__Users__vera__Token"] = Viewers,
                ["Cluster__Dashboard__Users__otto__Token"] = Operators,
                ["Cluster__Dashboard__Users__otto__Roles"] = "operator",
            },
            Viewers);
        using var viewer = dashboard.Client(Viewers);
        using var @operator = dashboard.Client(Operators);
        foreach (var (method, url, ofOperator) in new[]
        {
            (HttpMethod.Get, "api/schedules", HttpStatusCode.OK),
            (HttpMethod.Get, Url, HttpStatusCode.NotFound),
            (HttpMethod.Put, Url, HttpStatusCode.Forbidden),
            (HttpMethod.Post, $"{Url}/trigger", HttpStatusCode.NotFound),
            (HttpMethod.Delete, Url, HttpStatusCode.NotFound),
        })
        {
            var body = method == HttpMethod.Put ? new { cron = Leap, sql = "VACUUM sales" } : null;
            await SendAsync(method, url, HttpStatusCode.Forbidden, body, http: viewer);
            await SendAsync(method, url, ofOperator, body, http: @operator);
        }
    }

    private async Task<JsonElement> SendAsync(
        HttpMethod method, string url, HttpStatusCode expected, object? body = null, string? eTag = null, HttpClient? http = null)
    {
        using var request = new HttpRequestMessage(method, url) { Content = body is null ? null : JsonContent.Create(body) };
        if (eTag is not null)
            request.Headers.IfMatch.ParseAdd($"\"{eTag}\"");

        using var answer = await (http ?? cluster.Http).SendAsync(request, Cancel);
        var text = await answer.Content.ReadAsStringAsync(Cancel);
        Assert.True(answer.StatusCode == expected, $"{method} {url} gave {answer.StatusCode}: {text}");
        return text.Length == 0 ? default : JsonElement.Parse(text);
    }
}
