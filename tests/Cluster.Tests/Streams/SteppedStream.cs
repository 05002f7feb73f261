using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;
using Cluster.Streams.Testing;

namespace Cluster.Tests.Streams;

/// <summary>An in-memory stream on one silo. The test advances its clock and epochs.</summary>
internal sealed class SteppedStream : IStreamSilos, IStreamDocuments
{
    private readonly Dictionary<string, byte[]> _documents = [];
    private readonly SimulatedEvents _events;
    private readonly StreamRules _rules;
    private StreamCode _code;
    private StreamPlan? _plan;
    private StreamMember _member = null!;
    private StreamDriver _driver = null!;
    private StreamSinks _sinks = null!;
    private Task _driving = Task.CompletedTask;
    private TaskCompletionSource _interval = new();
    private string _stored = JsonSerializer.Serialize(new StreamRecord());
    private long _now = new DateTime(2026, 1, 1).Ticks;

    public SteppedStream(SimulatedEvents events, params Node[] outputs)
        : this(events, StreamRules.Standard, outputs)
    {
    }

    public SteppedStream(SimulatedEvents events, StreamRules rules, params Node[] outputs)
    {
        (_events, _rules, _code) = (events, rules, CodeOf(outputs));
        Restart();
    }

    public StreamRecord Record => _driver.Record;

    public EpochReport Report => _driver.Reports[0];

    public IReadOnlyList<string> Active => ["silo"];

    public bool IsStopping => false;

    /// <summary>Whether each <see cref="Restart"/> follows a crash of the silo, and not a graceful stop.</summary>
    public bool CountsCrashes { get; set; }

    public static Node Output<T>(EventStream<T> results) => results.OutputOf(new SimulatedSink<T>());

    public bool HasCrashed(string silo) => CountsCrashes;

    public static StreamCode CodeOf(Node[] outputs) => StreamCode.Read(StreamCode.Write(outputs, out var assemblies), assemblies);

    /// <summary>
    /// Simulates a crash and a restart from storage, optionally with a changed record or a new build of the same operators.
    /// </summary>
    public void Restart(Func<StreamRecord, StreamRecord>? change = null, params Node[] outputs)
    {
        var record = JsonSerializer.Deserialize<StreamRecord>(_stored)!;
        _code = outputs.Length > 0 ? CodeOf(outputs) : _code;
        (_member, _sinks) = (new StreamMember(_code, _events, this, () => _now, _rules), new StreamSinks(_code, _events));
        _driver = new StreamDriver(change?.Invoke(record) ?? record, this, StreamRules.Standard);
        _driving = Task.Run(() => Task.FromResult(_driver.RunAsync())).Result;
    }

    /// <summary>Upgrades to another build, unless that would drop state.</summary>
    /// <returns>The reasons for a refusal, or null.</returns>
    public string? Upgrade(params Node[] outputs)
    {
        var before = _plan ?? new("stepped", "", null) { Pieces = StreamPieces.Of(_code) };
        var change = new PlanChange(before, ClusterStreams.PlanOf(before.Name, outputs, out var assemblies));
        if (change.Dropped.Count > 0)
            return string.Join(' ', change.Differences);

        (_plan, var record) = change.Apply(JsonSerializer.Deserialize<StreamRecord>(_stored)!);
        _code = StreamCode.Read(PipelinePlan.Read(_plan.Pipeline), assemblies, _plan);
        Restart(_ => record);
        return null;
    }

    /// <summary>Restarts with the pieces that an earlier release would have stored for a pipeline.</summary>
    public void ChangePieces(Func<StreamPiece, StreamPiece> change, params Node[] outputs)
    {
        var plan = ClusterStreams.PlanOf("stepped", outputs, out var assemblies);
        _plan = plan with { Pieces = [.. plan.Pieces.Select(change)] };
        _code = StreamCode.Read(PipelinePlan.Read(_plan.Pipeline), assemblies, _plan);
        Restart();
    }

    /// <summary>Runs epochs. Before each one, advances the clock and reads all parts.</summary>
    public void Run(int epochs = 3, double seconds = 1) => Task.Run(async () =>
    {
        for (; epochs > 0 && !_driving.IsCompleted; epochs--)
        {
            _now += TimeSpan.FromSeconds(seconds).Ticks;
            for (var part = 0; part < _member.PartCount; part++)
                await _member.ReadAsync(part, int.MaxValue, default);

            _interval.SetResult();
        }

        await (_driving.IsCompleted ? _driving : Task.CompletedTask);
    }).GetAwaiter().GetResult();

    public Task WriteAsync(string name, byte[] content) => Task.FromResult(_documents[name] = content);

    public Task<byte[]> ReadAsync(string name) => Task.FromResult(_documents[name]);

    public Task<bool> SaveAsync(StreamRecord record)
    {
        _stored = JsonSerializer.Serialize(record);
        return Task.FromResult(true);
    }

    public Task DeleteAsync(IReadOnlyList<string> documents) => Task.FromResult(documents.Count(_documents.Remove));

    public Task<IReadOnlyList<AssignedPart>> FindPartsAsync() => _member.FindPartsAsync(default);

    public Task<SinkEpochs> LastPublishedAsync() => _sinks.LastPublishedAsync(default);

    public async Task<(bool IsReplaced, Refusal? Refusal)> PublishAsync(StreamRecord record, bool letters)
    {
        Refusal? refusal = null;
        foreach (var output in _sinks.Outputs(letters))
            refusal ??= await _sinks.PublishAsync(output, record, [.. record.Results.Select(name => _documents[name])], default);

        return (false, refusal);
    }

    /// <summary>Opens the share twice, because a driver retries the call after a slow start.</summary>
    public async Task<ShareAnswer> OpenAsync(string silo, StreamShare share)
    {
        _member.OpenAsync(share).Ignore();
        Assert.True(await _member.OpenAsync(share));
        return new(true);
    }

    public Task<EpochReport?> EndAsync(string silo, EpochEnd end) => _member.EndAsync(end);

    public Task LeftAsync(IReadOnlyList<string> silos) => new TaskCompletionSource().Task;

    public Task WaitForEpochAsync() => (_interval = new()).Task;
}
