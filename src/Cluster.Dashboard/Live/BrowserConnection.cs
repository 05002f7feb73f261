using Microsoft.AspNetCore.Components.Server.Circuits;

namespace Cluster.Dashboard.Live;

/// <summary>
/// Tracks whether a page's browser is connected. Blazor keeps a disconnected circuit for three minutes in case the browser returns. The
/// page must not poll meanwhile, because a few saga lists make hundreds of calls per second.
/// </summary>
internal sealed class BrowserConnection : CircuitHandler
{
    /// <summary>Completes when the browser reconnects. Null while it is connected.</summary>
    private volatile TaskCompletionSource? _back;

    /// <summary>Raised when the browser has connected again.</summary>
    public event Action? Returned;

    public bool IsUp => _back is null;

    /// <summary>Waits until the browser is connected, or until the cancellation. Does not throw.</summary>
    public async Task WaitAsync(CancellationToken cancellationToken)
    {
        if (_back is { } back)
            await back.Task.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public override Task OnConnectionDownAsync(Circuit circuit, CancellationToken cancellationToken)
    {
        _back ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        return Task.CompletedTask;
    }

    public override Task OnConnectionUpAsync(Circuit circuit, CancellationToken cancellationToken)
    {
        if (_back is { } back)
        {
            _back = null;
            back.SetResult();
            Returned?.Invoke();
        }

        return Task.CompletedTask;
    }
}
