using System.Diagnostics.Metrics;
using System.Text.Json;
using Cluster.Silo.Streams.Hosting;
using Cluster.Streams;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Streams.Driving;

/// <summary>The gauges of all streams. Every silo reports them, so an alert does not depend on the silo of a stream's driver.</summary>
internal sealed class StreamMetrics(StreamFinder finder, IMeterFactory meters, TimeProvider time, ILogger<StreamMetrics> logger)
    : ILifecycleParticipant<ISiloLifecycle>
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);
    private static readonly string[] States = ["running", "blocked", "stopped", "failed", "unreachable"];

    public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe<StreamMetrics>(ServiceLifecycleStage.Active, StartAsync);

    private static string StateOf(StreamStatus status) => status switch
    {
        { State: StreamState.Failed } => "failed",
        { State: StreamState.Stopped } => "stopped",
        { Problem: not null, IsProblemOfCopies: false } => "blocked",
        _ => "running",
    };

    private static IEnumerable<Measurement<double>> CopiesOf(Sample stream) => stream.Status is { Copies: [_, ..] copies }
        ? Enum.GetValues<TableCopyState>().Select(
            state => stream.Measure(copies.Count(copy => copy.State == state), JsonNamingPolicy.SnakeCaseLower.ConvertName($"{state}")))
        : [];

    private Task StartAsync(CancellationToken cancellationToken)
    {
        var streams = new Sampler<Sample[]>("the streams", Interval, ReadAsync, time, logger);
        var meter = meters.Create("Cluster.Streams");
        Add("cluster.stream.state", null, "1 for the state that the stream is in, and 0 for the others.",
            stream => States.Select(state => stream.Measure(state == stream.State ? 1 : 0, state)));
        Add("cluster.stream.lag", "s", "How long a running stream has had unread events, or an epoch that does not end.",
            stream => stream.Status is { State: StreamState.Running, Lag: var lag } ? [stream.Measure(lag.TotalSeconds)] : []);
        Add("cluster.stream.copies", "{copy}", "The stream's copies of PostgreSQL's tables, by state.", CopiesOf);
        Add("cluster.stream.retained_log", "By", "The log that PostgreSQL keeps for the stream's replication slot.",
            stream => stream.Status?.RetainedLogBytes is { } bytes ? [stream.Measure(bytes)] : []);
        return Task.CompletedTask;

        void Add(string name, string? unit, string description, Func<Sample, IEnumerable<Measurement<double>>> measure) =>
            meter.CreateObservableGauge(name, () => (streams.Take() ?? []).SelectMany(measure), unit, description);
    }

    private async Task<Sample[]> ReadAsync(Sample[]? previous, CancellationToken cancellationToken)
    {
        var names = await finder.ListAsync(cancellationToken);
        return [.. (await Task.WhenAll(names.Select(ReadOneAsync))).OfType<Sample>()];

        async Task<Sample?> ReadOneAsync(string name)
        {
            try
            {
                return await finder.StatusAsync(name, cancellationToken) is { } status ? new(name, StateOf(status), status) : null;
            }
            catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
            {
                // A grain that cannot be activated throws whatever its storage threw. It must not hide the other streams.
                SamplerLog.Failed(logger, failure, $"the stream {name}");
                return new(name, "unreachable", previous?.FirstOrDefault(stream => stream.Name == name)?.Status);
            }
        }
    }

    /// <summary>A stream with its last known status.</summary>
    private sealed record Sample(string Name, string State, StreamStatus? Status)
    {
        private KeyValuePair<string, object?> Label => new("stream", Name);

        public Measurement<double> Measure(double value) => new(value, Label);

        public Measurement<double> Measure(double value, string state) => new(value, Label, new("state", state));
    }
}
