using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Dashboard;

namespace Cluster.Node;

/// <summary>Starts the counters of Orleans' dashboard when a page first asks for them. They are then collected every second.</summary>
internal sealed class DashboardCounters : IIncomingGrainCallFilter, ILifecycleParticipant<ISiloLifecycle>
{
    private const string Collector = "Orleans.Dashboard.DashboardHost";

    private Lazy<Task>? _started;

    /// <summary>Call this after <c>AddDashboard</c>. If the collector's registration is not found, it is not deferred.</summary>
    public static void Defer(IServiceCollection services)
    {
        // Activations, CPU and memory are still sampled from startup, at this interval.
        services.Configure<DashboardOptions>(dashboard => dashboard.CounterUpdateIntervalMs = 5000);
        var registered = services.SkipWhile(service => service.ServiceType.FullName != Collector)
            .FirstOrDefault(service => service.ServiceType == typeof(ILifecycleParticipant<ISiloLifecycle>));
        if (registered?.ImplementationFactory is { } create)
        {
            var counters = new DashboardCounters();
            services.Remove(registered);
            services.AddSingleton(provider => counters.Replace((ILifecycleParticipant<ISiloLifecycle>)create(provider)));
            services.AddSingleton<IIncomingGrainCallFilter>(counters);
        }
    }

    public void Participate(ISiloLifecycle lifecycle)
    {
        // The collector has a lifecycle of its own, which the first call starts.
    }

    public Task Invoke(IIncomingGrainCallContext context) =>
        _started is { } started && context.TargetId.IsSystemTarget() && context.MethodName == "GetCounters"
            ? InvokeAsync(started.Value, context)
            : context.Invoke();

    private static async Task InvokeAsync(Task started, IIncomingGrainCallContext context)
    {
        await started;
        await context.Invoke();
    }

    private ILifecycleParticipant<ISiloLifecycle> Replace(ILifecycleParticipant<ISiloLifecycle> participant)
    {
        if (participant.GetType().FullName != Collector)
            return participant;

        var lifecycle = new SiloLifecycleSubject(NullLogger<SiloLifecycleSubject>.Instance);
        participant.Participate(lifecycle);
        _started = new(() => Task.Run(() => lifecycle.OnStart()));
        return this;
    }
}
