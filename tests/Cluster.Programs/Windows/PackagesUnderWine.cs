using System.IO.Compression;
using System.Runtime.Versioning;
using Cluster.Programs.Packages;

namespace Cluster.Programs.Windows;

/// <summary>The packed CLI and client, with scripts that run them on Linux and as Windows programs.</summary>
[SupportedOSPlatform("linux")]
public sealed class PackagesUnderWine : IAsyncLifetime
{
    private static readonly string? Runtime = Environment.GetEnvironmentVariable("CLUSTER_WINE");

    private readonly TemporaryFolder _folder = new();
    private Task? _packing;

    public PackagesUnderWine() => Packages = new PackedLibraries(_folder.Path);

    /// <summary>Kills processes by their IDs, as Stop-Process does. Wine's taskkill would give them the exit code 0.</summary>
    public string Kill { get; private set; } = "";

    public string WindowsCli => _folder.File("windows-cli");

    public string LinuxCli => _folder.File("linux-cli");

    private PackedLibraries Packages { get; }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    /// <summary>Packs on first use, and returns an empty folder whose name has a space, a quote and an umlaut.</summary>
    public async Task<string> NewFolderAsync()
    {
        Assert.SkipWhen(string.IsNullOrEmpty(Runtime), "It needs CLUSTER_WINE, as '.ci/full windows' sets it up.");
        await (_packing ??= PackAsync());
        return Directory.CreateDirectory(_folder.File($"{Guid.NewGuid():N}/Jörg's shop")).FullName;
    }

    /// <summary>Builds a client, and returns a script that runs it under Wine.</summary>
    public async Task<string> BuildAsync(string name, string code) =>
        WriteScript($"run-{name}", UnderWine(await Packages.BuildAsync(name, "Cluster.Client", code)));

    public ValueTask DisposeAsync()
    {
        _folder.Dispose();
        return ValueTask.CompletedTask;
    }

    /// <summary>Every process under Wine inherits standard error, so a pipe would stay open as long as the cluster runs.</summary>
    private static string UnderWine(string assembly) => $"""
        trap : INT
        errors=$(mktemp)
        '{Runtime}/dotnet' 'Z:{assembly}' "$@" 2>"$errors"
        code=$?; cat "$errors" >&2; rm "$errors"; exit $code
        """;

    private async Task PackAsync()
    {
        await Packages.PackAsync("Cluster.Cli", "Cluster");
        await ZipFile.ExtractToDirectoryAsync(_folder.File($"feed/Cluster.Cli.{Packages.Version}.nupkg"), _folder.File("tool"));
        var cli = _folder.File("tool/tools/net11.0/any/Cluster.Cli.dll");
        WriteScript("windows-cli", UnderWine(cli));
        Kill = await BuildAsync("Kill", "Array.ForEach(args, id => System.Diagnostics.Process.GetProcessById(int.Parse(id)).Kill());");
        WriteScript("linux-cli", $"""exec dotnet '{cli}' "$@" """);
    }

    private string WriteScript(string name, string command)
    {
        var path = _folder.Write(name, $"#!/bin/sh\n{command}\n");
        File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        return path;
    }
}
