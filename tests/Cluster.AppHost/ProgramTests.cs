using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.Json;

namespace Cluster.AppHostTests;

/// <summary>The AppHost started with <c>dotnet run</c>, in a folder of its own.</summary>
public sealed class ProgramTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cluster-apphost-program-").FullName;

    [LongestFact]
    public async Task Published_Manifest_HasSilosDashboardAndStorage()
    {
        var file = Path.Combine(_folder, "manifest.json");

        var (exitCode, output) = await RunAsync(
            "--operation", "publish", "--publisher", "manifest", "--output-path", file, PublishTests.WithoutBuild);

        Assert.True(exitCode == 0, output);
        using var manifest = JsonDocument.Parse(await File.ReadAllBytesAsync(file, TestContext.Current.CancellationToken));
        var resources = manifest.RootElement.GetProperty("resources");
        Assert.Equal(
            ["cluster-objects", "dashboard", "pg", "redis", "silo-1", "silo-2", "silo-3"],
            resources.EnumerateObject().Where(resource => resource.Value.TryGetProperty("env", out _))
                .Select(resource => resource.Name).Order(StringComparer.Ordinal));
        var silo = resources.GetProperty("silo-2").GetProperty("env");
        Assert.Equal(
            ("silo-2", "Redis", "PostgresDatabase", "{grains.connectionString}"),
            (
                Of(silo, "Orleans__Name"), Of(silo, "Orleans__Clustering__ProviderType"),
                Of(silo, "Orleans__GrainStorage__Default__ProviderType"), Of(silo, "ConnectionStrings__grains")));
        var dashboard = resources.GetProperty("dashboard");
        Assert.Equal(
            ("{redis.connectionString}", null),
            (Of(dashboard.GetProperty("env"), "ConnectionStrings__redis"), Of(dashboard.GetProperty("env"), "ConnectionStrings__grains")));
        Assert.Equal("cluster-silo-2", Of(resources.GetProperty("silo-2").GetProperty("volumes")[0], "name"));
        Assert.Equal("{cluster-tls.value}", Of(silo, "Cluster__Tls__Secret"));
        Assert.Equal("{cluster-token.value}", Of(dashboard.GetProperty("env"), "Cluster__Dashboard__Token"));
        Assert.EndsWith("--appendonly yes", resources.GetProperty("redis").GetProperty("args")[1].GetString());
        Assert.True(dashboard.GetProperty("bindings").GetProperty("http").GetProperty("external").GetBoolean());
        Assert.Contains(
            "max_prepared_transactions=300",
            resources.GetProperty("pg").GetProperty("args").EnumerateArray().Select(argument => argument.GetString()));

        static string? Of(JsonElement settings, string name) => settings.TryGetProperty(name, out var value) ? value.GetString() : null;
    }

    [LongFact]
    public async Task Port_TakenByAnother_IsRefusedWithTheRemedy_AndTheDataFolderIsWhereOneStands()
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        var port = ((IPEndPoint)other.LocalEndpoint).Port;

        var (exitCode, output) = await RunAsync("--port", port.ToString(CultureInfo.InvariantCulture));

        Assert.Equal(
            (1, $"Port {port} is in use by another program. Stop that program, or choose another port with --port."),
            (exitCode, output.Trim()));
        Assert.True(Directory.Exists(Path.Combine(_folder, ".cluster", "logs")), $"{_folder}/.cluster was not made");
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private async Task<(int ExitCode, string Output)> RunAsync(params string[] arguments)
    {
        // The tests and the AppHost are both built into bin/CONFIGURATION/FRAMEWORK.
        var configuration = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;
        using var process = Process.Start(new ProcessStartInfo(
            "dotnet", ["run", "--no-build", "-c", configuration, "--project", Projects.AppHost.ProjectPath, "--", .. arguments])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            WorkingDirectory = _folder,
            Environment = { ["DOCKER_HOST"] = $"unix://{_folder}/none.sock" },
        })!;
        var output = process.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken);
        var errors = process.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);
        return (process.ExitCode, await output + await errors);
    }
}
