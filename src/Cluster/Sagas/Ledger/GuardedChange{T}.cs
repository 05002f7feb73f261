using System.Runtime.ExceptionServices;

namespace Cluster.Sagas;

/// <summary>One attempt's change to a guarded register, and its result in the latest draft.</summary>
internal sealed class GuardedChange<T>(SagaStep step, Func<T?, T> change, CancellationToken cancellationToken)
{
    private readonly ExecutionContext? _context = ExecutionContext.Capture();
    private readonly TaskCompletionSource<Task> _batch = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public SagaStep Step => step;

    public bool IsCanceled => cancellationToken.IsCancellationRequested;

    public LedgerVerdict Verdict { get; set; }

    public Exception? Failure { get; set; }

    /// <summary>Calls the step's function with the step's culture and other ambient state.</summary>
    public T Apply(T? value)
    {
        if (_context is null)
            return change(value);

        ExecutionContext.Run(_context, _ => value = change(value), null);
        return value!;
    }

    public void Complete(Task batch) => _batch.SetResult(batch);

    /// <summary>Returns the result once the batch is stored. Until then it may rest on changes that are never written.</summary>
    public async Task<LedgerVerdict> WaitAsync()
    {
        await _batch.Task.Unwrap().WaitAsync(cancellationToken).ConfigureAwait(false);

        // The writer leaves out a canceled change, which then has no result.
        cancellationToken.ThrowIfCancellationRequested();
        if (Failure is not null)
            ExceptionDispatchInfo.Throw(Failure);
        return Verdict;
    }
}
