using System.Diagnostics;
using Cluster.Programs.Cli;

namespace Cluster.Programs.Packages;

/// <summary>Packs the libraries and the CLI, and creates projects that depend only on those packages.</summary>
internal sealed class PackedLibraries(string folder)
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(4);
    private static readonly string Configuration = new DirectoryInfo(AppContext.BaseDirectory).Parent!.Name;

    // Unique, so that NuGet never uses a cached package from an earlier run.
    public string Version { get; } = $"0.1.0-test.{DateTimeOffset.UtcNow.ToUnixTimeMilliseconds()}";

    /// <summary>The package <c>Cluster.Silo</c> and those that it depends on, except the client.</summary>
    public static string[] Silo { get; } =
    [
        "Cluster.Formats", "Cluster.Learning.Training", "Cluster.Silo.Core", "Cluster.Silo.Coordination", "Cluster.Silo.Data",
        "Cluster.Silo",
    ];

    public async Task PackAsync(params string[] projects)
    {
        foreach (var project in projects)
        {
            await DotnetAsync(
                ClusterCommand.Repository, [],
                "pack", Path.Combine("src", project), "--no-build", "--configuration", Configuration, "--output",
                Path.Combine(folder, "feed"), $"-p:PackageVersion={Version}");
        }

        foreach (var package in Directory.GetFiles(Path.Combine(folder, "feed"), "*.nupkg"))
            PackageContents.Check(package, GlobalPackages());

        await File.WriteAllTextAsync(
            Path.Combine(folder, "nuget.config"),
            """<configuration><packageSources><add key="cluster" value="feed" /></packageSources></configuration>""",
            TestContext.Current.CancellationToken);

        // Restore dependencies from the global packages folder, but keep the packages under test out of it.
        await File.WriteAllTextAsync(
            Path.Combine(folder, "Directory.Build.props"),
            $"""
            <Project>
              <PropertyGroup>
                <RestoreFallbackFolders>{GlobalPackages()}</RestoreFallbackFolders>
                <RestorePackagesPath>{Path.Combine(folder, "packages")}</RestorePackagesPath>
              </PropertyGroup>
            </Project>
            """,
            TestContext.Current.CancellationToken);
    }

    /// <summary>
    /// Makes a console project as <c>dotnet new console</c> and <c>dotnet add package</c> do, and builds it with warnings as errors.
    /// </summary>
    /// <returns>The program.</returns>
    public async Task<string> BuildAsync(string name, string package, string code)
    {
        await WriteAsync(name, code, [package]);
        await DotnetAsync(Path.Combine(folder, name), [], "build", "-warnaserror", "--output", "out");
        return Path.Combine(folder, name, "out", $"{name}.dll");
    }

    /// <summary>Writes a project with one source file, which uses our packages and projects beside it.</summary>
    public async Task WriteAsync(
        string name, string code, string[] packages, string sdk = "Microsoft.NET.Sdk", bool isProgram = true, string[]? references = null)
    {
        var project = Directory.CreateDirectory(Path.Combine(folder, name)).FullName;
        await File.WriteAllTextAsync(Path.Combine(project, "Program.cs"), code, TestContext.Current.CancellationToken);
        await File.WriteAllTextAsync(
            Path.Combine(project, $"{name}.csproj"),
            $"""
            <Project Sdk="{sdk}">
              <PropertyGroup>
                <OutputType>{(isProgram ? "Exe" : "Library")}</OutputType>
                <TargetFramework>net11.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
              </PropertyGroup>
              <ItemGroup>
                {string.Concat(packages.Select(ReferenceTo))}
                {string.Concat((references ?? []).Select(other => $"<ProjectReference Include='../{other}/{other}.csproj' />"))}
              </ItemGroup>
            </Project>
            """,
            TestContext.Current.CancellationToken);
    }

    /// <summary>A package of others has its version after a slash.</summary>
    private string ReferenceTo(string package) => package.Split('/') is [var name, var version]
        ? $"<PackageReference Include='{name}' Version='{version}' />"
        : $"<PackageReference Include='{package}' Version='{Version}' />";

    /// <summary>Runs <c>dotnet</c> and asserts that it succeeds.</summary>
    /// <returns>The standard output and standard error.</returns>
    public static async Task<string> DotnetAsync(
        string workingDirectory, IEnumerable<KeyValuePair<string, string>> variables, params string[] arguments)
    {
        var start = new ProcessStartInfo("dotnet", arguments)
        {
            WorkingDirectory = workingDirectory,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };

        // Build servers must not outlive the test.
        start.Environment["MSBUILDDISABLENODEREUSE"] = "1";
        start.Environment["UseSharedCompilation"] = "false";
        foreach (var (name, value) in variables)
            start.Environment[name] = value;

        using var process = Process.Start(start)!;
        var output = process.StandardOutput.ReadToEndAsync(CancellationToken.None);
        var error = process.StandardError.ReadToEndAsync(CancellationToken.None);
        try
        {
            await process.WaitForExitAsync(TestContext.Current.CancellationToken).WaitAsync(Limit, TestContext.Current.CancellationToken);
        }
        finally
        {
            if (!process.HasExited)
                process.Kill(entireProcessTree: true);
        }

        var text = await output + await error;
        Assert.True(process.ExitCode == 0, $"dotnet {string.Join(' ', arguments)} ended with {process.ExitCode}:\n{text}");
        return text;
    }

    private static string GlobalPackages() => Environment.GetEnvironmentVariable("NUGET_PACKAGES") is { Length: > 0 } set
        ? set
        : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");
}
