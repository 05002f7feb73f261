using System.Text.RegularExpressions;
using Cluster.Programs.Cli;

namespace Cluster.Programs.Packages;

/// <summary>Builds and runs the README's programs in empty folders, against the NuGet packages.</summary>
public sealed partial class ReadmeProgramTests : IAsyncLifetime
{
    /// <summary>The storage configuration that only a standalone silo needs.</summary>
    private const string Storage = ".UseSqlite(\"data\")";

    private readonly string _folder = Directory.CreateTempSubdirectory("cluster-readme-").FullName;
    private readonly ClusterCommand _cluster;
    private readonly PackedLibraries _libraries;

    public ReadmeProgramTests()
    {
        _cluster = new ClusterCommand(_folder);
        _libraries = new PackedLibraries(_folder);
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        if (File.Exists(Path.Combine(_folder, ".cluster", "apphost.json")))
            await _cluster.RunAsync("down");

        Directory.Delete(_folder, recursive: true);
    }

    [LongestFact]
    public async Task ProgramsOfTheReadme_OverPackagesInEmptyFolders_CompileAndSayWhatTheyDid()
    {
        var programs = CSharp().Matches(
            await File.ReadAllTextAsync(Path.Combine(ClusterCommand.Repository, "README.md"), TestContext.Current.CancellationToken));
        Assert.Equal(3, programs.Count); // AspireSolutionTests runs the second.
        var (ofClient, ofSilo) = (programs[0].Groups[1].Value, programs[2].Groups[1].Value);
        Assert.Contains(Storage, ofSilo);
        await _libraries.PackAsync(["Cluster", .. PackedLibraries.Silo]);
        var client = await _libraries.BuildAsync("Client", "Cluster.Client", ofClient);
        var alone = await _libraries.BuildAsync("Alone", "Cluster.Silo", ofSilo);
        var member = await _libraries.BuildAsync("Member", "Cluster.Silo", ofSilo.Replace(Storage, "", StringComparison.Ordinal));

        // A standalone silo needs no running cluster. Orleans' logs must not bury its output.
        var said = await PackedLibraries.DotnetAsync(Path.GetDirectoryName(alone)!, [], alone);
        Assert.Contains("Silos of this cluster: 1", said);
        Assert.DoesNotContain("info: Orleans", said);

        await _cluster.DocumentAsync(
            "up", "--detach", "--embedded", "--no-tour", "--silos", "1", "--project", ClusterCommand.Built("AppHost", "AppHost.dll"));
        var variables = (await _cluster.DocumentAsync("env")).EnumerateObject()
            .ToDictionary(variable => variable.Name, variable => variable.Value.GetString()!);
        var elsewhere = Directory.CreateDirectory(Path.Combine(Path.GetTempPath(), $"cluster-elsewhere-{Guid.NewGuid():N}")).FullName;
        try
        {
            // The output must contain no log lines.
            Assert.Equal("Rome leads with 45.", (await PackedLibraries.DotnetAsync(elsewhere, variables, client)).Trim());
            Assert.Contains("Silos of this cluster: 2", await PackedLibraries.DotnetAsync(elsewhere, variables, member));
        }
        finally
        {
            Directory.Delete(elsewhere, recursive: true);
        }
    }

    [GeneratedRegex(@"^```csharp\n(.*?)^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex CSharp();
}
