using Orleans.Dashboard;

namespace Cluster.Node;

/// <summary>Starts the counters of Orleans' dashboard when a page first asks for them. They are then collected every second.</summary>
internal sealed class DashboardCounters(Func<IHostedService> collector) : IIncomingGrainCallFilter
{
    private readonly Lazy<Task> _started = new(() => Task.Run(() => collector().StartAsync(CancellationToken.None)));

    /// <summary>Call this after <c>AddDashboard</c>. If Orleans renames its collector, that runs from the start.</summary>
    public static void Defer(IServiceCollection services)
    {
        // This is the interval of the activations, processor and memory that it samples from the start.
        services.Configure<DashboardOptions>(dashboard => dashboard.CounterUpdateIntervalMs = 5000);
        var hosted = services.FirstOrDefault(
            service => service is { IsKeyedService: false, ImplementationType.FullName: "Orleans.Dashboard.DashboardHost" });
        if (hosted?.ImplementationType is { } type)
        {
            services.Remove(hosted);
            services.AddSingleton(type);
            services.AddSingleton<IIncomingGrainCallFilter>(
                provider => new DashboardCounters(() => (IHostedService)provider.GetRequiredService(type)));
        }
    }

    public Task Invoke(IIncomingGrainCallContext context) =>
        context.MethodName is "GetCounters" or "GetExtendedProperties" && context.TargetId.IsSystemTarget()
            ? StartAndInvokeAsync(context)
            : context.Invoke();

    private async Task StartAndInvokeAsync(IIncomingGrainCallContext context)
    {
        await _started.Value;
        await context.Invoke();
    }
}
