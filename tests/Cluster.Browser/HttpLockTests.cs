using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using Cluster.LocalHosting.Control;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Browser;

[Collection(ClusterCollection.Name)]
public sealed class HttpLockTests(RunningCluster cluster)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("http/orders/42")]
    [InlineData("http%2F ?#&+\\ 订单/../release")]
    public async Task Lock_ExcludesOthers_AndEveryCallCanBeRepeated(string name)
    {
        var request = new { requestId = Guid.NewGuid(), waitSeconds = 60, owner = "report" };
        var held = await HoldAsync(cluster.Http, name, request);
        var again = await HoldAsync(cluster.Http, name, request);
        var shown = await cluster.Http.GetFromJsonAsync<JsonElement>($"api/locks/{Uri.EscapeDataString(name)}", Cancel);

        Assert.Equal((name, held.FencingToken, held.Lease), (again.Name, again.FencingToken, again.Lease));
        Assert.Equal(held.FencingToken, shown.GetProperty("holders")[0].GetProperty("fencingToken").GetString());
        Assert.Equal("report", shown.GetProperty("holders")[0].GetProperty("owner").GetString());
        Assert.Equal(HttpStatusCode.Conflict, (await PostAsync(cluster.Http, name, "acquire", null)).StatusCode);
        Assert.Equal(HttpStatusCode.Conflict, (await PostAsync(cluster.Http, name, "acquire", new { waitSeconds = 0.2 })).StatusCode);
        Assert.True(await ReleaseAsync(cluster.Http, held));

        // Late calls for the first grant do not affect the second, even with the same request ID.
        var next = await HoldAsync(cluster.Http, name, request);
        Assert.True(next.Token > held.Token);
        Assert.False(await ReleaseAsync(cluster.Http, held));
        Assert.Equal(HttpStatusCode.Conflict, await RenewAsync(cluster.Http, held));
        Assert.Equal(HttpStatusCode.OK, await RenewAsync(cluster.Http, next));

        (await PostAsync(cluster.Http, name, "break", new { reason = "a test" })).EnsureSuccessStatusCode();
        await Polling.UntilAsync(() => RenewAsync(cluster.Http, next), status => status == HttpStatusCode.Conflict, "the break");
    }

    [Theory]
    [InlineData("acquire", """{"seconds":60}""", "This call takes the fields requestId, waitSeconds, owner, leaseSeconds.")]
    [InlineData("acquire", """{"leaseSeconds":3601}""", "it must be from 1 to 3600")]
    [InlineData("acquire-shared", """{"limit":2}""", "unknown field 'limit'")]
    [InlineData("acquire-permits", """{"limit":2,"permits":3}""", "permits must be from 1 to the limit")]
    [InlineData("acquire", """{"waitSeconds":-1}""", "it must be from 0 to 300")]
    [InlineData("acquire", """{"requestId":"1"}""", "it needs 16 to 128")]
    [InlineData("renew", """{"lease":"1099511627777"}""", "is not the id of a lease")]
    public async Task WrongRequest_IsRefusedWithItsCause(string call, string body, string cause)
    {
        using var answer = await PostAsync(cluster.Http, "http/wrong", call, JsonSerializer.Deserialize<JsonElement>(body));

        Assert.Equal(HttpStatusCode.BadRequest, answer.StatusCode);
        var problem = await answer.Content.ReadFromJsonAsync<JsonElement>(Cancel);
        Assert.Contains(cause, problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task SharedLocksAndPermits_AdmitSeveralHolders_ForTheLeaseThatTheyChoose()
    {
        const string Name = "http/several";
        var reading = new { waitSeconds = 60, leaseSeconds = 600 };
        var pair = new { waitSeconds = 60, leaseSeconds = 600, limit = 5, permits = 2 };
        Held[] held =
        [
            await HoldAsync(cluster.Http, Name, reading, "acquire-shared"), await HoldAsync(cluster.Http, Name, reading, "acquire-shared"),
            await HoldAsync(cluster.Http, Name, pair, "acquire-permits"), await HoldAsync(cluster.Http, Name, pair, "acquire-permits"),
        ];

        Assert.All(held, lease => Assert.Equal(588, lease.Seconds));
        Assert.Equal(HttpStatusCode.Conflict, (await PostAsync(cluster.Http, Name, "acquire", null)).StatusCode);
        using var third = await PostAsync(cluster.Http, Name, "acquire-permits", pair with { waitSeconds = 0 });
        using var larger = await PostAsync(cluster.Http, Name, "acquire-permits", pair with { limit = 9 });
        Assert.Equal((HttpStatusCode.Conflict, HttpStatusCode.Conflict), (third.StatusCode, larger.StatusCode));
        Assert.Contains("a limit of 5", await larger.Content.ReadAsStringAsync(Cancel), StringComparison.Ordinal);
        foreach (var lease in held)
            Assert.True(await ReleaseAsync(cluster.Http, lease));

        var brief = await HoldAsync(cluster.Http, Name, new { leaseSeconds = 1 });
        Assert.True(await ReleaseAsync(cluster.Http, await HoldAsync(cluster.Http, Name, reading)));
        Assert.Equal(HttpStatusCode.Conflict, await RenewAsync(cluster.Http, brief));
    }

    [LongestFact]
    public async Task Lock_WhoseDashboardIsKilled_IsRenewedAtAnother_AndEndsOnlyWithItsLease()
    {
        using var host = await cluster.ConnectAsync();
        Held held;
        await using (var first = await cluster.AnotherDashboardAsync([]))
        {
            using var http = first.Client(RunningCluster.Secret);
            held = await HoldAsync(http, "http/killed", new { waitSeconds = 60 });
        }

        var rival = GrantedAtAsync(host.Services.GetRequiredService<ClusterClient>(), held.Name);
        var until = 0L;
        for (var second = 0; second < 12; second++)
        {
            until = await RenewedUntilAsync(held);
            await Task.Delay(TimeSpan.FromSeconds(1), Cancel);
        }

        Assert.True(await rival >= until, "The lock was granted to another while its lease lasted.");
        Assert.Equal(HttpStatusCode.Conflict, await RenewAsync(cluster.Http, held));
    }

    [LongestTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Locks_WhileEachSiloRestarts_StayHeldWithTheirTokens(bool isKilled)
    {
        await cluster.HealthyAsync();
        var held = await Task.WhenAll(
            Enumerable.Range(0, 12).Select(n => HoldAsync(cluster.Http, $"http/restart/{n}", new { waitSeconds = 60 })));
        var restarts = RestartEachAsync();
        try
        {
            await Task.WhenAll(held.Select(KeepAsync));
        }
        finally
        {
            await restarts;
        }

        async Task KeepAsync(Held lease)
        {
            while (!restarts.IsCompleted)
            {
                Assert.NotEqual(HttpStatusCode.Conflict, await RenewAsync(cluster.Http, lease));
                await Task.Delay(TimeSpan.FromSeconds(1), Cancel);
            }

            await RenewedUntilAsync(lease);
            Assert.Equal(HttpStatusCode.Conflict, (await PostAsync(cluster.Http, lease.Name, "acquire", null)).StatusCode);
            Assert.True(await ReleaseAsync(cluster.Http, lease));
        }

        async Task RestartEachAsync()
        {
            var resources = await cluster.Control.GetResourcesAsync(Cancel);
            foreach (var silo in resources.Where(found => found.Name.StartsWith("silo-", StringComparison.Ordinal) && found.ProcessId > 0))
            {
                using var process = Process.GetProcessById(silo.ProcessId!.Value);
                if (isKilled)
                    process.Kill();
                else
                    (await cluster.Http.PostAsync($"api/resources/{silo.Name}/restart", null, Cancel)).EnsureSuccessStatusCode();

                await Polling.UntilAsync(
                    () => cluster.ResourceAsync(silo.Name),
                    found => found.State == ResourceState.Running && found.ProcessId != silo.ProcessId,
                    "its next start");
                await cluster.HealthyAsync();
            }
        }
    }

    [Fact]
    public async Task PythonSample_TakesALockAndRunsAQuery()
    {
        var sample = Repository.File("samples", "Python", "locked_query.py");
        await using var python = ProgramRun.StartInstalled("python3", cluster.Folder, sample, cluster.Url, "SELECT 6 * 7 AS answer");

        Assert.Matches("""^Holding reports/daily with the fencing token \d+\s+{"answer": 42}\s*$""", await python.SucceedAsync());
    }

    /// <summary>Acquires the lock with the .NET client, and returns the timestamp of the grant.</summary>
    private static async Task<long> GrantedAtAsync(ClusterClient client, string name)
    {
        await using var held = await client.Locks.Lock(name).AcquireAsync(Polling.Limit, Cancel);
        return Stopwatch.GetTimestamp();
    }

    private static Task<HttpResponseMessage> PostAsync(HttpClient http, string name, string call, object? body) =>
        http.PostAsync($"api/locks/{Uri.EscapeDataString(name)}/{call}", body is null ? null : JsonContent.Create(body), Cancel);

    private static async Task<T> ReadAsync<T>(HttpResponseMessage answer)
    {
        Assert.True(answer.IsSuccessStatusCode, await answer.Content.ReadAsStringAsync(Cancel));
        return (await answer.Content.ReadFromJsonAsync<T>(Cancel))!;
    }

    private static async Task<Held> HoldAsync(HttpClient http, string name, object request, string call = "acquire") =>
        await ReadAsync<Held>(await PostAsync(http, name, call, request));

    private static async Task<HttpStatusCode> RenewAsync(HttpClient http, Held held) =>
        (await PostAsync(http, held.Name, "renew", new { held.Lease })).StatusCode;

    private static async Task<bool> ReleaseAsync(HttpClient http, Held held) =>
        (await ReadAsync<JsonElement>(await PostAsync(http, held.Name, "release", new { held.Lease })))
            .GetProperty("released").GetBoolean();

    /// <summary>Renews the lease, and returns the timestamp until which the response guarantees the lock.</summary>
    private async Task<long> RenewedUntilAsync(Held held)
    {
        var sent = Stopwatch.GetTimestamp();
        var renewed = await ReadAsync<Held>(await PostAsync(cluster.Http, held.Name, "renew", new { held.Lease }));
        Assert.Equal(held.FencingToken, renewed.FencingToken);
        return renewed.Until(sent);
    }

    private sealed record Held(string Name, string FencingToken, string Lease, double Seconds)
    {
        public long Token => long.Parse(FencingToken, CultureInfo.InvariantCulture);

        public long Until(long sent) => sent + (long)(Seconds * Stopwatch.Frequency);
    }
}
