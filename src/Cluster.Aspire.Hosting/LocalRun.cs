using Cluster.LocalHosting.Control;
using Cluster.LocalHosting.Engine;
using Cluster.LocalHosting.Logs;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using PortAllocator = Cluster.LocalHosting.Processes.PortAllocator;

namespace Cluster.AspireHosting;

/// <summary>One run of a cluster on this machine, and the data folder that it holds.</summary>
internal sealed class LocalRun
{
    private LocalRun(string folder, IConfiguration configuration)
    {
        Folder = DataFolder.Open(folder);
        Secret = Folder.ReadSecret(configuration);
        Logs = new LogStore(Folder.Logs, TimeProvider.System);
    }

    public DataFolder Folder { get; }

    /// <summary>Null if the configuration turns the secret off.</summary>
    public string? Secret { get; }

    public LogStore Logs { get; }

    public PortAllocator Ports { get; } = new();

    public DateTimeOffset StartedAt { get; } = TimeProvider.System.GetUtcNow();

    /// <summary>How to reach the control API. It is known before the first resource starts.</summary>
    public ControlInfo? Control { get; set; }

    /// <summary>Takes the data folder, and adds the control API and the services that restart and drain silos.</summary>
    /// <exception cref="LocalHosting.Processes.CannotStartException">Another AppHost holds the folder, or it cannot be written.</exception>
    public static LocalRun Open(IDistributedApplicationBuilder builder, string folder)
    {
        var run = new LocalRun(folder, builder.Configuration);

        // Higher ports are allocated to silos and servers without Aspire's knowledge.
        builder.Configuration["DcpPublisher:ProxylessEndpointPortRangeEnd"] ??= "19999";
        builder.Services
            .AddSingleton(run)
            .AddSingleton<LocalApplication>()
            .AddHostedService<LocalLifetime>()
            .AddRetryingHealthChecks(builder.Resources)
            .Configure<HostOptions>(host => host.ShutdownTimeout = LocalLifetime.StopTimeout);
        return run;
    }

    /// <summary>The run that <paramref name="builder"/> describes; null when the application is only published.</summary>
    public static LocalRun? Of(IDistributedApplicationBuilder builder) => builder.Instance<LocalRun>();
}
