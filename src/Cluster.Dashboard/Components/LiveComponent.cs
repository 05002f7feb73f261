using Cluster.Dashboard.Live;
using Microsoft.AspNetCore.Components;

namespace Cluster.Dashboard.Components;

/// <summary>A component that rerenders whenever the live state changes.</summary>
public abstract class LiveComponent : ComponentBase, IDisposable
{
    private int _isQueued;
    private volatile bool _isDisposed;

    [Inject]
    internal LiveState Live { get; set; } = null!;

    [Inject]
    internal TimeProvider Time { get; set; } = null!;

    [Inject]
    internal BrowserConnection Browser { get; set; } = null!;

    internal DateTimeOffset Now => Time.GetUtcNow();

    public void Dispose()
    {
        _isDisposed = true;
        Live.Changed -= Redraw;
        Browser.Returned -= Redraw;
        OnDispose();
        GC.SuppressFinalize(this);
    }

    protected override void OnInitialized()
    {
        Live.Changed += Redraw;
        Browser.Returned += Redraw;
    }

    protected virtual void OnDispose()
    {
    }

    /// <summary>Waits for one period, and then until the browser is connected. Returns without throwing on cancellation.</summary>
    protected async Task PauseAsync(TimeSpan period, CancellationToken cancellationToken)
    {
        await Task.Delay(period, Time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Browser.WaitAsync(cancellationToken);
    }

    /// <summary>Queues one render for all changes since the last one. Callable from any thread.</summary>
    protected void Redraw()
    {
        if (!_isDisposed && Browser.IsUp && Interlocked.Exchange(ref _isQueued, 1) == 0)
        {
            _ = InvokeAsync(() =>
            {
                Volatile.Write(ref _isQueued, 0);
                if (!_isDisposed)
                    StateHasChanged();
            });
        }
    }
}
