using Cluster.Silo.Compute;
using Cluster.Silo.Security;
using Cluster.Sql;

namespace Cluster.Silo.Sql.Statements;

/// <summary>Runs a client's statements on this silo, each for as long as the client polls it.</summary>
[GrainType("sqlstatement")]
internal sealed class SqlStatementGrain(StatementRunner runner, FileStatements files, TableListing tables, TimeProvider time)
    : Grain, ISqlStatementGrain, IDisposable
{
    private (StatementAttempt Attempt, AttendedWork<StatementProgress> Work)? _current;

    public async Task<StatementProgress?> RunAsync(StatementOrder order, TimeSpan wait, CancellationToken cancellationToken)
    {
        if (order.Question.Number < _current?.Attempt.Order.Question.Number)
            return null;

        var (attempt, work) = _current is { } current && current.Attempt.Order.Id == order.Id ? current : Start(order);
        if (order.Permit == attempt.Id)
            attempt.Permit();

        Task ending = work.EndsWithinAsync(wait, cancellationToken);
        await (attempt.IsPermitted ? ending : Task.WhenAny(ending, attempt.Prepared));
        if (work.Result.IsCanceled)
        {
            // This silo is stopping, or the client stopped polling. The next call starts another attempt.
            DeactivateOnIdle();
            return null;
        }

        return work.Result.IsCompleted ? await work.Result
            : attempt is { IsPermitted: false, Prepared.IsCompleted: true } ? await attempt.Prepared
            : null;
    }

    public Task CancelAsync(CancellationToken cancellationToken)
    {
        Dispose();
        DeactivateOnIdle();
        return Task.CompletedTask;
    }

    public Task DeleteExportAsync(Guid attempt, CancellationToken cancellationToken) => files.DeleteExportAsync(attempt, cancellationToken);

    public Task<SqlTableInfo[]> ListTablesAsync(CancellationToken cancellationToken) => tables.ListAsync(cancellationToken);

    public void Dispose() => _current?.Work.Dispose();

    private (StatementAttempt, AttendedWork<StatementProgress>) Start(StatementOrder order)
    {
        Dispose();
        var attempt = new StatementAttempt(order, WriteRules.Caller);
        _current = (attempt, new AttendedWork<StatementProgress>(stop => runner.RunAsync(attempt, stop), time));
        return _current.Value;
    }
}
