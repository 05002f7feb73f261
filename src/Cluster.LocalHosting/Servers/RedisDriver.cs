using System.Security.Cryptography;
using System.Text.Json;
using Cluster.LocalHosting.Processes;
using Cluster.LocalHosting.Supervision;
using Cluster.Shared;
using StackExchange.Redis;

namespace Cluster.LocalHosting.Servers;

/// <summary>A Redis server, given by a connection string; healthy when it answers PING.</summary>
internal class RedisDriver(string connectionString, string source) : StorageDriver("redis", source, connectionString, "Redis")
{
    private ConnectionMultiplexer? _connection;

    public override IReadOnlyList<string> Endpoints =>
        [
            .. ConfigurationOptions.Parse(ConnectionString).EndPoints
                .Select(e => e.ToString()!.Replace("Unspecified/", "", StringComparison.Ordinal)),
        ];

    public override async Task<HealthReport> CheckAsync(CancellationToken cancellationToken)
    {
        try
        {
            _connection ??= await ConnectAsync().WaitAsync(cancellationToken);
            await _connection.GetDatabase().PingAsync().WaitAsync(cancellationToken);
            return HealthReport.Healthy;
        }
        catch (Exception e) when (e is RedisException or TimeoutException)
        {
            // The library's own message is a paragraph.
            return HealthReport.Unhealthy(
                $"does not answer PING at {string.Join(", ", Endpoints)} "
                + $"({(e as RedisConnectionException)?.FailureType.ToString() ?? e.Message})");
        }
    }

    public override async ValueTask DisposeAsync()
    {
        await (_connection?.DisposeAsync() ?? ValueTask.CompletedTask);
        await base.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    private Task<ConnectionMultiplexer> ConnectAsync()
    {
        var options = ConfigurationOptions.Parse(ConnectionString);
        options.ClientName = "apphost";
        options.ConnectTimeout = options.AsyncTimeout = options.SyncTimeout = 2_000;
        options.ConnectRetry = 1;
        options.AbortOnConnectFail = true;
        options.BacklogPolicy = BacklogPolicy.FailFast;
        options.ReconnectRetryPolicy = new LinearRetry(500);
        return ConnectionMultiplexer.ConnectAsync(options);
    }
}

/// <summary>
/// A private instance of the installed redis-server, valkey-server or garnet-server. It listens on loopback, has a new password for each
/// run, and uses the data folder.
/// </summary>
internal sealed class LocalRedisDriver(ServerProgram program, string folder, int port, string password)
    : RedisDriver($"127.0.0.1:{port},password={password}", $"{program} on this machine")
{
    public LocalRedisDriver(ServerProgram program, string folder, int port)
        : this(program, folder, port, Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(16)))
    {
    }

    public override TimeSpan StopTimeout => TimeSpan.FromSeconds(10);

    public override async Task<ProcessSpec?> PrepareAsync(CancellationToken cancellationToken)
    {
        Disk.CreatePrivateFolder(folder);
        var isGarnet = program.Name == ServerProgram.Garnet;
        var file = Path.Combine(folder, isGarnet ? "garnet.conf" : "server.conf");
        await OwnerOnlyFile.WriteAsync(file, isGarnet ? GarnetSettings() : RedisSettings(), cancellationToken);
        return new ProcessSpec(program.Path, isGarnet ? ["--config-import-path", file] : [file], ProcessEnvironment.Inherited(), folder);
    }

    /// <summary>The append-only file preserves writes across a server crash.</summary>
    private string RedisSettings() =>
        $"""
        bind 127.0.0.1
        port {port}
        requirepass {password}
        daemonize no
        dir "{folder.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}"
        appendonly yes
        appendfsync everysec
        save ""

        """;

    /// <summary>Garnet's default device needs libaio, which not every machine has, and loses the log silently without it.</summary>
    private string GarnetSettings() => JsonSerializer.Serialize(new
    {
        Address = "127.0.0.1",
        Port = port,
        AuthenticationMode = "Password",
        Password = password,
        EnableAOF = true,
        Recover = true,
        EnableLua = true,
        CheckpointDir = folder,
        DeviceType = "RandomAccess",
        MemorySize = "256m",
        IndexSize = "8m",
    });
}
