using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Cluster.Hosting;

/// <summary>Connects a <see cref="RegisterConfiguration"/> to the host's client while the host starts.</summary>
internal sealed class ConfigurationLoader(
    RegisterConfiguration configuration, ClusterClient cluster, IOptions<ClusterClientOptions> options, TimeProvider time,
    ILogger<RegisterConfiguration> logger) : IHostedService
{
    public Task StartAsync(CancellationToken cancellationToken)
    {
        configuration.Follow(cluster.Registers, time, logger);
        return configuration.IsOptional
            ? Task.CompletedTask
            : configuration.WaitUntilLoadedAsync(options.Value.ConnectTimeout, time, cancellationToken);
    }

    public Task StopAsync(CancellationToken cancellationToken)
    {
        configuration.Stop();
        return Task.CompletedTask;
    }
}
