using Microsoft.AspNetCore.Components;

namespace Cluster.Dashboard.Components;

/// <summary>A component whose calls end when it leaves the page.</summary>
public abstract class ClosableComponent : ComponentBase, IDisposable
{
    private readonly CancellationTokenSource _closed = new();

    protected ClosableComponent() => Closed = _closed.Token;

    /// <summary>Canceled when the component is disposed.</summary>
    protected CancellationToken Closed { get; }

    public void Dispose()
    {
        _closed.Cancel();
        _closed.Dispose();
        OnDispose();
        GC.SuppressFinalize(this);
    }

    protected override void OnAfterRender(bool firstRender)
    {
        if (firstRender)
            OnShown();
    }

    /// <summary>Called once the browser shows the component. Start polling here, so that prerendering does not poll.</summary>
    protected virtual void OnShown()
    {
    }

    protected virtual void OnDispose()
    {
    }
}
