using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Runtime;

namespace Cluster.Silo.Health;

/// <summary>
/// Checks that the membership store answers and has this silo's row.
/// <para>
/// A silo serves on while the store does not answer, with the membership it knows; it can neither see new silos join nor agree on a death
/// meanwhile, so it reports that.
/// </para>
/// <para>
/// A silo whose row is gone, because the store lost its data, is no member: those that join later do not know it, and Orleans ignores the
/// emptied table for its lower version, so that both would go on as clusters of their own. The silo ends; started again, it joins those
/// that are in the table.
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
    ILogger<MembershipStoreWatch> logger) : BackgroundService
{
    /// <summary>Reads in a row without the silo's row before it ends: a store that is being restored may lack it for a moment.</summary>
    private const int MostMisses = 2;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    private volatile Outage? _outage;
    private volatile int _misses;
    private long _backAt;

    /// <summary>The failure that lasts, or null while the store answers.</summary>
    public Outage? Current => _outage;

    /// <summary>How long the store has answered since it last did not.</summary>
    public TimeSpan SinceOutage =>
        _outage is not null ? TimeSpan.Zero : Volatile.Read(ref _backAt) is var at and not 0 ? time.GetElapsedTime(at) : TimeSpan.MaxValue;

    /// <summary>Whether the store, when it last answered, had no row of this silo.</summary>
    public bool IsForgotten => _misses > 0;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        // The silo's own start opens the table; before that there is nothing to ask.
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = lifetime.ApplicationStarted.Register(started.SetResult);
        await started.Task.WaitAsync(stoppingToken);
        if (services.GetService<IMembershipTable>() is not { } table)
        {
            return;
        }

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
                // No gossip reaches a silo that is cut off from its peers. Orleans ends it as soon as it has read the table.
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
#pragma warning disable CA1031 // Whatever the store's client throws, the store does not answer.
        catch (Exception failure) when (!stoppingToken.IsCancellationRequested)
#pragma warning restore CA1031
        {
            if (_outage is null)
            {
                LogUnreachable(logger, failure);
            }

            var reason = failure is TimeoutException
                ? $"The last question had no answer within {Patience.TotalSeconds:0} s."
                : failure.Message;
            _outage = new Outage(_outage?.Since ?? time.GetTimestamp(), reason);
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
            return await table.ReadRowAsync(local.SiloAddress, stoppingToken).WaitAsync(Patience, time, stoppingToken);
        }
        catch (Exception failure) when (failure is not (TimeoutException or OperationCanceledException))
        {
            await table.InitializeMembershipTableAsync(tryInitTableVersion: true, stoppingToken).WaitAsync(Patience, time, stoppingToken);
            return await table.ReadAllAsync(stoppingToken).WaitAsync(Patience, time, stoppingToken);
        }
    }

    private void Count(bool isMember)
    {
        _misses = isMember ? 0 : _misses + 1;
        if (_misses == MostMisses)
        {
            fatal.OnFatalException(
                this,
                $"The membership store has no row of this silo ({local.SiloAddress}): it has lost its data. "
                    + $"The silo ends, to join again when it is started again",
                null);
        }
    }

    /// <summary>A time in which the store did not answer.</summary>
    /// <param name="Since">When it was first noticed, a timestamp of the <see cref="TimeProvider"/>.</param>
    /// <param name="Reason">What the last attempt failed with.</param>
    internal sealed record Outage(long Since, string Reason);
}
