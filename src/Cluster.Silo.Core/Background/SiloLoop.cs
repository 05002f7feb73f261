namespace Cluster.Silo;

/// <summary>
/// A background loop that starts after the silo joins and stops before it leaves. A hosted service would stop before the silo, too early to
/// hand over its work. If the loop fails, the silo exits so that its supervisor restarts it, because its peers would otherwise keep relying
/// on it.
/// </summary>
/// <param name="fatal">Terminates the silo.</param>
internal abstract class SiloLoop(IFatalErrorHandler fatal) : ILifecycleParticipant<ISiloLifecycle>, IDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private Task _running = Task.CompletedTask;

    /// <summary>The lifecycle stage in which the loop starts and stops.</summary>
    protected virtual int Stage => ServiceLifecycleStage.Active;

    public virtual void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe(GetType().Name, Stage, StartAsync, StopAsync);

    public virtual void Dispose()
    {
        // A host whose start has failed is disposed without being stopped.
        if (!_stopping.IsCancellationRequested)
            _stopping.Cancel();

        _stopping.Dispose();
    }

    /// <summary>Runs until canceled.</summary>
    protected abstract Task RunAsync(CancellationToken stopping);

    private Task StartAsync(CancellationToken cancellationToken)
    {
        _running = Task.Run(RunOrEndTheSiloAsync, CancellationToken.None);
        return Task.CompletedTask;
    }

    private async Task RunOrEndTheSiloAsync()
    {
        try
        {
            await RunAsync(_stopping.Token);
        }
        catch (Exception e) when (e is OperationCanceledException or ObjectDisposedException && _stopping.IsCancellationRequested)
        {
        }
        catch (IOException) when (_stopping.IsCancellationRequested)
        {
            // A final write was rejected, as during a stop for recovery. The replica has logged it, and the silo is stopping anyway.
        }
        catch (Exception failure)
        {
            fatal.OnFatalException(this, $"{GetType().Name} has failed", failure);
        }
    }

    private async Task StopAsync(CancellationToken cancellationToken)
    {
        await _stopping.CancelAsync();
        await _running;
    }
}
