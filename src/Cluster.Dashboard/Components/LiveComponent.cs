using Cluster.Dashboard.Live;
using Microsoft.AspNetCore.Components;

namespace Cluster.Dashboard.Components;

/// <summary>A component that rerenders whenever the live state changes.</summary>
public abstract class LiveComponent : ClosableComponent
{
    private int _isQueued;

    [Inject]
    internal LiveState Live { get; set; } = null!;

    [Inject]
    internal TimeProvider Time { get; set; } = null!;

    [Inject]
    internal BrowserConnection Browser { get; set; } = null!;

    internal DateTimeOffset Now => Time.GetUtcNow();

    protected override void OnInitialized()
    {
        Live.Changed += Redraw;
        Browser.Returned += Redraw;
        Closed.Register(() =>
        {
            Live.Changed -= Redraw;
            Browser.Returned -= Redraw;
        });
    }

    /// <summary>Waits for one period, and then until the browser is connected. Returns early when the component closes.</summary>
    protected async Task PauseAsync(TimeSpan period)
    {
        await Task.Delay(period, Time, Closed).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Browser.WaitAsync(Closed);
    }

    /// <summary>Queues one render for all changes since the last one. Callable from any thread.</summary>
    protected void Redraw()
    {
        if (!Closed.IsCancellationRequested && Browser.IsUp && Interlocked.Exchange(ref _isQueued, 1) == 0)
        {
            _ = InvokeAsync(() =>
            {
                Volatile.Write(ref _isQueued, 0);
                if (!Closed.IsCancellationRequested)
                    StateHasChanged();
            });
        }
    }
}
