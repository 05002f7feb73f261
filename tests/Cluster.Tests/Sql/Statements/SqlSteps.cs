using System.Globalization;
using Cluster.Sql;

namespace Cluster.Tests.Sql.Statements;

/// <summary>Helpers that run SQL in tests.</summary>
internal static class SqlSteps
{
    public static CancellationToken Token => TestContext.Current.CancellationToken;

    public static Task<SqlStatementResult> ExecuteAsync(this SqlCluster cluster, string statement) =>
        cluster.Client.Sql.ExecuteAsync(SqlQuery.FromText(statement), Token);

    /// <summary>Returns the rows as text: values separated by commas, rows by semicolons.</summary>
    public static async Task<string> RowsAsync(this SqlCluster cluster, string query) => string.Join("; ",
        (await cluster.Client.Sql.QueryAsync(SqlQuery.FromText(query), Token)).Rows
            .Select(row => string.Join(',', row.Select(value => Convert.ToString(value ?? "NULL", CultureInfo.InvariantCulture)))));

    public static async Task<SqlFailedException> FailsAsync(this SqlCluster cluster, string statement, string message)
    {
        var failure = await Assert.ThrowsAsync<SqlFailedException>(() => cluster.ExecuteAsync(statement));
        Assert.True(failure.Message.Contains(message, StringComparison.Ordinal), failure.Message);
        return failure;
    }

    public static async Task<SqlTableInfo?> FindAsync(this SqlCluster cluster, string name) =>
        (await cluster.Client.Tables.ListAsync(Token)).SingleOrDefault(table => table.Name == name);
}
