using Cluster.Dashboard.Live;

namespace Cluster.Dashboard.Components;

/// <summary>
/// A page whose list may be longer than what is read of it for all pages. What its filters ask for is looked for in the cluster, at once
/// when they change and then once a second.
/// </summary>
/// <typeparam name="T">What is found.</typeparam>
public abstract class FindingComponent<T> : FilteredComponent
    where T : class
{
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    /// <summary>A reader is told that nobody answers well before a call as such would give up.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _ended = new();
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private object? _foundFor;
    private Task _search = Task.CompletedTask;

    /// <summary>What was found last. It has no value before the first answer, and when nothing is looked for.</summary>
    internal Reading<T> Found { get; private set; } = new(null, null, null);

    /// <summary>What to look for; null when what is read for all pages is enough.</summary>
    protected abstract object? Sought { get; }

    /// <summary>Looks for it.</summary>
    protected abstract Task<T> FindAsync(CancellationToken cancellationToken);

    protected override void OnParametersSet()
    {
        _changed.TrySetResult();
        if (Sought is null)
        {
            Found = new(null, null, null);
        }
    }

    protected override void OnAfterRender(bool firstRender)
    {
        // Not while the page is only painted on the server.
        if (firstRender)
        {
            _ = LookAsync();
        }
    }

    protected override void OnDispose()
    {
        _ended.Cancel();
        _ended.Dispose();
    }

    private async Task LookAsync()
    {
        var ended = _ended.Token;
        while (!ended.IsCancellationRequested)
        {
            _changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            if (Sought is { } sought)
            {
                var found = await ReadAsync(sought, ended);
                if (ended.IsCancellationRequested || !sought.Equals(Sought))
                {
                    continue;
                }

                (Found, _foundFor) = (found, sought);
                StateHasChanged();

                // Repeating a search that still runs would keep an overloaded cluster from recovering.
                await Task.WhenAny(_changed.Task, _search);
            }

            await Task.WhenAny(_changed.Task, PauseAsync(Period, ended));
        }
    }

    private async Task<Reading<T>> ReadAsync(object sought, CancellationToken ended)
    {
        try
        {
            var search = FindAsync(ended);
            _search = search;
            return new Reading<T>(await search.WaitAsync(Patience, Time, ended), Now, null);
        }
        catch (Exception e)
        {
            // The page says so and goes on asking; what was found for the same filters stays.
            var problem = e is TimeoutException ? $"No silo has answered within {Patience.TotalSeconds:0} s." : e.Message;
            return sought.Equals(_foundFor) ? Found with { Problem = problem } : new Reading<T>(null, null, problem);
        }
    }
}
