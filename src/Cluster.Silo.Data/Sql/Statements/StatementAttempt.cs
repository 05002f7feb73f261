using Cluster.Sql;

namespace Cluster.Silo.Sql.Statements;

/// <summary>One silo's attempt at a statement.</summary>
/// <param name="order">The statement.</param>
/// <param name="program">The program to which access rules apply, or null.</param>
internal sealed class StatementAttempt(StatementOrder order, string? program)
{
    private readonly TaskCompletionSource<StatementProgress> _prepared = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _permit = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Guid Id { get; } = Guid.NewGuid();

    public StatementOrder Order => order;

    public string? Program => program;

    /// <summary>The ID under which table logs and the catalog record the statement.</summary>
    public string OperationId => order.Id.ToString("N");

    public List<string> Warnings { get; } = [];

    public bool ReadsTables { get; private set; }

    public SqlPlan? Plan { get; set; }

    /// <summary>Completes, with the message for the client, when the attempt asks for its permit.</summary>
    public Task<StatementProgress> Prepared => _prepared.Task;

    public bool IsPermitted => _permit.Task.IsCompleted;

    /// <summary>An attempt that the silo makes for a stream, whose creator's access was checked.</summary>
    public static StatementAttempt OfSilo()
    {
        var attempt = new StatementAttempt(
            new(Guid.NewGuid(), new("", new byte[sizeof(int)], "", int.MaxValue), StatementPurpose.Execute), null);
        attempt.Permit();
        return attempt;
    }

    public void Permit() => _permit.TrySetResult();

    /// <summary>Waits until the client lets this attempt commit. Until then, the attempt must change nothing that readers see.</summary>
    public Task WaitForPermitAsync(bool isIdempotent, CancellationToken cancellationToken)
    {
        _prepared.TrySetResult(new StatementProgress(Id) { IsIdempotent = isIdempotent });
        return _permit.Task.WaitAsync(cancellationToken);
    }

    /// <summary>Returns the table of the statement's query, and keeps its warnings.</summary>
    /// <exception cref="SqlFailedException">The query has failed.</exception>
    public byte[] TableOf(SqlAnswer answer)
    {
        Warnings.AddRange(answer.Warnings ?? []);
        ReadsTables |= answer.ReadsTables;
        Plan ??= answer.Plan;
        return answer.Table ?? throw new SqlFailedException(MarkedPlace.Move(answer.Error!, order.Question.Text));
    }
}
