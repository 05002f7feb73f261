using Microsoft.Extensions.Hosting;

namespace Cluster.Silo;

/// <summary>
/// Ensures that every unfinished entry of an index has a driver. It calls each driver grain at startup, whenever a silo leaves, and
/// periodically. The call reactivates a lost grain, which then resumes. Every silo does this, although one would be enough.
/// </summary>
internal abstract class DriverWatch<TName>(IClusterMembershipService membership, TimeProvider time) : BackgroundService
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    /// <summary>Whether this silo can run drivers. If not, it checks only at startup and when a silo leaves.</summary>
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
                        // An entry that keeps failing must not leave the others without a driver.
                        break;
                    }
                }

                await Task.WhenAny(left, Task.Delay(IsUsed ? Period : Timeout.InfiniteTimeSpan, time, stoppingToken));
                stoppingToken.ThrowIfCancellationRequested();
                if (left.IsCompleted)
                    left = LeaveAsync(stoppingToken);
            }
        }
        catch (Exception) when (stoppingToken.IsCancellationRequested)
        {
            // The silo is stopping. Calls to other stopping silos can fail with any exception.
        }
    }

    /// <summary>Lists the unfinished entries.</summary>
    protected abstract Task<IReadOnlyList<TName>> ListAsync(CancellationToken cancellationToken);

    /// <summary>Calls an entry's driver grain.</summary>
    protected abstract Task CallAsync(TName name, CancellationToken cancellationToken);

    protected abstract void ListFailed(Exception exception);

    protected abstract void CallFailed(Exception exception, TName name);

    /// <summary>Calls the drivers of the unfinished entries not yet reached. Returns false if any call failed.</summary>
    private async Task<bool> ResumeAsync(HashSet<TName> reached, CancellationToken cancellationToken)
    {
        IReadOnlyList<TName> names;
        try
        {
            names = await ListAsync(cancellationToken);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            // Any failure, such as unavailable storage or a lost silo, may be transient.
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

    /// <summary>Completes when a silo stops being active.</summary>
    private async Task LeaveAsync(CancellationToken cancellationToken)
    {
        HashSet<SiloAddress> active = [];
        await foreach (var snapshot in membership.MembershipUpdates.WithCancellation(cancellationToken))
        {
            HashSet<SiloAddress> now =
                [.. snapshot.Members.Values.Where(member => member.Status == SiloStatus.Active).Select(member => member.SiloAddress)];
            if (!active.IsSubsetOf(now))
                return;

            active = now;
        }
    }
}
