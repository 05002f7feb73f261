using System.Net;
using System.Net.Http.Headers;

namespace Cluster.Browser;

public sealed class UploadTests(LoneDashboard dashboard) : IClassFixture<LoneDashboard>
{
    [Fact]
    public async Task Model_LargerThanTheLimit_IsRefusedBeforeItIsSent()
    {
        using var request = new HttpRequestMessage(HttpMethod.Put, "/api/models/large") { Content = new UnsentFile() };
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", LoneDashboard.Token);
        request.Headers.ExpectContinue = true;

        // By default, the client sends the body after waiting one second for 100 Continue.
        using var handler = new SocketsHttpHandler { Expect100ContinueTimeout = Polling.Limit };
        using var http = new HttpClient(handler) { BaseAddress = dashboard.Http.BaseAddress };
        using var answer = await http.SendAsync(request, TestContext.Current.CancellationToken);

        Assert.Equal(HttpStatusCode.RequestEntityTooLarge, answer.StatusCode);
        Assert.Contains(
            "Set Cluster:Dashboard:MaxUploadBytes",
            await answer.Content.ReadAsStringAsync(TestContext.Current.CancellationToken),
            StringComparison.Ordinal);
    }

    /// <summary>Content that reports its length, and throws if it is read.</summary>
    private sealed class UnsentFile : HttpContent
    {
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
            throw new InvalidOperationException("The dashboard asked for the file.");

        protected override bool TryComputeLength(out long length)
        {
            length = 3L << 30;
            return true;
        }
    }
}
