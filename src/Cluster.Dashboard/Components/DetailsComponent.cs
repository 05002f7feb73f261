namespace Cluster.Dashboard.Components;

/// <summary>A page that reads one lock, register or transaction once a second.</summary>
public abstract class DetailsComponent : LiveComponent
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    /// <summary>Whether any reading has succeeded.</summary>
    protected bool IsRead { get; private set; }

    /// <summary>Why the last reading failed, or null.</summary>
    protected string? Problem { get; private set; }

    protected abstract Task ReadAsync(CancellationToken cancellationToken);

    protected override void OnShown() => _ = FollowAsync();

    protected async Task RefreshAsync()
    {
        try
        {
            await ReadAsync(Closed);
            (IsRead, Problem) = (true, null);
        }
        catch (Exception e)
        {
            Problem = e.Message;
        }

        if (!Closed.IsCancellationRequested)
            StateHasChanged();
    }

    private async Task FollowAsync()
    {
        while (!Closed.IsCancellationRequested)
        {
            await RefreshAsync();
            await PauseAsync(Period);
        }
    }
}
