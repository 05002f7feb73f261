using System.Xml.Linq;

namespace Cluster.Tests.Architecture;

/// <summary>
/// Checks the allowed project references: <c>Dashboard, Cli, samples -> Cluster &lt;- Cluster.Silo &lt;- Cluster.Node</c>.
/// </summary>
public sealed class ProjectReferenceTests
{
    private static readonly Dictionary<string, string[]> Allowed = new()
    {
        ["Cluster"] = ["Cluster.Analyzers"],
        ["Cluster.Analyzers"] = [],
        ["Cluster.Locks.RabbitMq"] = ["Cluster"],
        ["Cluster.Transactions.Postgres"] = ["Cluster"],
        ["Cluster.OrleansTransactions"] = ["Cluster"],
        ["Cluster.EntityFrameworkCore"] = ["Cluster.Transactions.Postgres"],
        ["Cluster.Formats"] = [],
        ["Cluster.Learning.Training"] = ["Cluster.Formats"],
        ["Cluster.Silo.Core"] = ["Cluster"],
        ["Cluster.Silo.Coordination"] = ["Cluster.Silo.Core"],
        ["Cluster.Silo.Data"] = ["Cluster.Silo.Core", "Cluster.Formats", "Cluster.Learning.Training"],
        ["Cluster.Silo"] = ["Cluster.Silo.Coordination", "Cluster.Silo.Data"],
        ["Cluster.Data.Kafka"] = ["Cluster.Silo"],
        ["Cluster.Stores.Azure"] = ["Cluster.Silo"],
        ["Cluster.Stores.S3"] = ["Cluster.Silo"],
        ["Cluster.Testing"] = ["Cluster.Silo"],
        ["Cluster.Learning.Media"] = ["Cluster.Silo"],
        ["Cluster.Learning.Onnx"] = ["Cluster.Silo"],
        ["Cluster.Learning.Torch"] = ["Cluster.Silo"],
        ["Cluster.Query"] = ["Cluster.Formats"],
        ["Cluster.Node"] =
        [
            "Cluster.Silo", "Cluster.Learning.Onnx", "Cluster.Query", "Cluster.Stores.Azure", "Cluster.Stores.S3", "Cluster",
            "ServiceDefaults",
        ],
        ["Cluster.LocalHosting"] = [],
        ["Cluster.Aspire.Hosting"] = ["Cluster.LocalHosting"],
        ["Cluster.Aspire.Client"] = ["Cluster"],
        ["Cluster.PgWire"] = [],
        ["Cluster.Dashboard"] = ["Cluster", "Cluster.LocalHosting", "Cluster.PgWire", "ServiceDefaults"],
        ["Cluster.Cli"] = ["Cluster", "Cluster.LocalHosting"],
        ["ServiceDefaults"] = [],
    };

    public static TheoryData<string> Projects() =>
        [.. Directory.EnumerateFiles(Path.Combine(Repository.Root, "src"), "*.csproj", SearchOption.AllDirectories)
            .Append(Path.Combine(Repository.Root, "ServiceDefaults", "ServiceDefaults.csproj"))
            .Select(file => Path.GetRelativePath(Repository.Root, file))];

    [Theory]
    [MemberData(nameof(Projects))]
    public void Project_ReferencesOthers_OnlyInTheDeclaredDirection(string project)
    {
        var name = Path.GetFileNameWithoutExtension(project);
        Assert.True(Allowed.ContainsKey(name), $"{project} is new: declare here which projects it may see.");
        Assert.Empty(References(project).Except(Allowed[name]));
    }

    [Theory]
    [InlineData("samples")]
    public void Sample_SeesTheClientLibraryServiceDefaultsAndOtherSamples_AndTheSiloLibraryWhereItHostsOne_AndNothingElse(string folder)
    {
        var projects = Directory.GetFiles(Path.Combine(Repository.Root, folder), "*.csproj", SearchOption.AllDirectories);
        Assert.NotEmpty(projects);
        Assert.All(projects, project => Assert.Empty(References(project)
            .Except(["Cluster", "ServiceDefaults", .. projects.Select(Path.GetFileNameWithoutExtension)])
            .Except(Path.GetFileName(project) == "Images.csproj" ? ["Cluster.Learning.Media"] : [])
            .Except(Path.GetFileName(project) == "Orders.csproj" ? ["Cluster.Silo", "Cluster.EntityFrameworkCore"] : [])
            .Except(Path.GetFileName(project) == "Bank.csproj" ? ["Cluster.Silo"] : [])));
    }

    [Fact]
    public void AppHost_LoadsNoExecutable_AndReferencesThemByProjectOnly()
    {
        var loaded = XDocument.Load(Path.Combine(Repository.Root, "AppHost", "AppHost.csproj"))
            .Descendants("ProjectReference")
            .Where(reference => reference.Attribute("IsAspireProjectResource")?.Value == "false")
            .Select(reference => reference.Attribute("Include")?.Value)
            .OfType<string>()
            .Select(Path.GetFileNameWithoutExtension);

        Assert.Equal(["Cluster.Aspire.Hosting"], loaded);
    }

    [Theory]
    [InlineData("Cluster.sln")]
    [InlineData(".ci/All.slnx")]
    public void EveryProject_IsInTheSolution(string name)
    {
        var solution = File.ReadAllText(Path.Combine(Repository.Root, name)).Replace('\\', '/');
        var projects = new[] { "src", "tests", "samples", "benchmarks", "AppHost", "ServiceDefaults" }
            .SelectMany(folder => Directory.EnumerateFiles(Path.Combine(Repository.Root, folder), "*.csproj", SearchOption.AllDirectories))
            .Select(file => Path.GetRelativePath(Repository.Root, file).Replace('\\', '/'));

        Assert.All(projects, project => Assert.Contains(project, solution, StringComparison.Ordinal));
    }

    private static IEnumerable<string> References(string project) =>
        XDocument.Load(Path.Combine(Repository.Root, project))
            .Descendants("ProjectReference")
            .Select(reference => reference.Attribute("Include")?.Value)
            .OfType<string>()
            .Select(path => Path.GetFileNameWithoutExtension(path.Replace('\\', '/')));
}
