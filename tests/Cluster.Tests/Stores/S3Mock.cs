using System.Collections.Concurrent;
using System.Net;
using Cluster.Silo.Stores;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Cluster.Tests.Stores;

/// <summary>A loopback bucket that stores only keys and versions. Tests add rules to imitate cloud services.</summary>
internal sealed class S3Mock : IAsyncDisposable
{
    private readonly ConcurrentBag<string> _uploads = [];
    private readonly WebApplication _app;

    public S3Mock()
    {
        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");

        // The SDK opens a directory bucket's sessions only under Amazon's host names.
        Environment.SetEnvironmentVariable("AWS_S3_DISABLE_EXPRESS_SESSION_AUTH", "true");
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0));
        _app = builder.Build();
        _app.Run(async context =>
        {
            await context.Request.Body.CopyToAsync(Stream.Null, context.RequestAborted);
            var key = string.Join('/', context.Request.Path.Value!.Split('/').Skip(2));
            await (Rule(context.Request, key) ?? Respond(context.Request, key)).ExecuteAsync(context);
        });
    }

    public ConcurrentDictionary<string, string> Versions { get; } = [];

    /// <summary>Gets each request with its key, and returns an error or null.</summary>
    public Func<HttpRequest, string, IResult?> Rule { get; set; } = (_, _) => null;

    public static IResult Error(int status, string code) =>
        Results.Text($"<Error><Code>{code}</Code><Message>{code}</Message></Error>", "application/xml", statusCode: status);

    public async Task<FileStore> StartAsync(string bucket = "lake")
    {
        await _app.StartAsync(TestContext.Current.CancellationToken);
        return StoreFixture.Open(new() { Url = $"s3://{bucket}", Endpoint = _app.Urls.Single(), AccessKey = "a", SecretKey = "b" });
    }

    public ValueTask DisposeAsync() => _app.DisposeAsync();

    private static IResult Xml(params IEnumerable<string> parts) => Results.Text($"<Result>{string.Concat(parts)}</Result>", "text/xml");

    private IResult Respond(HttpRequest request, string key)
    {
        var response = request.HttpContext.Response;
        response.Headers.ETag = Versions.GetValueOrDefault(key);
        switch (request.Method)
        {
            case "GET" when request.Query.ContainsKey("uploads"):
                return Xml(Listed(_uploads).Select(name => $"<Upload><Key>{name}</Key><UploadId>1</UploadId></Upload>"));
            case "GET" when key.Length == 0:
                return Xml(Listed(Versions.Keys).Select(name => $"<Contents><Key>{name}</Key></Contents>"));
            case "POST":
                _uploads.Add(key);
                return Xml("<UploadId>1</UploadId>");
            case "PUT" when request.Headers.IfNoneMatch.Count == 0 || !Versions.ContainsKey(key):
                response.Headers.ETag = Versions[key] = $"\"{Guid.NewGuid():N}-1\"";
                return Results.Ok();
            case "DELETE":
                Versions.TryRemove(key, out _);
                return Results.NoContent();
            case "HEAD":
                return Versions.ContainsKey(key) ? Results.Ok() : Results.NotFound();
            default:
                // The store's probe creates a key twice, and reads a stale version.
                return Error(412, "PreconditionFailed");
        }

        IEnumerable<string> Listed(IEnumerable<string> keys) =>
            keys.Where(name => name.StartsWith($"{request.Query["prefix"]}", StringComparison.Ordinal)).Order(StringComparer.Ordinal);
    }
}
