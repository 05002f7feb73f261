using Microsoft.Extensions.Configuration;
using Orleans.Runtime;

namespace Cluster.Silo.Membership;

/// <summary>
/// Lets the silos of one data folder take turns at the two writes with which each joins. Silos that start together would otherwise collide
/// in the membership table, and Orleans waits 2 to 4 s after a collision. A silo that gets no turn goes on without one.
/// </summary>
internal sealed class JoinTurn(IConfiguration configuration, TimeProvider time) : ILifecycleParticipant<ISiloLifecycle>, IDisposable
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(20);

    private FileStream? _held;

    public void Participate(ISiloLifecycle lifecycle)
    {
        if (configuration["CLUSTER_DATA"] is not { Length: > 0 } folder || !Directory.Exists(folder))
            return;

        foreach (var write in (int[])[ServiceLifecycleStage.AfterRuntimeGrainServices, ServiceLifecycleStage.BecomeActive])
            lifecycle.Subscribe<JoinTurn>(write - 1, cancellationToken => TakeAsync(Path.Combine(folder, "join.lock"), cancellationToken));
    }

    /// <summary>Ends this silo's turn, if it has one, when the write has ended.</summary>
    public async Task<bool> EndAfterAsync(Task<bool> write)
    {
        try
        {
            return await write;
        }
        finally
        {
            Dispose();
        }
    }

    public void Dispose() => Interlocked.Exchange(ref _held, null)?.Dispose();

    private async Task TakeAsync(string file, CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        while (_held is null && time.GetElapsedTime(began) < MaxWait)
        {
            try
            {
                _held = new FileStream(file, FileMode.OpenOrCreate, FileAccess.Read, FileShare.None);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                await Task.Delay(RetryInterval, time, cancellationToken);
            }
        }
    }
}
