using System.Collections.Concurrent;
using System.Diagnostics;

namespace Cluster.TestKit;

/// <summary>An object store for tests, on free loopback ports, with its data in a temporary folder.</summary>
internal sealed class ObjectServer : IAsyncDisposable
{
    public const string SeaweedFs = "weed";
    public const string MinIO = "minio";
    public const string Rclone = "rclone";
    public const string Azurite = "azurite-blob";

    public const string Bucket = "lake";
    public const string AccessKey = "clustertests";
    public const string SecretKey = "b25seSBmb3IgdGhlc2UgdGVzdHMh";

    private static readonly HttpClient Http = new();

    private readonly TemporaryFolder _folder = new();
    private readonly int[] _ports = FreePorts.Take(8);
    private readonly ConcurrentQueue<string?> _log = [];
    private readonly string _program;
    private readonly Process _server;

    private ObjectServer(string program)
    {
        // For the SDKs of this process and its children.
        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
        _program = program;
        Directory.CreateDirectory(_folder.File(Bucket));
        _server = Process.Start(new ProcessStartInfo(program, Arguments())
        {
            WorkingDirectory = _folder.Path,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment =
            {
                ["AWS_ACCESS_KEY_ID"] = AccessKey,
                ["AWS_SECRET_ACCESS_KEY"] = SecretKey,
                ["MINIO_ROOT_USER"] = AccessKey,
                ["MINIO_ROOT_PASSWORD"] = SecretKey,
                ["MINIO_UPDATE"] = "off",
                ["MINIO_BROWSER"] = "off",
                ["AZURITE_ACCOUNTS"] = $"{AccessKey}:{SecretKey}",
            },
        })!;
        _server.OutputDataReceived += (_, line) => _log.Enqueue(line.Data);
        _server.ErrorDataReceived += (_, line) => _log.Enqueue(line.Data);
        _server.BeginOutputReadLine();
        _server.BeginErrorReadLine();
    }

    public string Folder => _folder.Path;

    public string Endpoint => $"http://127.0.0.1:{_ports[0]}{(_program == Azurite ? $"/{AccessKey}" : "")}";

    public string Url => $"{(_program == Azurite ? "az" : "s3")}://{Bucket}";

    /// <summary>The configuration that makes the bucket a silo's store <c>main</c>.</summary>
    public Dictionary<string, string?> Settings => new()
    {
        ["Cluster:Stores:main:Url"] = Url,
        ["Cluster:Stores:main:Endpoint"] = Endpoint,
        ["Cluster:Stores:main:AccessKey"] = AccessKey,
        ["Cluster:Stores:main:SecretKey"] = SecretKey,
    };

    /// <summary><see cref="Settings"/> as environment variables.</summary>
    public Dictionary<string, string> Variables =>
        Settings.ToDictionary(setting => setting.Key.Replace(":", "__", StringComparison.Ordinal), setting => setting.Value!);

    public static string WhyNot(string program = SeaweedFs) => $"It needs {program} on the PATH, as .ci/run installs it.";

    /// <summary>Starts a server, or returns null if it is not installed. All but Azurite start with an empty bucket.</summary>
    public static async Task<ObjectServer?> TryStartAsync(string program = SeaweedFs)
    {
        if (!IsInstalled(program))
            return null;

        var server = new ObjectServer(program);
        try
        {
            await Eventually.TrueAsync(server.IsReadyAsync, () => $"{program} is ready: {string.Join('\n', server._log.TakeLast(20))}");
            return server;
        }
        catch
        {
            await server.DisposeAsync();
            throw;
        }
    }

    /// <summary>Runs rclone as a client of this server, whose bucket is <c>server:lake</c>. Skips the test without rclone.</summary>
    public async Task<string> RcloneAsync(params string[] arguments)
    {
        Assert.SkipUnless(IsInstalled(Rclone), WhyNot(Rclone));
        var remote = _program == Azurite
            ? $"type = azureblob\naccount = {AccessKey}\nkey = {SecretKey}"
            : $"type = s3\nprovider = Other\nregion = us-east-1\naccess_key_id = {AccessKey}\nsecret_access_key = {SecretKey}";
        using var folder = new TemporaryFolder();
        await File.WriteAllTextAsync(folder.File("rclone.conf"), $"[server]\n{remote}\nendpoint = {Endpoint}\n");
        var start = new ProcessStartInfo(Rclone, ["--config", folder.File("rclone.conf"), .. arguments]) { RedirectStandardError = true };
        start.RedirectStandardOutput = true;

        // rclone's S3 client does not start with this variable set. The server speaks plain HTTP.
        start.Environment.Remove("AWS_CA_BUNDLE");
        using var rclone = Process.Start(start)!;
        var output = rclone.StandardOutput.ReadToEndAsync();
        var errors = await rclone.StandardError.ReadToEndAsync();
        await rclone.WaitForExitAsync();
        Assert.True(rclone.ExitCode == 0, errors);
        return await output;
    }

    public async ValueTask DisposeAsync()
    {
        _server.Kill(entireProcessTree: true);
        await _server.WaitForExitAsync();
        _server.Dispose();
        _folder.Dispose();
    }

    private static bool IsInstalled(string program) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator).Any(folder => File.Exists(Path.Join(folder, program)));

    private string[] Arguments() => _program switch
    {
        SeaweedFs =>
        [
            "-logtostderr", "server", "-dir=.", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false", "-master.peers=none",
            "-volume.max=100", "-master.volumeSizeLimitMB=1024", "-volume.minFreeSpace=100MiB", "-s3", "-s3.port.iceberg=0",
            "-s3.localSocket=s3.sock", "-filer.localSocket=filer.sock",
            .. new[] { "s3", "filer", "master", "volume" }
                .SelectMany((part, i) => new[] { $"-{part}.port={_ports[i]}", $"-{part}.port.grpc={_ports[i + 4]}" }),
        ],
        MinIO => ["server", "--address", $"127.0.0.1:{_ports[0]}", "--certs-dir", ".certs", _folder.Path],
        Rclone => ["serve", "s3", "--addr", $"127.0.0.1:{_ports[0]}", "--auth-key", $"{AccessKey},{SecretKey}", "."],
        _ => ["--blobHost", "127.0.0.1", "--blobPort", $"{_ports[0]}", "--disableTelemetry", "--silent", "--skipApiVersionCheck"],
    };

    private async Task<bool> IsReadyAsync()
    {
        try
        {
            using var response = await Http.GetAsync(_program == MinIO ? $"{Endpoint}/minio/health/cluster" : Endpoint);
            if (_program != SeaweedFs)
                return (int)response.StatusCode < 500;

            // Writing through the filer creates the bucket, and shows that the volume server has joined.
            var file = $"http://127.0.0.1:{_ports[1]}/buckets/{Bucket}/ready";
            using var written = await Http.PutAsync(file, new StringContent("ready"));
            using var deleted = await Http.DeleteAsync(file);
            return written.IsSuccessStatusCode;
        }
        catch (HttpRequestException)
        {
            return false;
        }
    }
}
