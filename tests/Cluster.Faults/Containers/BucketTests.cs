using System.Net;

namespace Cluster.Faults.Containers;

/// <summary>Runs the bucket's container as compose.yaml does, and calls it as another container on its network could.</summary>
public sealed class BucketTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Bucket_InItsContainer_AnswersS3_AndNoCallOfItsAdministrationPort()
    {
        FullSize.SkipUnlessWanted("It needs the image of the bucket.");
        var whyNot = await Podman.WhyNotAsync();
        Assert.SkipWhen(whyNot is not null, whyNot ?? "");
        await using var podman = await Podman.StartAsync();
        await podman.StartAsync(
            "objects",
            Environment.GetEnvironmentVariable("OBJECTS_IMAGE") ?? "chrislusf/seaweedfs:4.18",
            [new("AWS_ACCESS_KEY_ID", "cluster"), new("AWS_SECRET_ACCESS_KEY", "only-for-this-test")],
            ["--volume", $"{Path.Combine(Repository.Root, "deploy", "start-objects")}:/start-objects:ro", "--entrypoint", "sh",
                "--health-cmd", "test -e /tmp/ready"],
            "/start-objects");
        await Eventually.TrueAsync(() => podman.IsHealthyAsync("objects"), "the bucket exists");
        var address = await podman.AddressAsync("objects");
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });

        using var list = await http.GetAsync(new Uri($"http://{address}:8333/cluster"), Token);
        Assert.Equal(HttpStatusCode.Forbidden, list.StatusCode);

        // An open gRPC port answers 200 even for a method that it does not have.
        using var call = new HttpRequestMessage(HttpMethod.Post, $"http://{address}:18333/none/none")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent([]) { Headers = { ContentType = new("application/grpc") } },
        };
        await Assert.ThrowsAsync<HttpRequestException>(() => http.SendAsync(call, Token));
    }
}
