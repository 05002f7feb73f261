using System.Globalization;
using Cluster.Sql;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Streams.Statements;

/// <summary>Helpers that run stream statements in tests.</summary>
internal static class StreamSql
{
    public static CancellationToken Token => TestContext.Current.CancellationToken;

    public static async Task<string> RunAsync(this ClusterSql sql, string statement) =>
        (await sql.ExecuteAsync(SqlQuery.FromText(statement), Token)).Message;

    public static async Task RefusesAsync(this ClusterSql sql, string statement, string reason)
    {
        var failure = await Assert.ThrowsAsync<SqlFailedException>(() => sql.RunAsync(statement));
        Assert.True(failure.Message.Contains(reason, StringComparison.Ordinal), failure.Message);
    }

    /// <summary>Returns the sorted rows in DuckDB's notation: values separated by commas, rows by semicolons.</summary>
    public static Task<string> TextAsync(this ClusterSql sql, string query) => RowsAsync(sql, $"SELECT COLUMNS(*)::VARCHAR FROM ({query})");

    public static Task BecomesAsync(this ClusterSql sql, string query, string rows)
    {
        var seen = "";
        return Eventually.TrueAsync(IsThereAsync, () => $"{query} gives {rows}, not {seen}");

        async Task<bool> IsThereAsync()
        {
            var found = await sql.TextAsync(query);
            seen = found == rows ? "" : $"{found} ({await RowsAsync(sql, "SHOW STREAMS")})";
            await Task.Delay(found == rows ? 0 : 200, Token);
            return found == rows;
        }
    }

    /// <summary>Waits until a query fails for the reason.</summary>
    public static Task FailsSoonAsync(this ClusterSql sql, string query, string reason) => Eventually.GivesAsync(
        async () => await Record.ExceptionAsync(() => sql.TextAsync(query)),
        error => error is SqlFailedException && error.Message.Contains(reason, StringComparison.Ordinal));

    /// <summary>Waits until the output of SHOW STREAMS contains the text.</summary>
    public static Task ReportsAsync(this ClusterSql sql, string text) =>
        Eventually.GivesAsync(() => RowsAsync(sql, "SHOW STREAMS"), rows => rows.Contains(text, StringComparison.Ordinal));

    public static void Connect(this StreamSilos cluster, string name, string? connection)
    {
        foreach (var silo in cluster.Silos)
            silo.Services.GetRequiredService<IConfiguration>()[$"ConnectionStrings:{name}"] = connection;
    }

    private static async Task<string> RowsAsync(ClusterSql sql, string query) => string.Join("; ",
        (await sql.QueryAsync(SqlQuery.FromText(query), Token)).Rows
            .Select(row => string.Join(',', row.Select(value => Convert.ToString(value ?? "NULL", CultureInfo.InvariantCulture))))
            .Order(StringComparer.Ordinal));
}
