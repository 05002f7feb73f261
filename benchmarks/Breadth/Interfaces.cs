using System.Net.Http.Json;
using System.Text.Json;
using Cluster.Benchmarks.Measuring;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Npgsql;

namespace Cluster.Benchmarks.Breadth;

/// <summary>A connection to one cluster through each of its interfaces.</summary>
internal sealed class Interfaces(ToolCluster cluster, IHost host) : IAsyncDisposable
{
    public ToolCluster Cli => cluster;

    public ClusterClient Client { get; } = host.Services.GetRequiredService<ClusterClient>();

    public HttpClient Http { get; } = new()
    {
        BaseAddress = new($"http://127.0.0.1:{cluster.Port}/api/"),
        DefaultRequestHeaders = { Authorization = new("Bearer", cluster.Token) },
    };

    public NpgsqlDataSource Postgres { get; } = NpgsqlDataSource.Create(
        $"Host=127.0.0.1;Port={cluster.SqlPort};Username=any;Database=postgresql;Password={cluster.Token};Command Timeout=100");

    public static async Task<Interfaces> ConnectAsync(ToolCluster cluster, CancellationToken cancellationToken)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddJsonFile(Path.Combine(cluster.Folder, ".cluster", "client.json"), optional: false);
        builder.Services.AddCluster(builder.Configuration);
        var host = builder.Build();
        await host.StartAsync(cancellationToken);
        return new(cluster, host);
    }

    /// <summary>Runs the CLI with <c>--json</c>.</summary>
    public async Task<JsonElement> RunAsync(params string[] arguments) =>
        JsonElement.Parse(await cluster.RunAsync([.. arguments, "--json"]));

    /// <summary>Returns the body of a successful response.</summary>
    public async Task<string> SendAsync(HttpMethod method, string path, object? body = null)
    {
        using var request = new HttpRequestMessage(method, path) { Content = body is null ? null : body as HttpContent ?? Json(body) };
        using var response = await Http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        return response.IsSuccessStatusCode ? text : throw new InvalidOperationException($"{method} {path}: {text}");

        static JsonContent Json(object value) => JsonContent.Create(value, value.GetType());
    }

    public async Task<JsonElement> GetAsync(string path) => JsonElement.Parse(await SendAsync(HttpMethod.Get, path));

    public async Task<JsonElement> PostAsync(string path, object body) => JsonElement.Parse(await SendAsync(HttpMethod.Post, path, body));

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await Postgres.DisposeAsync();
        await host.StopAsync();
        host.Dispose();
    }
}
