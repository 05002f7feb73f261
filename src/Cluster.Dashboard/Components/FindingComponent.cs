using Cluster.Dashboard.Live;

namespace Cluster.Dashboard.Components;

/// <summary>
/// A page whose list may be longer than the shared reading. It searches the cluster whenever its filters change, and then once a second.
/// </summary>
/// <typeparam name="T">The type of the search result.</typeparam>
public abstract class FindingComponent<T> : FilteredComponent
    where T : class
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    /// <summary>The page reports an unresponsive cluster well before the call itself would time out.</summary>
    private static readonly TimeSpan SearchTimeout = TimeSpan.FromSeconds(5);

    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private object? _foundFor;
    private Task _search = Task.CompletedTask;

    /// <summary>The last result. It has no value before the first response, or when there is no search.</summary>
    internal Reading<T> Found { get; private set; } = new(null, null, null);

    /// <summary>The search criteria, or null if the shared reading is sufficient.</summary>
    protected abstract object? Criteria { get; }

    /// <summary>Runs the search.</summary>
    protected abstract Task<T> FindAsync(CancellationToken cancellationToken);

    protected override void OnParametersSet()
    {
        _changed.TrySetResult();
        if (Criteria is null)
            Found = new(null, null, null);
    }

    /// <summary>Searches now, for a page that has just changed something.</summary>
    protected void Refresh() => _changed.TrySetResult();

    protected override void OnShown() => _ = PollAsync();

    private async Task PollAsync()
    {
        while (!Closed.IsCancellationRequested)
        {
            _changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            if (Criteria is { } sought)
            {
                var found = await ReadAsync(sought);
                if (Closed.IsCancellationRequested || !sought.Equals(Criteria))
                    continue;

                (Found, _foundFor) = (found, sought);
                StateHasChanged();

                // Repeating a search that still runs would keep an overloaded cluster from recovering.
                await Task.WhenAny(_changed.Task, _search);
            }

            await Task.WhenAny(_changed.Task, PauseAsync(Period));
        }
    }

    private async Task<Reading<T>> ReadAsync(object sought)
    {
        try
        {
            var search = FindAsync(Closed);
            _search = search;
            return new Reading<T>(await search.WaitAsync(SearchTimeout, Time, Closed), Now, null);
        }
        catch (Exception e)
        {
            // Show the error and keep polling. Keep the previous result if the filters are unchanged.
            var problem = e is TimeoutException ? $"No silo has answered within {SearchTimeout.TotalSeconds:0} s." : e.Message;
            return sought.Equals(_foundFor) ? Found with { Problem = problem } : new Reading<T>(null, null, problem);
        }
    }
}
