using Cluster.Registers;

namespace Cluster.Dashboard.Live;

/// <summary>Reads the registers, their statistics and the state of a partition drill.</summary>
internal sealed class RegisterWatch(ClusterConnection cluster, LiveState live, TimeProvider time, ILogger<RegisterWatch> logger)
    : PollingWatch<RegisterPicture>(cluster, live.Registers, History.Capacity, time, logger)
{
    /// <summary>The maximum number of registers in a reading.</summary>
    public const int MaxListed = 500;

    private readonly DrillFollower _drill = new();
    private readonly RegisterProbe _probe = new();
    private readonly Subscribers _probers = new();
    private Task _probing = Task.CompletedTask;

    /// <summary>Polls twice as often during a drill.</summary>
    protected override TimeSpan Pause => live.Registers.Current.Value?.Drill is { Phase: not PartitionPhase.Ended } ? Period / 2 : Period;

    /// <summary>Tries each consistency level once a second until the result is disposed.</summary>
    public IDisposable Probe() => _probers.Add();

    protected override async Task<RegisterPicture> ReadAsync(ClusterClient client, CancellationToken cancellationToken)
    {
        var registers = client.Registers;
        if (_probers.Any && _probing.IsCompleted)
            _probing = _probe.RunAsync(registers, cancellationToken);

        var listed = registers.ListAsync(limit: MaxListed, cancellationToken: cancellationToken);
        var counted = registers.StatisticsAsync(cancellationToken);
        var allows = registers.AllowsDrillsAsync(cancellationToken);
        var drill = _drill.ReadAsync(registers, cancellationToken);
        await Task.WhenAll(listed, counted, allows, drill);
        return new RegisterPicture(await listed, await counted, await allows) { Drill = await drill };
    }

    protected override void Record(DateTimeOffset now, RegisterPicture reading) => live.RegisterHistory.Add(now, reading.Statistics);

    protected override void Suspend() => live.RegisterHistory.Restart();
}
