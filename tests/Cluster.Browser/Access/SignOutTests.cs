using System.Net;
using System.Net.Http.Json;

namespace Cluster.Browser;

[Collection(ClusterCollection.Name)]
public sealed class SignOutTests(RunningCluster cluster)
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [LongestFact]
    public async Task SignOut_AtOneReplica_EndsTheSessionAndItsOpenRequestsAtAnother()
    {
        await cluster.HealthyAsync();
        var replicas = await Task.WhenAll(StartReplicaAsync(), StartReplicaAsync());
        await using var first = replicas[0];
        await using var second = replicas[1];
        using var browser = await KeptCookie.SignInAsync(first.Url, LoneDashboard.Token);
        var register = $"{second.Url}/api/registers/signed-out";
        await Polling.UntilAsync(WriteAsync, written => written.IsSuccessStatusCode, "the session to write at the second replica");
        using var watch = await browser.GetAsync($"{register}/watch", HttpCompletionOption.ResponseHeadersRead, Cancel);

        (await browser.PostAsync("/sign-out", null, Cancel)).EnsureSuccessStatusCode();

        Assert.Equal(HttpStatusCode.Unauthorized, (await WriteAsync()).StatusCode);
        await Assert.ThrowsAsync<HttpRequestException>(() => watch.Content.ReadAsStringAsync(Cancel).WaitAsync(Polling.Limit, Cancel));

        // This replica cannot reach the cluster, so it cannot know of the sign-out.
        await using var cutOff = new LoneDashboard { Variables = { ["Cluster__Dashboard__SessionKey"] = new('k', 32) } };
        await cutOff.InitializeAsync();
        Assert.Equal(HttpStatusCode.Unauthorized, (await browser.GetAsync($"{cutOff.Url}/api/health", Cancel)).StatusCode);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await browser.PostAsync($"{cutOff.Url}/sign-out", null, Cancel)).StatusCode);

        Task<HttpResponseMessage> WriteAsync() => browser.PutAsJsonAsync(register, new { value = "written" }, Cancel);
    }

    private Task<AnotherDashboard> StartReplicaAsync() => cluster.AnotherDashboardAsync(
        new() { ["Cluster__Dashboard__Token"] = LoneDashboard.Token, ["Cluster__Dashboard__SessionKey"] = new('k', 32) },
        LoneDashboard.Token);
}
