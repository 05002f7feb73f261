namespace Cluster.Sql;

/// <summary>The client side of <see cref="ISqlStatementGrain"/>. Tracks one statement across all its attempts.</summary>
internal static class StatementCall
{
    /// <summary>Returns the final attempt, which either has a result, or failed without effect.</summary>
    /// <exception cref="OutcomeUnknownException">An attempt was permitted to commit, and its outcome is unknown.</exception>
    public static async Task<StatementProgress> RunAsync(
        Func<StatementOrder, TimeSpan, Task<StatementProgress?>> ask, StatementOrder order, CancellationToken cancellationToken,
        Func<bool, Task>? beforeCommit = null)
    {
        var permitted = new HashSet<Guid>();
        while (true)
        {
            var progress = await NextAsync(ask, order, cancellationToken).ConfigureAwait(false);
            var hasRival = permitted.Any(attempt => attempt != progress.Attempt);
            if (progress.Result is not null)
                return progress;

            if (progress.Error is { } error)
                return hasRival || progress.IsInDoubt ? throw Unknown(error) : progress;

            if (hasRival && !progress.IsIdempotent)
                throw Unknown("Its silo was lost during the commit.");

            if (permitted.Add(progress.Attempt) && beforeCommit is not null)
                await beforeCommit(progress.IsIdempotent).ConfigureAwait(false);

            order = order with { Permit = progress.Attempt };
        }
    }

    private static async Task<StatementProgress> NextAsync(
        Func<StatementOrder, TimeSpan, Task<StatementProgress?>> ask, StatementOrder order, CancellationToken cancellationToken)
    {
        try
        {
            return await ClusterSql.PollAsync(wait => ask(order, wait), cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (order.Permit is not null)
        {
            throw Unknown(e is OperationCanceledException ? "It was canceled during the commit." : e.Message, e);
        }
        catch (OutcomeUnknownException e)
        {
            throw new ClusterUnreachableException(
                "No silo answers, and the statement has changed no rows. Run it again when the cluster is healthy.", e);
        }
    }

    private static OutcomeUnknownException Unknown(string reason, Exception? cause = null) =>
        new($"The statement may or may not have taken effect. Check its table or file before you run it again. {reason}", cause);
}
