namespace Cluster.Transactions.Running;

/// <summary>
/// Tracks a <c>RunAsync</c> call inside a transaction. Its work belongs to the outer transaction and cannot be undone separately. If it
/// throws after writing, the transaction must not commit, even if the exception is caught. Thread-safe.
/// </summary>
internal sealed class NestedRun
{
    private static readonly AsyncLocal<NestedRun?> Ambient = new();

    private readonly Lock _gate = new();
    private readonly TransactionScope _scope;
    private readonly NestedRun? _outer;
    private bool _hasWritten;
    private Exception? _failure;

    private NestedRun(TransactionScope scope) =>
        (_scope, _outer) = (scope, Ambient.Value is { } outer && outer._scope == scope ? outer : null);

    /// <summary>Runs the code as part of the scope.</summary>
    public static async Task<TResult> RunAsync<TResult>(TransactionScope scope, Func<Task<TResult>> code)
    {
        var run = Ambient.Value = new NestedRun(scope);
        try
        {
            return await code().ConfigureAwait(true);
        }
        catch (Exception failure)
        {
            run.Fail(failure);
            throw;
        }
    }

    /// <summary>Whether the current async flow is in a nested run of the scope.</summary>
    public static bool IsIn(TransactionScope scope) => Ambient.Value?._scope == scope;

    /// <summary>Records a write in all of the scope's nested runs that enclose the current async flow.</summary>
    public static void Wrote(TransactionScope scope)
    {
        for (var run = Ambient.Value; run is not null && run._scope == scope; run = run._outer)
            run.Note();
    }

    private void Note()
    {
        Exception? failure;
        lock (_gate)
            (_hasWritten, failure) = (true, _failure);

        // An unawaited call wrote after the code had thrown.
        if (failure is not null)
            Refuse(failure, isSeen: true);
    }

    private void Fail(Exception failure)
    {
        bool hasWritten;
        lock (_gate)
            (_failure, hasWritten) = (failure, _hasWritten);
        if (hasWritten || _scope.NonGrain?.HasUnseenWork == true)
            Refuse(failure, hasWritten);
    }

    private void Refuse(Exception failure, bool isSeen) =>
        _scope.Refuse(FailedCall.Describe("a RunAsync within it", failure, isSeen), failure);
}
