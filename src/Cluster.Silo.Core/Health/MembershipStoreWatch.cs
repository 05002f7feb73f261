using Cluster.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Runtime;

namespace Cluster.Silo.Health;

/// <summary>
/// Checks that the membership store answers and has this silo's row.
/// <para>
/// During an outage the silo keeps serving with its last membership view. It reports the outage, because it can neither see new silos join
/// nor declare a silo dead.
/// </para>
/// <para>
/// If the store has lost the row, the silo is no longer a member. Silos that join later do not know it, and Orleans ignores the emptied
/// table because its version is lower, so the cluster would split in two. The silo therefore exits, and joins the silos in the table when
/// it restarts.
/// </para>
/// </summary>
internal sealed partial class MembershipStoreWatch(
    IServiceProvider services,
    IClusterMembershipService membership,
    ILocalSiloDetails local,
    IFatalErrorHandler fatal,
    IHostApplicationLifetime lifetime,
    IOptions<ClusterSiloOptions> options,
    BackgroundClock clock,
    TimeProvider time,
    ILogger<MembershipStoreWatch> logger,
    RedisConnection? redis = null) : BackgroundService
{
    /// <summary>The silo exits after this many consecutive reads without its row. A store being restored may lack it briefly.</summary>
    private const int MaxMisses = 2;

    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(3);

    private volatile Outage? _outage;
    private volatile int _misses;
    private long _backAt;

    /// <summary>The current outage, or null while the store responds.</summary>
    public Outage? Current => _outage;

    /// <summary>The time since the last outage ended.</summary>
    public TimeSpan SinceOutage =>
        _outage is not null ? TimeSpan.Zero : Volatile.Read(ref _backAt) is var at and not 0 ? time.GetElapsedTime(at) : TimeSpan.MaxValue;

    /// <inheritdoc cref="RedisConnection.SinceFailover"/>
    public TimeSpan SinceFailover => redis?.SinceFailover ?? TimeSpan.MaxValue;

    /// <summary>Whether this silo's row was missing in the last successful read.</summary>
    public bool IsForgotten => _misses > 0;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // The table cannot be queried until silo startup has opened it.
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = lifetime.ApplicationStarted.Register(started.SetResult);
        await started.Task.WaitAsync(stoppingToken);
        if (services.GetService<IMembershipTable>() is not { } table)
            return;

        while (true)
        {
            await clock.NextTick(options.Value.MembershipStoreCheckPeriod).WaitAsync(stoppingToken);
            await CheckAsync(table, stoppingToken);
        }
    }

    private async Task CheckAsync(IMembershipTable table, CancellationToken stoppingToken)
    {
        try
        {
            var members = (await ReadAsync(table, stoppingToken)).Members;
            var own = members.FirstOrDefault(member => member.Item1.SiloAddress.Equals(local.SiloAddress))?.Item1;
            Count(isMember: own is not null);
            if (own?.Status == SiloStatus.Dead && !lifetime.ApplicationStopping.IsCancellationRequested)
            {
                // Gossip does not reach a partitioned silo. Orleans terminates the silo as soon as it reads the table.
                membership.Refresh(cancellationToken: stoppingToken).AsTask().Ignore();
            }

            if (_outage is { } over)
            {
                Volatile.Write(ref _backAt, time.GetTimestamp());
                _outage = null;
                var lasted = time.GetElapsedTime(over.Since);
                LogReachable(logger, lasted);
            }
        }
#pragma warning disable CA1031 // Any exception from the store's client counts as an outage.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            stoppingToken.ThrowIfCancellationRequested();
            if (_outage is null)
                LogUnreachable(logger, failure);

            var reason = failure is TimeoutException
                ? $"The last read got no response within {ReadTimeout.TotalSeconds:0} s."
                : failure.Message;
            _outage = new Outage(_outage?.Since ?? time.GetTimestamp(), redis is null ? reason : $"{redis.Name}: {reason}");
        }
    }

    /// <summary>
    /// Reads this silo's row. With some providers that fails if the row is gone, and a table that has lost all its data cannot be read
    /// until a silo initializes it. If the store does not answer, that fails too.
    /// </summary>
    private async Task<MembershipTableData> ReadAsync(IMembershipTable table, CancellationToken stoppingToken)
    {
        try
        {
            return await table.ReadRowAsync(local.SiloAddress, stoppingToken).WaitAsync(ReadTimeout, time, stoppingToken);
        }
        catch (Exception failure) when (failure is not (TimeoutException or OperationCanceledException))
        {
            await table.InitializeMembershipTableAsync(tryInitTableVersion: true, stoppingToken)
                .WaitAsync(ReadTimeout, time, stoppingToken);
            return await table.ReadAllAsync(stoppingToken).WaitAsync(ReadTimeout, time, stoppingToken);
        }
    }

    private void Count(bool isMember)
    {
        _misses = isMember ? 0 : _misses + 1;
        if (_misses == MaxMisses)
        {
            fatal.OnFatalException(
                this,
                $"The membership store has no row for this silo ({local.SiloAddress}): it has lost its data. "
                    + $"The silo exits, and rejoins when it is restarted",
                null);
        }
    }

    /// <summary>A period in which the store did not respond.</summary>
    /// <param name="Since">When it was first noticed, a timestamp of the <see cref="TimeProvider"/>.</param>
    /// <param name="Reason">The error from the last attempt.</param>
    internal sealed record Outage(long Since, string Reason);
}
