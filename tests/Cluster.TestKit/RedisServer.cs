using System.Diagnostics;
using StackExchange.Redis;

namespace Cluster.TestKit;

/// <summary>A Redis server for tests, on a free loopback port, with its data in a temporary folder.</summary>
internal sealed class RedisServer : IAsyncDisposable
{
    public const string WhyNot = "redis-server is not installed here; install the package redis-server to run this test.";

    private readonly TemporaryFolder _folder = new();
    private readonly int _port = FreePorts.Take(1)[0];
    private readonly string _file;
    private readonly string? _namespace;
    private readonly string _address;
    private Process? _server;

    private RedisServer(string file, string? networkNamespace, string address) =>
        (_file, _namespace, _address) = (file, networkNamespace, address);

    public string ConnectionString => $"{_address}:{_port}";

    /// <summary>Starts a server, or returns null when Redis is not installed.</summary>
    /// <param name="networkNamespace">The test's network namespace, or null for the host's.</param>
    /// <param name="address">The address to listen on.</param>
    public static async Task<RedisServer?> TryStartAsync(string? networkNamespace = null, string address = "127.0.0.1")
    {
        var file = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator)
            .SelectMany(folder => new[] { "redis-server", "valkey-server" }.Select(name => Path.Combine(folder, name)))
            .FirstOrDefault(File.Exists);
        if (file is null)
            return null;

        var redis = new RedisServer(file, networkNamespace, address);
        await redis.StartAsync();
        return redis;
    }

    /// <summary>Starts the server. A restart keeps its port and data.</summary>
    public async Task StartAsync()
    {
        string[] arguments = ["--port", $"{_port}", "--bind", _address, "--dir", _folder.Path, "--appendonly", "yes", "--save", ""];
        string[] command = _namespace is null
            ? [_file, .. arguments]
            : ["ip", "netns", "exec", _namespace, _file, .. arguments, "--protected-mode", "no"];
        _server = Process.Start(new ProcessStartInfo(command[0], command[1..])
        {
            RedirectStandardOutput = true,
        })!;
        _server.OutputDataReceived += (_, _) => { };
        _server.BeginOutputReadLine();
        await Eventually.TrueAsync(AnswersAsync, "Redis answers");
    }

    /// <summary>Sends SIGKILL to the server and waits for it to exit.</summary>
    public async Task KillAsync()
    {
        _server!.Kill();
        await _server.WaitForExitAsync();
        _server.Dispose();
        _server = null;
    }

    /// <summary>Restarts the server with no data, like a Redis without persistence.</summary>
    public async Task RestartEmptyAsync()
    {
        await KillAsync();
        Directory.Delete(_folder.Path, recursive: true);
        Directory.CreateDirectory(_folder.Path);
        await StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
            await KillAsync();

        _folder.Dispose();
    }

    private async Task<bool> AnswersAsync()
    {
        try
        {
            await using var connection = await ConnectionMultiplexer.ConnectAsync($"{ConnectionString},connectTimeout=500,connectRetry=0");
            await connection.GetDatabase().PingAsync();
            return true;
        }
        catch (RedisException)
        {
            return false;
        }
    }
}
