namespace Cluster.Transactions.Running;

/// <summary>
/// Code of a <c>RunAsync</c> that was called within a transaction. What it does belongs to that transaction and can't be undone alone; so
/// when it throws after something was written in it, the transaction must not commit, whoever catches the exception. Safe for use by many
/// threads at once.
/// </summary>
internal sealed class NestedRun
{
    private static readonly AsyncLocal<NestedRun?> Flowing = new();

    private readonly Lock _gate = new();
    private readonly TransactionScope _scope;
    private readonly NestedRun? _outer;
    private bool _hasWritten;
    private Exception? _failure;

    private NestedRun(TransactionScope scope) =>
        (_scope, _outer) = (scope, Flowing.Value is { } outer && outer._scope == scope ? outer : null);

    /// <summary>Runs the code as a part of what the scope gathers.</summary>
    public static async Task<TResult> RunAsync<TResult>(TransactionScope scope, Func<Task<TResult>> code)
    {
        var run = Flowing.Value = new NestedRun(scope);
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

    /// <summary>Something was written in the scope, by the flow of calls that tells it.</summary>
    public static void Wrote(TransactionScope scope)
    {
        for (var run = Flowing.Value; run is not null && run._scope == scope; run = run._outer)
            run.Note();
    }

    private void Note()
    {
        Exception? failure;
        lock (_gate)
            (_hasWritten, failure) = (true, _failure);

        // A call that the code did not wait for has written after the code had thrown.
        if (failure is not null)
            Refuse(failure, isSeen: true);
    }

    private void Fail(Exception failure)
    {
        bool hasWritten;
        lock (_gate)
            (_failure, hasWritten) = (failure, _hasWritten);
        if (hasWritten || _scope.Outer?.HasUnseenWork == true)
            Refuse(failure, hasWritten);
    }

    private void Refuse(Exception failure, bool isSeen) =>
        _scope.Refuse(FailedCall.Describe("a RunAsync within it", failure, isSeen), failure);
}
