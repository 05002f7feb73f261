using System.Diagnostics;
using System.Globalization;
using System.Text;
using RabbitMQ.Client;
using RabbitMQ.Client.Exceptions;

namespace Cluster.Contracts.Locks;

/// <summary>
/// A private RabbitMQ broker for tests. It uses free loopback ports, a temporary data folder and its own port mapper (epmd), so it is
/// isolated from any RabbitMQ service on the machine.
/// </summary>
internal sealed class RabbitMqServer : IAsyncDisposable
{
    public const string WhyNot = "rabbitmq-server is not installed here; "
        + "install the package rabbitmq-server, or name another broker's program in CLUSTER_RABBITMQ, to run this test.";

    /// <summary>The broker compiles code at startup, which takes several seconds even on an idle machine.</summary>
    public static readonly TimeSpan StartTimeout = TimeSpan.FromMinutes(3);

    /// <summary>Low, so that tests reach it: RabbitMQ's default is 2,047.</summary>
    public const int ChannelsPerConnection = 8;

    private readonly TemporaryFolder _folder = new();
    private readonly int[] _ports = FreePorts.Take(3);
    private readonly string _file;
    private readonly RabbitMqServer _first;
    private Process? _mapper;
    private Process? _server;

    private RabbitMqServer(string file, RabbitMqServer? first = null)
    {
        _file = file;
        _first = first ?? this;
    }

    public Uri Address => new(string.Create(CultureInfo.InvariantCulture, $"amqp://guest:guest@127.0.0.1:{_ports[0]}/"));

    /// <summary>The broker's major version, available after it has started.</summary>
    public int Version { get; private set; }

    /// <summary>Starts a broker, or returns null when RabbitMQ is not installed.</summary>
    public static async Task<RabbitMqServer?> TryStartAsync()
    {
        if (FindProgram() is not { } file)
            return null;
        var server = new RabbitMqServer(file);
        try
        {
            // Prefer the Erlang that was installed with this broker.
            var besideTheBroker = Path.Combine(server.Folder, "epmd");
            server._mapper = Run(
                File.Exists(besideTheBroker) ? besideTheBroker : "epmd", ["-port", server.Text(1), "-address", "127.0.0.1"], []);
            await server.StartAsync();
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts a second node of this broker.</summary>
    public async Task<RabbitMqServer> StartAnotherNodeAsync()
    {
        var node = new RabbitMqServer(_file, this);
        await node.StartAsync();
        return node;
    }

    /// <summary>Starts or restarts the broker, keeping its ports and data.</summary>
    public async Task StartAsync()
    {
        var plugins = _folder.File("plugins");
        await File.WriteAllTextAsync(plugins, "[].");
        var configuration = _folder.File("rabbitmq.conf");
        await File.WriteAllLinesAsync(configuration,
        [
            $"channel_max = {ChannelsPerConnection}",
            "cluster_formation.peer_discovery_backend = classic_config",
            .. new[] { _first, this }.Distinct().Select(
                (node, i) => string.Create(CultureInfo.InvariantCulture, $"cluster_formation.classic_config.nodes.{i + 1} = {node.Name}")),
        ]);
        _server = Run(_file, [], new(SharedVariables)
        {
            // Run as under a service manager, so that the process started here is the broker itself.
            ["RUNNING_UNDER_SYSTEMD"] = "1",
            ["RABBITMQ_NODENAME"] = Name,
            ["RABBITMQ_NODE_IP_ADDRESS"] = "127.0.0.1",
            ["RABBITMQ_NODE_PORT"] = Text(0),
            ["RABBITMQ_DIST_PORT"] = Text(2),
            ["RABBITMQ_MNESIA_BASE"] = _folder.File("mnesia"),
            ["RABBITMQ_LOG_BASE"] = _folder.File("log"),
            ["RABBITMQ_LOGS"] = _folder.File("broker.log"),
            ["RABBITMQ_PID_FILE"] = _folder.File("pid"),
            ["RABBITMQ_ENABLED_PLUGINS_FILE"] = plugins,
            ["RABBITMQ_CONFIG_FILE"] = configuration,
            ["RABBITMQ_CONF_ENV_FILE"] = _folder.File("none"),
            ["RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS"] =
                "-kernel inet_dist_use_interface {127,0,0,1} +S 2:2 +sbwt none +sbwtdcpu none +sbwtdio none",
        });
        var began = Stopwatch.GetTimestamp();
        while (!await AnswersAsync())
        {
            Assert.True(Stopwatch.GetElapsedTime(began) < StartTimeout, $"The broker does not answer:\n{await LogAsync()}");
            await Task.Delay(100);
        }
    }

    /// <summary>Sends SIGKILL and waits for the broker to exit.</summary>
    public async Task KillAsync()
    {
        _server!.Kill();
        await _server.WaitForExitAsync();
        _server.Dispose();
        _server = null;
    }

    /// <summary>
    /// Makes the broker flush its list of queues to disk, which it otherwise does shortly after a queue is declared.
    /// docs/coordination/lock-providers.md describes the effect of a crash before then.
    /// </summary>
    /// <remarks>
    /// RabbitMQ 3 syncs Mnesia's log before Mnesia has logged that the declaration is committed. That entry can stay in a buffer for two
    /// seconds.
    /// </remarks>
    public Task SaveQueuesAsync() => ControlAsync("eval", Version < 4
        ? "ok = mnesia_recover:sync(), ok = mnesia:sync_log()."
        : "#{names := #{directory_rev := Queues}} = ra_system:fetch(quorum_queues), ok = dets:sync(Queues).");

    /// <summary>Simulates a crash before the list of queues was flushed. The broker must not be running.</summary>
    public void LoseQueues() => File.Delete(Path.Combine(_folder.File("mnesia"), Name, "quorum", Name, "names.dets"));

    /// <summary>Sends a signal by name: STOP pauses the broker and CONT resumes it.</summary>
    public void Signal(string signal)
    {
        using var kill = Process.Start("kill", [$"-{signal}", $"{_server!.Id}"]);
        kill.WaitForExit();
    }

    /// <summary>Runs a <c>rabbitmqctl</c> command, such as <c>eval</c> with an Erlang expression.</summary>
    public async Task ControlAsync(params string[] command)
    {
        using var control = Run(Path.Combine(Folder, "rabbitmqctl"), ["--node", Name, .. command], SharedVariables);
        await control.WaitForExitAsync();
        Assert.True(control.ExitCode == 0, $"rabbitmqctl {string.Join(' ', command)} failed:\n{await LogAsync()}");
    }

    /// <summary>Returns the last lines of the broker's log, without routine startup messages.</summary>
    public async Task<string> LogAsync()
    {
        var lines = File.Exists(_folder.File("broker.log")) ? await File.ReadAllLinesAsync(_folder.File("broker.log")) : [];
        return string.Join('\n', lines.Where(line => !line.Contains("Feature flag", StringComparison.Ordinal)
            && !line.Contains("boot step", StringComparison.Ordinal)).TakeLast(40));
    }

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
            await KillAsync();
        if (_mapper is not null)
        {
            _mapper.Kill();
            await _mapper.WaitForExitAsync();
            _mapper.Dispose();
        }

        _folder.Dispose();
    }

    /// <summary>The folder of the broker's executables.</summary>
    private string Folder => Path.GetDirectoryName(_file)!;

    private string Name => string.Create(CultureInfo.InvariantCulture, $"cluster-test-{_ports[0]}@localhost");

    /// <summary>The environment in which the nodes and their tools find and authenticate each other.</summary>
    private Dictionary<string, string> SharedVariables => new()
    {
        ["HOME"] = _first._folder.Path,
        ["ERL_EPMD_PORT"] = _first.Text(1),
        ["ERL_EPMD_ADDRESS"] = "127.0.0.1",
        ["PATH"] = Folder + Path.PathSeparator + Environment.GetEnvironmentVariable("PATH"),
    };

    private static string? FindProgram()
    {
        if (OperatingSystem.IsWindows())
            return null;

        if (Environment.GetEnvironmentVariable("CLUSTER_RABBITMQ") is { Length: > 0 } named)
        {
            return File.Exists(named)
                ? Path.GetFullPath(named)
                : throw new FileNotFoundException(
                    $"CLUSTER_RABBITMQ should name the program rabbitmq-server of a broker. There is no file {named}.");
        }

        // Debian's wrapper on the PATH switches users, so prefer the script that it calls.
        return (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(Path.PathSeparator)
            .Select(folder => Path.Combine(folder, "rabbitmq-server"))
            .Prepend("/usr/lib/rabbitmq/bin/rabbitmq-server").FirstOrDefault(File.Exists);
    }

    private static Process Run(string file, string[] arguments, Dictionary<string, string> environment)
    {
        var start = new ProcessStartInfo(file, arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        foreach (var (key, value) in environment)
            start.Environment[key] = value;
        var process = Process.Start(start)!;
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        return process;
    }

    private string Text(int port) => _ports[port].ToString(CultureInfo.InvariantCulture);

    private async Task<bool> AnswersAsync()
    {
        if (_server!.HasExited)
            throw new InvalidOperationException($"The broker ended as it started:\n{await LogAsync()}");
        try
        {
            await using var connection = await new ConnectionFactory { Uri = Address, AutomaticRecoveryEnabled = false }
                .CreateConnectionAsync();
            Version = int.Parse(
                Encoding.UTF8.GetString((byte[])connection.ServerProperties!["version"]!).Split('.')[0], CultureInfo.InvariantCulture);
            return true;
        }
        catch (BrokerUnreachableException)
        {
            return false;
        }
    }
}
