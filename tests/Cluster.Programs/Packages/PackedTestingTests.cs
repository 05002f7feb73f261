using System.Text.RegularExpressions;
using System.Xml.Linq;
using Cluster.Programs.Cli;

namespace Cluster.Programs.Packages;

/// <summary>Builds a user's existing applications and their unit tests in an empty folder, against the NuGet packages.</summary>
public sealed partial class PackedTestingTests
{
    private const string Web = """
        using Cluster;

        var builder = WebApplication.CreateBuilder(args);
        builder.Services.AddCluster(builder.Configuration);
        var app = builder.Build();
        app.MapGet("/", async (ClusterClient cluster) => (await cluster.Registers.Get<string>("motto").ReadAsync()).Value);
        app.Run();
        """;

    private const string Tests = """
        using Cluster;
        using Cluster.Testing;
        using Microsoft.AspNetCore.Mvc.Testing;
        using Microsoft.Extensions.DependencyInjection;
        using Microsoft.Extensions.Hosting;
        using Microsoft.Extensions.Options;
        using Orleans.Configuration;
        using Xunit;

        public sealed class ShopTests
        {
            FIRST_EXAMPLE

            [Fact]
            public async Task WebApplication_And_Sql_UseTheTestsCluster()
            {
                await using var cluster = await LocalCluster.StartAsync();
                await cluster.Client.Registers.Get<string>("motto").WriteAsync("ship it");
                await using var factory = new WebApplicationFactory<Program>();
                FACTORY_EXAMPLE

                Assert.Equal("ship it", await app.CreateClient().GetStringAsync("/"));
                Assert.Equal([42], await cluster.Client.Sql.QueryAsync<int>($"SELECT 6 * 7"));
            }

            [Fact]
            public async Task OrleansApplication_KeepsItsSettings()
            {
                var builder = Host.CreateApplicationBuilder();
                builder.UseOrleans(silo => silo
                    .UseLocalhostClustering(PORTS)
                    .AddMemoryGrainStorage("Default")
                    .Configure<ClusterMembershipOptions>(membership => membership.ProbeTimeout = TimeSpan.FromSeconds(7))
                    .AddCluster());
                using var host = builder.Build();
                await host.StartAsync();

                await using (var held = await host.Services.GetRequiredService<ClusterClient>().Locks.AcquireAsync("door"))
                    Assert.True(held.IsHeld);
                Assert.Equal(7, host.Services.GetRequiredService<IOptions<ClusterMembershipOptions>>().Value.ProbeTimeout.TotalSeconds);
                Assert.Equal(30, host.Services.GetRequiredService<IOptions<SiloMessagingOptions>>().Value.ResponseTimeout.TotalSeconds);
                await host.StopAsync();
            }
        }
        """;

    [LongestFact]
    public async Task ExamplesOfTheGuide_Pass_AndAnOrleansApplicationKeepsItsSettings()
    {
        using var folder = new TemporaryFolder();
        var packages = new PackedLibraries(folder.Path);
        await packages.PackAsync(
            ["Cluster", .. PackedLibraries.Silo, "Cluster.Query", "Cluster.Testing"]);
        var examples = CSharp().Matches(File.ReadAllText(Path.Combine(ClusterCommand.Repository, "docs", "hosting", "your-tests.md")))
            .Select(example => example.Groups[1].Value).ToList();
        var tests = Tests
            .Replace("FIRST_EXAMPLE", examples[0].Replace("using Cluster.Testing;", "", StringComparison.Ordinal), StringComparison.Ordinal)
            .Replace("FACTORY_EXAMPLE", examples.Single(code => code.Contains("factory.")), StringComparison.Ordinal)
            .Replace("PORTS", string.Join(", ", FreePorts.Take(2)), StringComparison.Ordinal);
        await packages.WriteAsync("Web", Web, ["Cluster.Client"], "Microsoft.NET.Sdk.Web");
        await packages.WriteAsync("Tests", tests, ["Cluster.Testing", "Cluster.Silo.Sql"], references: ["Web"]);
        await File.WriteAllTextAsync(
            folder.File("Tests/Directory.Build.targets"),
            $"""
            <Project>
              <ItemGroup>
                <PackageReference Include="xunit.v3" Version="{typeof(FactAttribute).Assembly.GetName().Version!.ToString(3)}" />
                <PackageReference Include="Microsoft.AspNetCore.Mvc.Testing" Version="{VersionOf("Microsoft.AspNetCore.Mvc.Testing")}" />
              </ItemGroup>
            </Project>
            """,
            TestContext.Current.CancellationToken);

        var said = await PackedLibraries.DotnetAsync(folder.File("Tests"), [], "run");

        Assert.Contains("Total: 3, Errors: 0, Failed: 0, Skipped: 0", said, StringComparison.Ordinal);
    }

    private static string VersionOf(string package) =>
        XDocument.Load(Path.Combine(ClusterCommand.Repository, "Directory.Packages.props")).Descendants("PackageVersion")
            .Single(entry => entry.Attribute("Include")?.Value == package).Attribute("Version")!.Value;

    [GeneratedRegex(@"^```csharp\n(.*?)^```", RegexOptions.Multiline | RegexOptions.Singleline)]
    private static partial Regex CSharp();
}
