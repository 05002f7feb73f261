using Cluster.Sql;

namespace Cluster.Silo.Sql.Statements;

/// <summary>The statements of continuous SQL, which the streams of a silo implement.</summary>
internal interface IStreamStatements
{
    /// <summary>Parses and runs a <see cref="StreamStatement"/>.</summary>
    Task<SqlStatementResult> RunAsync(StatementAttempt attempt, CancellationToken stop);

    /// <summary>Returns the query that answers SHOW STREAMS.</summary>
    Task<SqlQuery> ListAsync(CancellationToken stop);

    /// <exception cref="SqlFailedException">A table or view of this name would hide the result of a SQL stream.</exception>
    Task ThrowIfStreamAsync(string name, CancellationToken stop);
}
