using System.Diagnostics.Metrics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Schedules;

/// <summary>The gauges of all schedules. Every silo reports them, so an alert does not depend on the scheduler's silo.</summary>
internal sealed class ScheduleMetrics(IServiceProvider services, IMeterFactory meters, TimeProvider time, ILogger<ScheduleMetrics> logger)
    : ILifecycleParticipant<ISiloLifecycle>
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe<ScheduleMetrics>(ServiceLifecycleStage.Active, StartAsync);

    private static Measurement<long>[] Measure(ScheduleRecord record, long? value) =>
        value is { } known ? [new(known, new KeyValuePair<string, object?>("schedule", record.Definition.Name))] : [];

    private Task StartAsync(CancellationToken cancellationToken)
    {
        var store = services.GetRequiredService<ScheduleStore>();
        var records = new Sampler<List<ScheduleRecord>>("the schedules", Interval, (_, stop) => store.ListAsync(stop), time, logger);
        var meter = meters.Create("Cluster.Schedules");
        Add("cluster.schedule.failed", null, "1 if the last run did not succeed, or a run is being tried again.",
            record => record.FailedRun is null ? 0 : 1);
        Add("cluster.schedule.last_success_timestamp", "s", "When a run last succeeded, in Unix time.",
            record => record.LastSuccess?.ToUnixTimeSeconds());
        Add("cluster.schedule.overdue", "s", "The time since the second tick without a success; 0 while paused.",
            record => (long)record.OverdueBy(time.GetUtcNow()).TotalSeconds);
        return Task.CompletedTask;

        void Add(string name, string? unit, string description, Func<ScheduleRecord, long?> measure) => meter.CreateObservableGauge(
            name,
            () => (records.Take() ?? []).SelectMany(record => Measure(record, measure(record))),
            unit,
            description);
    }
}
