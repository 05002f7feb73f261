using System.Net;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Cluster.LocalHosting.Control;

/// <summary>Serves the control API that <see cref="ControlClient"/> documents. It listens on loopback and requires a token.</summary>
internal sealed class ControlServer : IAsyncDisposable
{
    private const int MaxLines = 2_000;

    private readonly ControlledApplication _application;
    private readonly string _token = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(24));
    private readonly byte[] _authorization;
    private readonly WebApplication _server;
    private readonly CancellationTokenSource _stopping = new();

    public ControlServer(ControlledApplication application)
    {
        _application = application;
        _authorization = Encoding.UTF8.GetBytes($"Bearer {_token}");
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(k => k.Listen(IPAddress.Loopback, 0));
        builder.Services.AddRoutingCore();

        // The AppHost stops this server after the resources, not at the first Ctrl+C.
        builder.Services.AddSingleton<IHostLifetime, SilentLifetime>();
        _server = builder.Build();
        _server.Use(AnswerAsync);
        var resources = _server.MapGroup("/api/resources");
        resources.MapGet("", () => application.Statuses);
        resources.MapGet("/watch", (HttpContext context) => SendAsync(context, WatchAsync));
        resources.MapGet("/{name}/logs", SendLogsAsync);
        MapAction("start", application.StartResourceAsync);
        MapAction("stop", application.StopResourceAsync);
        MapAction("restart", application.RestartResourceAsync);
        resources.MapPut("/{group}/replicas", (string group, HttpRequest request) => AfterAsync(ScaleAsync(group, request)));
        _server.MapPost("/api/shutdown", () =>
        {
            application.RequestShutdown();
            return Results.Accepted(null, new { accepted = true });
        });

        void MapAction(string action, Func<string, Task> act) =>
            resources.MapPost($"/{{name}}/{action}", (string name, string? ifMatch) => AfterAsync(act(application.IfMatch(name, ifMatch))));
    }

    /// <summary>Starts listening, and returns the address and token.</summary>
    public async Task<ControlInfo> StartAsync(CancellationToken cancellationToken)
    {
        await _server.StartAsync(cancellationToken);
        return new ControlInfo(_server.Urls.First(), _token, Environment.ProcessId, _application.DataFolderPath, _application.StartedAt);
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _server.DisposeAsync();
        _stopping.Dispose();
    }

    /// <summary>Middleware that checks the token and reports errors as problem details.</summary>
    private async Task AnswerAsync(HttpContext context, RequestDelegate next)
    {
        (int Status, string Detail)? problem = null;
        try
        {
            if (!CryptographicOperations.FixedTimeEquals(
                Encoding.UTF8.GetBytes(context.Request.Headers.Authorization.ToString()), _authorization))
            {
                throw new RequestRefusedException(
                    401, "The token is missing or wrong. Send the one in .cluster/apphost.json as a bearer token.");
            }

            await next(context);
            problem = context.Response.StatusCode is 404 or 405
                ? (context.Response.StatusCode, $"The control API has no {context.Request.Method} {context.Request.Path}.")
                : null;
        }
        catch (RequestRefusedException e)
        {
            problem = (e.StatusCode, e.Message);
        }
        catch (BadHttpRequestException e)
        {
            problem = (e.StatusCode, e.Message);
        }
        catch (OperationCanceledException)
        {
            // The client disconnected or the AppHost is stopping, which ends the stream.
        }

        if (problem is var (status, detail) && !context.Response.HasStarted)
            await Results.Problem(detail, statusCode: status).ExecuteAsync(context);
    }

    private async Task<IReadOnlyList<ResourceStatus>> AfterAsync(Task request)
    {
        await request;
        return _application.Statuses;
    }

    private async Task ScaleAsync(string group, HttpRequest request)
    {
        try
        {
            var body = await request.ReadFromJsonAsync<JsonElement>();
            _application.Scale(_application.IfMatch(group, request.Query["ifMatch"]), body.GetProperty("count").GetInt32());
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or KeyNotFoundException or FormatException)
        {
            throw new RequestRefusedException(400, "The body has no count. Send {\"count\": 5}.");
        }
    }

    private async IAsyncEnumerable<IReadOnlyList<ResourceStatus>> WatchAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        while (true)
        {
            var changed = _application.Board.Changed;
            yield return _application.Statuses;
            await changed.WaitAsync(cancellationToken);
        }
    }

    private Task SendLogsAsync(string name, HttpContext context, int tail = 200, bool follow = false)
    {
        if (tail is < 0 or > MaxLines)
            throw new RequestRefusedException(400, $"tail cannot be {tail}. Use 0 to {MaxLines}; the log file has all lines.");

        var names = _application.NamesOf(name);
        return SendAsync(
            context,
            ended => follow ? _application.Logs.FollowAsync(names, tail, ended) : _application.Logs.Tail(names, tail).ToAsyncEnumerable());
    }

    /// <summary>Flushes each item as a line of JSON, until the client disconnects or the AppHost stops.</summary>
    private async Task SendAsync<T>(HttpContext context, Func<CancellationToken, IAsyncEnumerable<T>> items)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, _stopping.Token);
        context.Response.ContentType = "application/x-ndjson";
        await context.Response.StartAsync(ended.Token);
        await context.Response.Body.FlushAsync(ended.Token);
        await foreach (var item in items(ended.Token))
        {
            await context.Response.Body.WriteAsync(
                (byte[])[.. JsonSerializer.SerializeToUtf8Bytes(item, JsonSerializerOptions.Web), (byte)'\n'], ended.Token);
            await context.Response.Body.FlushAsync(ended.Token);
        }
    }
}

/// <summary>A host lifetime that handles no signals and logs no startup messages.</summary>
internal sealed class SilentLifetime : IHostLifetime
{
    public Task WaitForStartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
