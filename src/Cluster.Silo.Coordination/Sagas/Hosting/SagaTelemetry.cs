using System.Diagnostics;
using System.Diagnostics.Metrics;
using Cluster.Sagas;
using Cluster.Silo.Sagas.Protocol;

namespace Cluster.Silo.Sagas.Hosting;

/// <summary>The meter and the activity source <c>Cluster.Sagas</c>.</summary>
internal sealed class SagaTelemetry : IDisposable
{
    public const string Name = "Cluster.Sagas";

    private readonly Meter _meter;
    private readonly Counter<long> _started;
    private readonly Counter<long> _ended;
    private readonly Counter<long> _attempts;
    private readonly Counter<long> _takeovers;
    private readonly Counter<long> _messages;
    private readonly Histogram<double> _duration;
    private readonly Histogram<double> _attemptDuration;
    private long _driven;
    private long _failing;

    public SagaTelemetry(IMeterFactory meters)
    {
        _meter = meters.Create(Name);
        _started = _meter.CreateCounter<long>("cluster.sagas.started", "{saga}", "Sagas that were accepted, by kind.");
        _ended = _meter.CreateCounter<long>("cluster.sagas.ended", "{saga}", "Sagas that ended, by kind and outcome.");
        _attempts = _meter.CreateCounter<long>(
            "cluster.sagas.attempts", "{attempt}", "Attempts of steps, by kind, step, operation and outcome.");
        _takeovers = _meter.CreateCounter<long>(
            "cluster.sagas.takeovers", "{saga}", "Sagas that this silo took over from another silo or resumed after a restart.");
        _messages = _meter.CreateCounter<long>(
            "cluster.sagas.messages", "{message}", "Deliveries of saga messages, by outcome.");
        _meter.CreateObservableUpDownCounter(
            "cluster.sagas.driven", () => Volatile.Read(ref _driven), "{saga}", "Sagas that this silo drives now.");
        _meter.CreateObservableUpDownCounter(
            "cluster.outbox.failing", () => Volatile.Read(ref _failing), "{message}",
            "Messages of sagas and transactions that this silo has failed to deliver, and retries.");
        _duration = _meter.CreateHistogram<double>(
            "cluster.sagas.duration", "s", "Duration of sagas, from acceptance to completion, by kind and outcome.");
        _attemptDuration = _meter.CreateHistogram<double>(
            "cluster.sagas.attempt.duration", "s", "Duration of step attempts, by kind, step and outcome.");
    }

    public ActivitySource Activities { get; } = new(Name);

    public Activity? StartAttempt(SagaRecord saga, string id, DefinedStep step, SagaOperation operation, int attempt)
    {
        ActivityContext.TryParse(saga.TraceParent, null, out var parent);
        var activity = Activities.StartActivity(
            $"saga.{operation.ToString().ToLowerInvariant()} {step.Name}", ActivityKind.Internal, parent);
        activity?.SetTag("cluster.saga.id", id);
        activity?.SetTag("cluster.saga.kind", saga.Kind);
        activity?.SetTag("cluster.saga.step", step.Name);
        activity?.SetTag("cluster.saga.attempt", attempt);
        return activity;
    }

    /// <summary>Starts a saga's trace. Returns the trace parent for its steps.</summary>
    public string? BeginTrace(string kind)
    {
        using var activity = Activities.StartActivity($"saga {kind}");
        return (activity ?? Activity.Current)?.Id;
    }

    public void Started(string kind) => _started.Add(1, new TagList { { "kind", kind } });

    public void TakenOver() => _takeovers.Add(1);

    public void Driving(int change) => Interlocked.Add(ref _driven, change);

    public void Failing(int change) => Interlocked.Add(ref _failing, change);

    public void Ended(string kind, SagaState outcome, TimeSpan elapsed)
    {
        var tags = new TagList { { "kind", kind }, { "outcome", outcome.ToString() } };
        _ended.Add(1, tags);
        _duration.Record(elapsed.TotalSeconds, tags);
    }

    public void Attempted(string kind, DefinedStep step, SagaOperation operation, string outcome, TimeSpan elapsed)
    {
        var tags = new TagList { { "kind", kind }, { "step", step.Name }, { "operation", operation.ToString() }, { "outcome", outcome } };
        _attempts.Add(1, tags);
        _attemptDuration.Record(elapsed.TotalSeconds, tags);
    }

    public void Delivered(bool taken) => _messages.Add(1, new TagList { { "outcome", taken ? "taken" : "failed" } });

    public void Dispose()
    {
        _meter.Dispose();
        Activities.Dispose();
    }
}
