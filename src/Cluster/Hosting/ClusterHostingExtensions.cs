using Cluster;
using Cluster.Hosting;
using Cluster.Locks;
using Cluster.Schedules;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Extension methods that add leader services, schedules and configuration to a host. Call them after <c>AddCluster</c>.</summary>
public static class ClusterHostingExtensions
{
    /// <summary>
    /// Runs a background service in only one of the hosts that register it. Each term of office gets a new instance in its own service
    /// scope. The instance's stopping token is canceled when the host loses the lead, and another host then starts one.
    /// </summary>
    /// <remarks>
    /// The service can inject <see cref="Leadership"/>. A paused process may go on for a moment after it was replaced, so pass
    /// <see cref="Leadership.Term"/> to whatever only the leader may change. If the service returns, the host keeps the lead. If it throws,
    /// the host resigns, and treats the exception as that of any background service.
    /// </remarks>
    /// <param name="services">The host's services.</param>
    /// <param name="election">The name of the election. The default is the full name of the class.</param>
    public static IServiceCollection AddLeaderService<TService>(this IServiceCollection services, string? election = null)
        where TService : BackgroundService
    {
        RequireCluster(services);
        services.TryAddScoped<LeaderTerm>();
        services.TryAddScoped(provider => provider.GetRequiredService<LeaderTerm>().Leadership
            ?? throw new InvalidOperationException("Leadership exists only in the scope of a service of AddLeaderService."));
        return services.AddSingleton<IHostedService>(provider =>
            ActivatorUtilities.CreateInstance<LeaderRunner<TService>>(provider, election ?? typeof(TService).FullName!));
    }

    /// <summary>
    /// Sets a schedule when the host has started. The silos then run it, also while this host is down. If they refuse the definition, the
    /// host stops.
    /// </summary>
    /// <seealso cref="ClusterSchedules.SetAsync"/>
    public static IServiceCollection AddSchedule(this IServiceCollection services, ScheduleDefinition schedule)
    {
        RequireCluster(services);
        ArgumentNullException.ThrowIfNull(schedule);
        return services.AddSingleton<IHostedService>(provider => ActivatorUtilities.CreateInstance<ScheduleSetter>(provider, schedule));
    }

    /// <summary>
    /// Adds the registers under a prefix to the host's configuration, and reloads it when they change. With the prefix <c>config/</c>, the
    /// register <c>config/Shop/Discount</c> is the key <c>Shop:Discount</c>. The last values stay while the cluster is unreachable,
    /// and a key keeps its last good value if the host's options cannot bind or validate the new one.
    /// </summary>
    /// <remarks>
    /// The values arrive while the host starts, before the hosted services that are registered later. Read them with
    /// <c>IOptionsMonitor</c> or <c>IOptionsSnapshot</c>. For values that the program needs sooner, use <see cref="AddClusterRegisters"/>.
    /// </remarks>
    /// <param name="builder">The host's builder.</param>
    /// <param name="prefix">The prefix of the registers' names. If it ends in a letter or a digit, a slash is added.</param>
    /// <param name="optional">
    /// Whether the host starts without the values, which then follow. Otherwise its start waits for them, and fails after
    /// <see cref="ClusterClientOptions.ConnectTimeout"/>.
    /// </param>
    public static IHostApplicationBuilder AddClusterConfiguration(
        this IHostApplicationBuilder builder, string prefix, bool optional = false)
    {
        ArgumentNullException.ThrowIfNull(builder);
        RequireCluster(builder.Services);
        var registers = new RegisterConfiguration(prefix) { IsOptional = optional };
        builder.Configuration.Add(registers);
        builder.Services.AddSingleton<IHostedService>(provider =>
        {
            registers.Binders = BoundOptions.Of(builder.Services, provider);
            return ActivatorUtilities.CreateInstance<ConfigurationLoader>(provider, registers);
        });
        return builder;
    }

    /// <summary>
    /// Adds the registers under a prefix as <see cref="AddClusterConfiguration"/> does, but through a client that is already connected. The
    /// values are there when this method returns. They follow the registers until the configuration is disposed.
    /// </summary>
    /// <exception cref="ClusterException">The registers could not be listed.</exception>
    public static IConfigurationBuilder AddClusterRegisters(this IConfigurationBuilder builder, ClusterClient cluster, string prefix)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(cluster);
        var registers = new RegisterConfiguration(prefix);
        registers.LoadNow(cluster.Registers);
        return builder.Add(registers);
    }

    private static void RequireCluster(IServiceCollection services)
    {
        ArgumentNullException.ThrowIfNull(services);
        if (!services.Any(service => service.ServiceType == typeof(ClusterClient)))
            throw new InvalidOperationException("Call AddCluster first, so that the host connects before this service starts.");
    }
}
