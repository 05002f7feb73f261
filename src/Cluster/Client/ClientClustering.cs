using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.Messaging;

namespace Cluster.Client;

/// <summary>
/// Decides how a client finds its cluster: from code, else from configuration, else from a local cluster's file. Code can set clustering
/// after <c>AddCluster</c>, so the result is final only when the host is built.
/// </summary>
internal sealed class ClientClustering : IConfigurationValidator
{
    private const string Remedy = "Call UseOrleansClient with its clustering before AddCluster.";

    private readonly IServiceCollection _services;
    private readonly IConfiguration _configuration;
    private readonly ClusterConfiguration? _named;
    private readonly string _workingDirectory;
    private readonly bool _isConfigured;
    private ServiceDescriptor? _gatewaysOfFile;

    public ClientClustering(IServiceCollection services, IConfiguration configuration, string workingDirectory)
    {
        (_services, _configuration, _workingDirectory) = (services, configuration, workingDirectory);
        _isConfigured = ClusterConfiguration.NamesCluster(configuration);
        _named = Gateways is null ? ClusterConfiguration.Find(configuration, workingDirectory) : null;
        Settings = _named?.Settings ?? ClusterConfiguration.WithoutSiloSections(configuration);
    }

    public IConfiguration Settings { get; }

    /// <summary>Whether the program sets clustering in code.</summary>
    public bool IsInCode => !_isConfigured && Gateways != _gatewaysOfFile;

    /// <summary>Like <see cref="Settings"/>, but without a local cluster's file if the program does not connect to that cluster.</summary>
    public IConfiguration SettingsInUse => IsInCode ? _configuration : Settings;

    /// <summary>The source of the cluster settings, for logs and error messages.</summary>
    public string Source => IsInCode ? "the program" : _named?.Source ?? "the configuration";

    private bool HasFile => _named is not null && !_isConfigured;

    private ServiceDescriptor? Gateways => _services.LastOrDefault(service => service.ServiceType == typeof(IGatewayListProvider));

    /// <summary>Adds an Orleans client, or configures the one that the program has added.</summary>
    public void AddClient(Action<IClientBuilder> configure)
    {
        _services.AddSingleton(this);
        _services.Insert(0, ServiceDescriptor.Singleton<IConfigurationValidator>(this));
        if (!HasFile)
        {
            _services.AddOrleansClient(Settings, configure);
            return;
        }

        // The file's cluster and service IDs are only defaults. They are ignored if the program later sets clustering in code.
        _services.AddOrleansClient(ClusterConfiguration.Without(Settings, ["Orleans:ClusterId", "Orleans:ServiceId"]), configure);
        _gatewaysOfFile = Gateways;
        _services.AddDefaults<ClusterOptions, ClientClustering>(
            (cluster, _) => SettingsInUse.GetSection("Orleans").Bind(cluster));
    }

    public void ValidateConfiguration()
    {
        if (Gateways is not { } gateways)
        {
            throw _named is null ? ClusterConfiguration.NotFound(_workingDirectory) : new ClusterException(
                $"The Orleans client was added before AddCluster and without clustering, so it does not use the cluster that {Source} "
                + "names. Call AddCluster first, or set clustering in UseOrleansClient.");
        }

        // The file's certificates and Redis connection cannot be unregistered.
        if (IsInCode && _gatewaysOfFile is not null
            && (gateways.ImplementationType == _gatewaysOfFile.ImplementationType
                || (Settings.GetSection("Cluster:Tls").Exists() && !_configuration.GetSection("Cluster:Tls").Exists())))
        {
            throw new ClusterException($"AddCluster took the settings of {_named!.Source}, and then the program set clustering. {Remedy}");
        }
    }
}
