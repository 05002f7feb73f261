using System.Collections;
using System.ComponentModel;
using System.Reflection;
using System.Text.RegularExpressions;
using Cluster.OrleansTransactions;
using Cluster.Security;
using Cluster.Silo;
using Cluster.Transactions.Postgres;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Hosting;

namespace Cluster.Tests.Docs;

/// <summary>docs/reference/configuration.md lists every configuration key, with its real default.</summary>
public sealed partial class ConfigurationTests
{
    /// <summary>The default column of the page, by key.</summary>
    private static readonly Dictionary<string, string> Page = Row()
        .Matches(File.ReadAllText(Path.Combine(Repository.Root, "docs", "reference", "configuration.md")))
        .ToDictionary(row => row.Groups[1].Value, row => row.Groups[2].Value);

    /// <summary>The options classes in the referenced assemblies, found by their constant <c>SectionName</c>.</summary>
    private static readonly Dictionary<Type, string> Sections =
        SiloAssemblies.WithClient.Append(typeof(PostgresRecoveryOptions).Assembly).Append(typeof(OrleansTransactionsOptions).Assembly)
            .SelectMany(assembly => assembly.GetTypes())
            .Select(type => type.GetField("SectionName"))
            .OfType<FieldInfo>()
            .ToDictionary(constant => constant.DeclaringType!, constant => (string)constant.GetRawConstantValue()!);

    private static readonly Dictionary<string, PropertyInfo> Keys = Sections.Keys
        .SelectMany(type => type.GetProperties())
        .Where(property => property.CanWrite || property.PropertyType.IsAssignableTo(typeof(IEnumerable)))
        .ToDictionary(property => $"{Sections[property.ReflectedType!]}:{property.Name}");

    /// <summary>The options classes of projects that this one does not reference. Their keys are read from the source.</summary>
    private static readonly Dictionary<string, string> Unreferenced = new()
    {
        ["AccessOptions"] = "Cluster:Dashboard",
        ["AccessUser"] = "Cluster:Dashboard:Users:NAME",
        ["OidcOptions"] = "Cluster:Dashboard:Oidc",
        ["PostgresOptions"] = "Cluster:Dashboard:Postgres",
        ["ClusterClientSettings"] = "Aspire:Cluster",
    };

    /// <summary>All C# files below src as one string, without comment lines.</summary>
    private static readonly string Source = string.Join('\n', Directory
        .EnumerateFiles(Path.Combine(Repository.Root, "src"), "*.cs", SearchOption.AllDirectories)
        .Where(file => !Path.GetRelativePath(Repository.Root, file).Split(Path.DirectorySeparatorChar).Any(part => part is "bin" or "obj"))
        .SelectMany(file => File.ReadLines(file))
        .Where(line => !line.TrimStart().StartsWith("//", StringComparison.Ordinal)));

    [Fact]
    public void Keys_OfOptionsClasses_AreExactlyThoseOnThePage()
    {
        var sections = Keys.Keys.Select(key => ConfigurationPath.GetParentPath(key)).ToHashSet();
        var documented = Page.Keys.Where(key => sections.Contains(ConfigurationPath.GetParentPath(key)));

        Assert.NotEmpty(Keys);
        Assert.Empty(Keys.Keys.Except(Page.Keys));
        Assert.Empty(documented.Except(Keys.Keys));
    }

    [Fact]
    public void Defaults_InBackticks_AreTheRealOnes()
    {
        var documented = Keys.Keys.Where(key => Page.TryGetValue(key, out var cell) && cell.StartsWith('`')).ToList();

        Assert.NotEmpty(documented);
        Assert.All(documented, key =>
        {
            var property = Keys[key];
            var shown = TypeDescriptor.GetConverter(property.PropertyType).ConvertFromInvariantString(Page[key].Trim('`'));
            var real = property.GetValue(CreateWithDefaults(property.ReflectedType!));
            Assert.True(Equals(shown, real), $"The default of {key} is {real}, not {Page[key]}.");
        });
    }

    [Fact]
    public void Keys_OfUnreferencedOptionsClasses_AreOnThePage() => Assert.All(Unreferenced.Keys, name =>
    {
        var body = Regex.Match(Source, $@"\bclass {name}\b.*?^\}}", RegexOptions.Multiline | RegexOptions.Singleline).Value;
        AssertOnPage(PublicProperty().Matches(body).Select(property => $"{Unreferenced[name]}:{property.Groups[1].Value}").ToList());
    });

    [Fact]
    public void Keys_NamedInTheSource_AreOnThePage() => AssertOnPage(
        KeyInSource().Matches(Source).Select(key => key.Value.Replace("__", ":", StringComparison.Ordinal)).Distinct().ToList());

    /// <summary>When this fails, give the new class a <c>SectionName</c>, or add it to <see cref="Unreferenced"/>.</summary>
    [Fact]
    public void Classes_BoundToConfiguration_AreAllChecked()
    {
        var bound = BindCall().Matches(Source).Select(call => call.Groups["type"].Value).ToList();

        Assert.NotEmpty(bound);
        Assert.Empty(bound.Except(Sections.Keys.Select(type => type.Name)).Except(Unreferenced.Keys));
    }

    [Fact]
    public void Values_SetInCodeBeforeAddCluster_OverrideTheConfiguration()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection(new Dictionary<string, string?>
        {
            ["Cluster:Locks:Lease"] = "00:00:20",
            ["Cluster:Locks:Authority"] = "00:00:07",
            ["Cluster:Data:Workers"] = "5",
        });
        builder.Services.Configure<ClusterDataOptions>(data => data.Workers = 3);
        builder.UseOrleans(silo => silo.AddClusterLocks(locks => locks.Lease = TimeSpan.FromSeconds(30)).AddClusterData());
        using var services = builder.Services.BuildServiceProvider();

        var read = services.GetRequiredService<IOptions<ClusterLocksOptions>>().Value;
        Assert.Equal((30, 7), (read.Lease.TotalSeconds, read.Authority.TotalSeconds));
        Assert.Equal(3, services.GetRequiredService<IOptions<ClusterDataOptions>>().Value.Workers);
    }

    /// <summary>A section counts as documented when one of its keys is.</summary>
    private static void AssertOnPage(List<string> keys)
    {
        Assert.NotEmpty(keys);
        Assert.All(keys, key => Assert.True(IsOnPage(key), $"Add {key} to docs/reference/configuration.md."));

        static bool IsOnPage(string key) => Page.Keys.Any(row => row == key || row.StartsWith($"{key}:", StringComparison.Ordinal));
    }

    private static object? CreateWithDefaults(Type options)
    {
        if (options != typeof(TlsSettings))
            return Activator.CreateInstance(options);

        // TLS settings exist only with their two required keys.
        var settings = new Dictionary<string, string?> { ["Cluster:Tls:CertificateFile"] = "a", ["Cluster:Tls:TrustedIssuers"] = "b" };
        return TlsSettings.From(new ConfigurationBuilder().AddInMemoryCollection(settings).Build());
    }

    [GeneratedRegex(@"^\| `([^`]+)` \| ([^|]*) \|", RegexOptions.Multiline)]
    private static partial Regex Row();

    [GeneratedRegex(@"public [^=(\n]+ (\w+) \{ get;")]
    private static partial Regex PublicProperty();

    [GeneratedRegex(@"\bCluster(?:(?::|__)[A-Z][A-Za-z0-9]*)+")]
    private static partial Regex KeyInSource();

    [GeneratedRegex(
        @"(?:AddSection|BeginFeature)<(?!TOptions)(?<type>\w+)|AddOptions<(?<type>\w+)>\(\)\s*\.Bind"
            + @"|Configure<(?<type>\w+)>\([\w.]*GetSection"
            + @"|GetSection\([^;]*?\)\s*\.Get<(?<type>[A-Z]\w+)>\(\)")]
    private static partial Regex BindCall();
}
