using System.Security.Cryptography;
using System.Text.Json;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Durability;
using Cluster.Silo.Registers.Protocol;
using Cluster.Silo.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Storage;

namespace Cluster.Silo.Registers.Hosting;

/// <summary>Compares the log with its <see cref="LogMark"/> when the silo starts, and then moves the mark along with the log.</summary>
internal sealed class LogMarkKeeper(
    IServiceProvider services,
    ILocalSiloDetails silo,
    ReplicaStorage storage,
    RegisterMapStorage maps,
    RegisterConfigurations configurations,
    RegisterMaster master,
    TimeProvider time,
    IFatalErrorHandler fatal,
    ILogger<LogMarkKeeper> logger) : SiloLoop(fatal)
{
    private const string StateName = "registers-mark";

    /// <summary>The mark is updated right after the first change of an idle log, then at this interval. No write waits for it.</summary>
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan IdleInterval = TimeSpan.FromHours(1);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(1);

    private readonly LoopPause _pause = new(CheckInterval, time);
    private volatile LogMark? _mark;
    private string? _eTag;
    private bool _knowsETag;

    /// <summary>The result of the startup check, kept until the log's start record is deleted.</summary>
    private Evidence? _found;

    private DurableReplicas Replicas => storage.Replicas;

    private JsonRow Row => new(services.GetRequiredKeyedService<IGrainStorage>("Default"), StateName, GrainId.Create(StateName, silo.Name));

    protected override async Task RunAsync(CancellationToken stopping)
    {
        Replicas.Advanced = _pause.Signal;
        try
        {
            while (true)
            {
                var isCommitted = await TryAsync(_mark is null ? CheckAsync : AdvanceAsync, stopping);
                await _pause.WaitAsync(isCommitted ? IdleInterval : CheckInterval, stopping);
            }
        }
        finally
        {
            using var timeout = new CancellationTokenSource(StopTimeout, time);
            if (_mark is not null)
                await TryAsync(AdvanceAsync, timeout.Token);
        }
    }

    private async Task<bool> TryAsync(Func<CancellationToken, Task<bool>> step, CancellationToken cancellationToken)
    {
        try
        {
            return await step(cancellationToken);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            return false;
        }
        catch (Exception failure)
        {
            logger.Throttled().MarkNotKept(failure);
            return false;
        }
    }

    private async Task<bool> CheckAsync(CancellationToken cancellationToken)
    {
        var mark = LogMark.Of(Replicas.Incarnation, await ReadAsync(cancellationToken));
        if (Replicas.Start is not { } start)
        {
            _mark = mark;
            return false;
        }

        // Read the map from storage. A map sent by another silo may date from when this silo's previous process was still voting.
        if (await maps.ReadAsync().WaitAsync(cancellationToken) is not { Map: { } map })
            return false;
        configurations.Take(map);
        if (configurations.Latest is not { } taken || taken.Identity != map.Identity || taken.Revision < map.Revision)
            return false;

        var (standings, found) = (await GetEpochsAsync(), mark.CheckForLoss(start));
        if (found == Evidence.Lost)
            logger.LogIsOld(storage.Folder, start.Last, mark.Position);
        if (found != Evidence.Restarted)
            mark = mark with { Actor = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long))) };
        Replicas.Suspect(shard => Doubt.After(found, standings[shard].Doubted, map.Shards[shard]));
        (storage.Actor, _found, _mark) = (mark.Actor, found, mark);
        await master.WakeFirstAsync();
        return false;
    }

    private async Task<bool> AdvanceAsync(CancellationToken cancellationToken)
    {
        if (_found is { } found)
        {
            if (found != Evidence.Restarted && await IsInDoubtAsync())
                return false;
            Replicas.ForgetStart();
            _found = null;
        }

        var mark = _mark! with { Position = Replicas.Position };
        if (mark.Position == _mark!.Position && _knowsETag)
            return true;
        if (!_knowsETag)
            await ReadAsync(cancellationToken);

        // A failed write may still have taken effect.
        _knowsETag = false;
        _eTag = await Row.WriteAsync(JsonSerializer.Serialize(mark), _eTag).WaitAsync(cancellationToken);
        (_mark, _knowsETag) = (mark, true);
        return true;
    }

    private async Task<bool> IsInDoubtAsync()
    {
        var map = configurations.Latest!;
        return (await GetEpochsAsync()).Where((epochs, shard) => epochs.Outdated > 0 && Doubt.Matters(silo.Name, map.Shards[shard])).Any();
    }

    private Task<ReplicaEpochs[]> GetEpochsAsync() =>
        Task.WhenAll(Enumerable.Range(0, RegisterShards.Durable).Select(Replicas.GetEpochsAsync));

    private async Task<LogMark?> ReadAsync(CancellationToken cancellationToken)
    {
        (var json, _eTag) = await Row.ReadAsync().WaitAsync(cancellationToken);
        _knowsETag = true;
        return json is null ? null : JsonSerializer.Deserialize<LogMark>(json);
    }
}
