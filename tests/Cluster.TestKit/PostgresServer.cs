using System.Diagnostics;
using Npgsql;

namespace Cluster.TestKit;

/// <summary>A PostgreSQL server for tests, on a free loopback port, with its data in a temporary folder.</summary>
internal sealed class PostgresServer : IAsyncDisposable
{
    public const string WhyNot =
        "PostgreSQL's initdb and postgres are not installed here; install the package postgresql to run this test.";

    /// <summary>A data folder that initdb creates once per process. Each server starts from a copy.</summary>
    private static readonly Lazy<Task<string>> Template = new(InitializeAsync);

    private readonly TemporaryFolder _folder;
    private readonly string _file;
    private readonly string[] _arguments;
    private readonly string _address;
    private readonly int _port;
    private readonly string? _namespace;
    private Process _server;
    private bool _isKilled;

    private PostgresServer(TemporaryFolder folder, string file, string[] arguments, string address, int port, string? networkNamespace)
    {
        (_folder, _file, _arguments, _address, _port, _namespace) = (folder, file, arguments, address, port, networkNamespace);
        _server = Start(_namespace, file, arguments);
        ConnectionString = $"Host={address};Port={port};Username=postgres;Database=grains";
    }

    public string ConnectionString { get; }

    /// <summary>Starts a server, or returns null when PostgreSQL is not installed.</summary>
    /// <param name="settings">Settings such as <c>max_prepared_transactions=10</c>.</param>
    public static Task<PostgresServer?> TryStartAsync(params string[] settings) => TryStartInAsync(null, "127.0.0.1", settings);

    /// <summary>Starts a server at an address in the test's network namespace, or returns null when PostgreSQL is not installed.</summary>
    public static Task<PostgresServer?> TryStartInAsync(string? networkNamespace, string address, params string[] settings) =>
        TryStartAtAsync(networkNamespace, address, FreePorts.Take(1)[0], settings);

    /// <summary>Starts a server on a port that the caller has reserved, or returns null when PostgreSQL is not installed.</summary>
    public static async Task<PostgresServer?> TryStartAtAsync(string? networkNamespace, string address, int port, params string[] settings)
    {
        if (FindBinaries() is not { } binaries)
            return null;

        var folder = new TemporaryFolder();
        var data = folder.File("data");
        await RunAsync("cp", "-a", await Template.Value, data);
        if (networkNamespace is not null)
            await File.AppendAllTextAsync(Path.Combine(data, "pg_hba.conf"), "host all all samenet trust\n");

        await OwnAsync(folder);
        string[] arguments =
        [
            "-D", data, "-p", $"{port}", "-h", address, "-k", folder.Path, "-F",
            .. settings.SelectMany(setting => new[] { "-c", setting }),
        ];
        var server = new PostgresServer(folder, Path.Combine(binaries, "postgres"), arguments, address, port, networkNamespace);
        await Eventually.TrueAsync(server.AnswersAsync, "PostgreSQL answers");
        return server;
    }

    /// <summary>Starts a standby of this server, which streams from the new slot <c>standby</c>.</summary>
    public async Task<PostgresServer> StartStandbyAsync(params string[] settings)
    {
        var (folder, port) = (new TemporaryFolder(), FreePorts.Take(1)[0]);
        await RunAsync(
            Path.Combine(FindBinaries()!, "pg_basebackup"), "-d", $"host={_address} port={_port} user=postgres dbname=postgres",
            "-D", folder.File("data"), "--write-recovery-conf", "--create-slot", "--slot=standby", "--checkpoint=fast", "--no-sync");
        await OwnAsync(folder);
        string[] arguments =
        [
            "-D", folder.File("data"), "-p", $"{port}", "-h", _address, "-k", folder.Path, "-F",
            .. settings.SelectMany(setting => new[] { "-c", setting }),
        ];
        var standby = new PostgresServer(folder, _file, arguments, _address, port, null);
        await Eventually.TrueAsync(standby.AnswersAsync, "the standby answers");
        return standby;
    }

    /// <summary>Pauses a session of this server while an action runs.</summary>
    public async Task PauseSessionAsync(string pid, Func<Task> meanwhile)
    {
        Assert.Contains($"PPid:\t{_server.Id}", await File.ReadAllLinesAsync($"/proc/{pid}/status"));
        await RunAsync("kill", "-STOP", pid);
        try
        {
            await meanwhile();
        }
        finally
        {
            await RunAsync("kill", "-CONT", pid);
        }
    }

    /// <summary>Sends SIGKILL to the server. Its sessions exit as soon as they notice.</summary>
    public async Task KillAsync()
    {
        await RunAsync("kill", "-KILL", $"{_server.Id}");
        await _server.WaitForExitAsync();
        _server.Dispose();
        _isKilled = true;
        NpgsqlConnection.ClearAllPools();
    }

    /// <summary>Restarts the server. Retries, because PostgreSQL refuses to start until its old sessions have exited.</summary>
    public async Task RestartAsync()
    {
        (_server, _isKilled) = (Start(_namespace, _file, _arguments), false);
        await Eventually.TrueAsync(
            async () =>
            {
                if (_server.HasExited)
                {
                    _server.Dispose();
                    _server = Start(_namespace, _file, _arguments);
                }

                return await AnswersAsync();
            },
            "PostgreSQL answers again");
    }

    /// <summary>A fast shutdown. It waits for replication clients.</summary>
    public async Task StopAsync()
    {
        NpgsqlConnection.ClearAllPools();
        await RunAsync("kill", "-INT", $"{_server.Id}");
        await _server.WaitForExitAsync();
        _server.Dispose();
    }

    /// <summary>Stops the server, copies all its files, and starts it again.</summary>
    public Task SaveImageAsync() => CopyAsync("data", "image");

    public Task RestoreImageAsync() => CopyAsync("image", "data");

    public async ValueTask DisposeAsync()
    {
        if (!_isKilled)
            await StopAsync();

        _folder.Dispose();
    }

    /// <summary>A wrong folder in the variable fails the tests, so that a run for one version never tests another.</summary>
    private static string? FindBinaries() =>
        Environment.GetEnvironmentVariable("CLUSTER_POSTGRES") is { Length: > 0 } chosen ? chosen
        : OperatingSystem.IsWindows() ? null
        : FindInstalled();

    private static string? FindInstalled() =>
        (Directory.Exists("/usr/lib/postgresql")
            ? Directory.GetDirectories("/usr/lib/postgresql").Order().Select(version => Path.Combine(version, "bin"))
            : [])
        .Concat((Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator))
        .LastOrDefault(folder => File.Exists(Path.Combine(folder, "initdb")) && File.Exists(Path.Combine(folder, "postgres")));

    private static async Task<string> InitializeAsync()
    {
        var folder = new TemporaryFolder();
        AppDomain.CurrentDomain.ProcessExit += (_, _) => folder.Dispose();
        await OwnAsync(folder);
        using var initdb = Start(
            null, Path.Combine(FindBinaries()!, "initdb"),
            "-D", folder.File("data"), "-U", "postgres", "-A", "trust", "-E", "UTF8", "--no-sync");
        await WaitAsync(initdb);
        return folder.File("data");
    }

    /// <summary>PostgreSQL refuses to run as root, so the folder goes to the user that its package creates.</summary>
    private static Task OwnAsync(TemporaryFolder folder) =>
        Environment.UserName == "root" ? RunAsync("chown", "-R", "postgres", folder.Path) : Task.CompletedTask;

    private async Task CopyAsync(string from, string to)
    {
        await StopAsync();
        await RunAsync("rm", "-rf", _folder.File(to));
        await RunAsync("cp", "-a", _folder.File(from), _folder.File(to));
        await RestartAsync();
    }

    private async Task<bool> AnswersAsync()
    {
        try
        {
            await using var connection =
                new NpgsqlConnection($"Host={_address};Port={_port};Username=postgres;Database=postgres;Pooling=false");
            await connection.OpenAsync();
            return true;
        }
        catch (NpgsqlException)
        {
            return false;
        }
    }

    private static Process Start(string? networkNamespace, string file, params string[] arguments)
    {
        string[] inside = networkNamespace is null ? [] : ["ip", "netns", "exec", networkNamespace];
        string[] user = Environment.UserName == "root" ? ["setpriv", "--reuid", "postgres", "--regid", "postgres", "--clear-groups"] : [];
        string[] command = [.. inside, .. user, file, .. arguments];
        var start = new ProcessStartInfo(command[0], command[1..]);
        start.RedirectStandardOutput = start.RedirectStandardError = true;
        start.WorkingDirectory = Path.GetTempPath();
        var process = Process.Start(start)!;
        process.OutputDataReceived += (_, _) => { };
        process.ErrorDataReceived += (_, _) => { };
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        return process;
    }

    private static async Task RunAsync(string file, params string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(file, arguments))!;
        await WaitAsync(process);
    }

    private static async Task WaitAsync(Process process)
    {
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0,
            $"{process.StartInfo.FileName} {string.Join(' ', process.StartInfo.ArgumentList)} ended with {process.ExitCode}.");
    }
}
