using Microsoft.AspNetCore.Components.Server.Circuits;

namespace Cluster.Dashboard.Live;

/// <summary>
/// Whether the browser of a page is connected. Blazor keeps a page for three minutes after it has lost its browser, in case that comes
/// back. Meanwhile the page must not go on asking the cluster: a few such lists of sagas make hundreds of calls a second.
/// </summary>
internal sealed class BrowserConnection : CircuitHandler
{
    /// <summary>Ends when the browser is back; null while it is connected.</summary>
    private volatile TaskCompletionSource? _back;

    /// <summary>Raised when the browser has connected again.</summary>
    public event Action? Returned;

    public bool IsUp => _back is null;

    /// <summary>Waits until the browser is connected, or until the cancellation. Does not throw.</summary>
    public async Task WaitAsync(CancellationToken cancellationToken)
    {
        if (_back is { } back)
        {
            await back.Task.WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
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
