using Microsoft.Extensions.Hosting;

namespace Cluster.Silo;

/// <summary>
/// Sees to it that everything in an index that has not ended has a driver. Whenever a silo leaves, when this one starts, and now and then,
/// it calls what has not ended; a grain whose activation was lost is activated by the call and goes on. Every silo does so, and one is
/// enough.
/// </summary>
internal abstract class DriverWatch<TName>(IClusterMembershipService membership, TimeProvider time) : BackgroundService
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>Whether this silo can drive anything. If not, it looks only at its start and when a silo leaves.</summary>
    protected virtual bool IsUsed => true;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        try
        {
            var left = LeaveAsync(stoppingToken);
            while (true)
            {
                HashSet<TName> reached = [];
                while (!await ResumeAsync(reached, stoppingToken))
                {
                    await Task.Delay(Pause, time, stoppingToken);
                    if (left.IsCompleted)
                    {
                        // One that keeps failing must not leave the others without a driver.
                        break;
                    }
                }

                await Task.WhenAny(left, Task.Delay(IsUsed ? Period : Timeout.InfiniteTimeSpan, time, stoppingToken));
                stoppingToken.ThrowIfCancellationRequested();
                if (left.IsCompleted)
                {
                    left = LeaveAsync(stoppingToken);
                }
            }
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
        {
            // The silo ends.
        }
    }

    /// <summary>The names of what has not ended.</summary>
    protected abstract Task<IReadOnlyList<TName>> ListAsync(CancellationToken cancellationToken);

    /// <summary>Calls the grain that drives one of them.</summary>
    protected abstract Task CallAsync(TName name, CancellationToken cancellationToken);

    protected abstract void ListFailed(Exception exception);

    protected abstract void CallFailed(Exception exception, TName name);

    /// <summary>Calls all that has not ended and was not reached yet; false when something could not be reached.</summary>
    private async Task<bool> ResumeAsync(HashSet<TName> reached, CancellationToken cancellationToken)
    {
        IReadOnlyList<TName> names;
        try
        {
            names = await ListAsync(cancellationToken);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            // Whatever it was (no storage, no silo), it may pass.
            ListFailed(e);
            return false;
        }

        TName[] open = [.. names.Except(reached)];
        var answered = await Task.WhenAll(open.Select(name => TryCallAsync(name, cancellationToken)));
        reached.UnionWith(open.Where((_, index) => answered[index]));
        return !answered.Contains(false);
    }

    private async Task<bool> TryCallAsync(TName name, CancellationToken cancellationToken)
    {
        try
        {
            await CallAsync(name, cancellationToken);
            return true;
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            CallFailed(e, name);
            return false;
        }
    }

    /// <summary>Ends when a silo that was active is so no more.</summary>
    private async Task LeaveAsync(CancellationToken cancellationToken)
    {
        HashSet<SiloAddress> active = [];
        await foreach (var snapshot in membership.MembershipUpdates.WithCancellation(cancellationToken))
        {
            HashSet<SiloAddress> now =
                [.. snapshot.Members.Values.Where(member => member.Status == SiloStatus.Active).Select(member => member.SiloAddress)];
            if (!active.IsSubsetOf(now))
            {
                return;
            }

            active = now;
        }
    }
}
