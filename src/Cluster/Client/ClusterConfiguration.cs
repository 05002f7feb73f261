using Cluster.Shared;
using Microsoft.Extensions.Configuration;

namespace Cluster.Client;

/// <summary>The settings that name a cluster, and where they were found.</summary>
internal sealed class ClusterConfiguration
{
    private const string ProviderTypeKey = "Orleans:Clustering:ProviderType";
    private const string ServiceKeyKey = "Orleans:Clustering:ServiceKey";
    private const string ClusterIdKey = "Orleans:ClusterId";

    private static readonly string[] SiloSections =
        ["Orleans:Reminders", "Orleans:GrainStorage", "Orleans:GrainDirectory", "Orleans:Endpoints"];

    /// <summary>The file that a local cluster writes for its clients, below its working directory.</summary>
    internal static readonly string ClientFile = Path.Combine(DefaultFolder.Name, "client.json");

    private ClusterConfiguration(IConfiguration settings, string source)
    {
        Settings = WithoutSiloSections(settings);
        Source = source;
        Validate();
    }

    public IConfiguration Settings { get; }

    /// <summary>For messages: "the configuration" or the path of a file.</summary>
    public string Source { get; }

    public static bool NamesCluster(IConfiguration configuration) => !string.IsNullOrEmpty(configuration[ProviderTypeKey]);

    public static ClusterException NotFound(string workingDirectory) => new(
        $"No cluster is configured: {ProviderTypeKey} is not set, and neither {workingDirectory} nor a folder above it holds " +
        $"{ClientFile}. Start a local cluster (`dotnet run --project AppHost`, or `cluster up`) and run this program " +
        $"in the same folder or below, or set {ClusterIdKey}, {ProviderTypeKey} (Redis or Sqlite), {ServiceKeyKey} " +
        "and the connection string that it names.");

    /// <summary>The cluster that the configuration names, or else the nearest local one; null when there is neither.</summary>
    public static ClusterConfiguration? Find(IConfiguration configuration, string workingDirectory)
    {
        if (NamesCluster(configuration))
            return new ClusterConfiguration(configuration, "the configuration");

        if (FindClientFile(workingDirectory) is not { } file)
            return null;

        try
        {
            // The host's settings take precedence over the file's, so that a single key can be overridden.
            var settings = new ConfigurationBuilder().AddJsonFile(file, optional: false).AddConfiguration(configuration).Build();
            return new ClusterConfiguration(settings, file);
        }
        catch (Exception failure) when (failure is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            throw new ClusterException(
                $"{file} names the cluster to connect to but cannot be read: "
                    + $"{failure.Message} Remove it, or start the cluster again to have it rewritten.",
                failure);
        }
    }

    /// <summary>
    /// Removes the silo-only sections, so that a client can use a silo's settings. Orleans would otherwise look for providers that the
    /// client does not have.
    /// </summary>
    public static IConfiguration WithoutSiloSections(IConfiguration settings) => Without(settings, SiloSections);

    public static IConfiguration Without(IConfiguration settings, string[] sections) => new ConfigurationBuilder()
        .AddInMemoryCollection(settings.AsEnumerable().Where(setting => !Array.Exists(
            sections, section => setting.Key.StartsWith(section, StringComparison.OrdinalIgnoreCase))))
        .Build();

    private static string? FindClientFile(string workingDirectory) => DefaultFolder.Candidates(workingDirectory)
        .Select(folder => Path.Combine(folder, Path.GetFileName(ClientFile))).FirstOrDefault(File.Exists);

    private void Validate()
    {
        var provider = Settings[ProviderTypeKey];
        if (string.IsNullOrEmpty(provider))
            throw new ClusterException($"{Source} does not set {ProviderTypeKey}; set it to Redis or Sqlite.");

        if (string.IsNullOrEmpty(Settings[ClusterIdKey]))
            throw new ClusterException($"{Source} sets {ProviderTypeKey} but not {ClusterIdKey}, the ID of the cluster to join.");

        var isOwn = provider is "Redis" or "Sqlite";
        if (isOwn && Settings[ServiceKeyKey] is { Length: > 0 } name && string.IsNullOrEmpty(Settings.GetConnectionString(name)))
        {
            throw new ClusterException(
                $"{Source} sets {ServiceKeyKey} to '{name}' but there is no connection string of that name; set ConnectionStrings:{name}.");
        }
    }
}
