using Cluster.Registers;
using Cluster.Registers.Calling;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Registers.Messages;
using Microsoft.Extensions.Logging;
using Orleans.Serialization;

namespace Cluster.Silo.Registers.Drills;

/// <summary>
/// One partition drill. It continuously sends strong and eventual operations to each silo, as a client would. It cuts the links between two
/// sides, restores them, and continues until all silos read the same value. Thread-safe.
/// </summary>
internal sealed class PartitionRun(
    IReadOnlyDictionary<string, IReplicaHost> hosts, IReadOnlyList<string> cutOff, TimeSpan cutFor, Serializer serializer,
    TimeProvider time, ILogger logger)
{
    /// <summary>The register of the strong operations and that of the eventual ones.</summary>
    public const string StrongName = "partition drill/strong";

    /// <inheritdoc cref="StrongName"/>
    public const string EventualName = "partition drill/eventual";

    private const int MaxSamples = 20_000;
    private const int CutAttempts = 10;

    private static readonly TimeSpan OperationInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan OpTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan WarmUpDuration = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan ConvergenceTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan CoolDownDuration = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How much longer a cut lasts if its silo misses the request to heal. Silos start their cuts at different times, and no cut may expire
    /// before the others are healed.
    /// </summary>
    private static readonly TimeSpan CutMargin = TimeSpan.FromSeconds(5);

    /// <summary>The time to live of the drill's values.</summary>
    private static readonly TimeSpan Kept = TimeSpan.FromMinutes(10);

    private readonly Lock _gate = new();
    private readonly List<PartitionSample> _samples = [];
    private readonly Dictionary<string, (TimeSpan Began, string? Value)> _lastRead = new(StringComparer.Ordinal);
    private readonly DateTimeOffset _startedAt = time.GetUtcNow();
    private readonly long _began = time.GetTimestamp();
    private readonly Guid _client = Guid.NewGuid();
    private PartitionPhase _phase;
    private TimeSpan? _cutAt;
    private TimeSpan? _healedAt;
    private TimeSpan? _agreedAt;
    private TimeSpan? _endedAt;
    private string? _problem;
    private long _ops;
    private long _writes;

    public bool IsOver
    {
        get
        {
            lock (_gate)
                return _phase == PartitionPhase.Ended;
        }
    }

    private TimeSpan Now => time.GetElapsedTime(_began);

    /// <summary>Runs all phases. Never throws; <see cref="Describe"/> reports failures.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var callers = hosts.SelectMany(host => Callers(host.Key, new SiloRoute(host.Value, () => Now), end.Token)).ToList();
        try
        {
            await Task.Delay(WarmUpDuration, time, stopping);
            await CutAsync(stopping);
            Enter(PartitionPhase.Cut);
            await Task.Delay(cutFor, time, stopping);
            Enter(PartitionPhase.Healed);
            await HealAsync();
            await AgreeAsync(stopping);
            await Task.Delay(CoolDownDuration, time, stopping);
        }
        catch (Exception failure)
        {
            logger.DrillFailed(failure);
            lock (_gate)
                _problem = failure.Message;
            await HealAsync();
        }

        await end.CancelAsync();
        await Task.WhenAll(callers);
        Enter(PartitionPhase.Ended);
    }

    public PartitionDrill Describe(int samplesFrom)
    {
        lock (_gate)
        {
            return new PartitionDrill
            {
                StartedAt = _startedAt,
                Silos = [.. hosts.Keys.Order(StringComparer.Ordinal)],
                CutOff = cutOff,
                Phase = _phase,
                Elapsed = _endedAt ?? Now,
                CutAt = _cutAt,
                HealedAt = _healedAt,
                AgreedAt = _agreedAt,
                Samples = [.. _samples.Skip(samplesFrom)],
                Problem = _problem,
            };
        }
    }

    private void Enter(PartitionPhase phase)
    {
        lock (_gate)
        {
            _phase = phase;
            if (phase == PartitionPhase.Cut)
                _cutAt = Now;
            else if (phase == PartitionPhase.Healed)
                _healedAt = Now;
            else if (phase == PartitionPhase.Ended)
                _endedAt = Now;
        }
    }

    /// <summary>Each side drops what it would send to the other. A retry goes to all silos, so that no cut ends early.</summary>
    private async Task CutAsync(CancellationToken stopping)
    {
        var others = hosts.Keys.Except(cutOff).ToArray();
        for (var attempt = 1; ; attempt++)
        {
            var cuts = hosts.ToDictionary(
                host => host.Key, host => host.Value.CutAsync(cutOff.Contains(host.Key) ? others : [.. cutOff], cutFor + CutMargin));
            try
            {
                if ((await Task.WhenAll(cuts.Values)).Contains(false))
                {
                    throw new InvalidOperationException(
                        "A silo does not allow drills: Cluster:Registers:AllowDrills has to be true for all.");
                }
                return;
            }
            catch (Exception failure) when (failure is TimeoutException or OrleansException)
            {
                var silent = string.Join(", ", cuts.Where(cut => cut.Value.IsFaulted).Select(cut => cut.Key));
                if (attempt == CutAttempts)
                    throw new TimeoutException($"{silent} did not answer. Start the drill again when all silos are healthy.", failure);
                await Task.Delay(OperationInterval, time, stopping);
            }
        }
    }

    private async Task HealAsync()
    {
        foreach (var (silo, host) in hosts)
        {
            try
            {
                await host.CutAsync([], TimeSpan.Zero);
            }
            catch (Exception failure)
            {
                // The silo's cut expires anyway.
                logger.NotTold(failure, silo);
            }
        }
    }

    private async Task AgreeAsync(CancellationToken stopping)
    {
        while (!Agree())
        {
            if (Now - _healedAt > ConvergenceTimeout)
            {
                throw new TimeoutException(
                    $"The silos did not converge within {ConvergenceTimeout.TotalSeconds:0} s after the partition healed.");
            }
            await Task.Delay(OperationInterval / 5, time, stopping);
        }
    }

    private bool Agree()
    {
        lock (_gate)
        {
            var reads = hosts.Keys.Select(silo => _lastRead.GetValueOrDefault(silo)).ToList();
            var allAgree = reads.All(read => read.Began >= _healedAt && read.Value is not null && read.Value == reads[0].Value);
            if (_agreedAt is null && allAgree)
                _agreedAt = Now;
            return _agreedAt is not null;
        }
    }

    private IEnumerable<Task> Callers(string silo, SiloRoute route, CancellationToken end)
    {
        yield return CallAsync(silo, route, ConsistencyKind.Strong, isRead: true, end);
        yield return CallAsync(silo, route, ConsistencyKind.Strong, isRead: false, end);
        yield return CallAsync(silo, route, ConsistencyKind.Eventual, isRead: true, end);

        // Use one writer per side, so that the values read show how far each side's writes have spread.
        var side = cutOff.Contains(silo) ? cutOff : hosts.Keys.Except(cutOff);
        if (silo == side.Min(StringComparer.Ordinal))
            yield return CallAsync(silo, route, ConsistencyKind.Eventual, isRead: false, end);
    }

    private async Task CallAsync(string silo, SiloRoute route, ConsistencyKind level, bool isRead, CancellationToken end)
    {
        using var timer = new PeriodicTimer(OperationInterval, time);
        while (await TickAsync(timer, end))
        {
            if (level == ConsistencyKind.Eventual && !isRead && MayNotWrite(silo))
                continue;
            var began = Now;
            var written = isRead ? null : $"{silo} {Interlocked.Increment(ref _writes)}";
            var call = new RegisterCall(Op(level, written), began + OpTimeout);
            route.Sender.Send(call);
            var reply = await call.Reply;
            var value = isRead && reply is { Kind: RegisterReplyKind.Done, Value: { } bytes }
                ? serializer.Deserialize<string>(bytes)
                : written;
            Add(new PartitionSample(began, silo, level, isRead, OutcomeOf(reply), Now - began, value));
        }
    }

    private static async Task<bool> TickAsync(PeriodicTimer timer, CancellationToken end)
    {
        try
        {
            return await timer.WaitForNextTickAsync(end);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            return false;
        }
    }

    /// <summary>
    /// The larger side writes eventual values before the cut, and both sides during it. Writes then stop, so that the silos converge.
    /// </summary>
    private bool MayNotWrite(string silo)
    {
        lock (_gate)
        {
            return _phase > PartitionPhase.Cut
                || (_phase == PartitionPhase.Whole && cutOff.Contains(silo) == cutOff.Count <= hosts.Count / 2);
        }
    }

    private RegisterOp Op(ConsistencyKind level, string? value) => new()
    {
        Id = new RegisterOpId(_client, Interlocked.Increment(ref _ops)),
        Name = level == ConsistencyKind.Strong ? StrongName : EventualName,
        Kind = value is null ? RegisterOpKind.Read : RegisterOpKind.Write,
        Value = value is null ? null : serializer.SerializeToArray(value),
        TimeToLive = value is null ? null : Kept,
        Timeout = OpTimeout,
        Level = level,
    };

    private void Add(PartitionSample sample)
    {
        lock (_gate)
        {
            if (_samples.Count < MaxSamples)
                _samples.Add(sample);
            if (sample is { Level: ConsistencyKind.Eventual, IsRead: true, Outcome: PartitionOutcome.Done })
                _lastRead[sample.Silo] = (sample.At, sample.Value);
        }
    }

    private static PartitionOutcome OutcomeOf(RegisterReply reply) => reply.Kind switch
    {
        RegisterReplyKind.Done => PartitionOutcome.Done,
        RegisterReplyKind.Unknown or RegisterReplyKind.NoQuorumUnknown => PartitionOutcome.Unknown,
        _ => PartitionOutcome.Refused,
    };
}
