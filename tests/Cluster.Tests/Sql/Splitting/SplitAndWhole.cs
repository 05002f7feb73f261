using System.Globalization;
using Cluster.Silo.Sql.Workers;
using Cluster.Sql;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Sql.Splitting;

/// <summary>Runs a query on the cluster, which may split it, and on a single DuckDB over the same files.</summary>
internal sealed class SplitAndWhole(SplittingCluster cluster, string? folder = null)
{
    /// <summary>The last digits of a floating-point sum depend on the order of addition.</summary>
    private const double Precision = 1e-9;

    /// <summary>Whether an empty result fails the test, since it proves nothing.</summary>
    public bool NeedsValues { get; init; }

    /// <summary>Whether a query may fail. Both must then give the same error.</summary>
    public bool MayFail { get; init; }

    /// <summary>Rewrites the cluster's query to read the same rows from another location.</summary>
    public Func<string, string> ForCluster { get; init; } = text => text;

    /// <summary>The folder's store path, which prefixes relative paths in the cluster's errors.</summary>
    public string Prefix { get; init; } = "store://data/";

    /// <summary>Asserts that columns and rows match, including row order if the query defines one. Returns the cluster's plan.</summary>
    public async Task<SqlPlan> CompareAsync(
        string text, bool isOrdered = false, IReadOnlyDictionary<string, object?>? parameters = null, int? maxRows = null)
    {
        var query = SqlQuery.FromText(text, parameters);
        (query.Folder, query.MaxRows) = (folder ?? QueryFiles.Folder, maxRows);
        var whole = await WholeAsync(query);
        query = SqlQuery.FromText(ForCluster(text), parameters);
        (query.Folder, query.MaxRows) = (folder ?? QueryFiles.Folder, maxRows);
        if (MayFail && whole.Error is { } error)
        {
            var failure = await Record.ExceptionAsync(async () => await AskAsync(query));
            Assert.True(failure is SqlFailedException, $"The cluster gave {failure?.ToString() ?? "an answer"}, and one silo: {error}");
            Assert.Equal(Comparable(error), Comparable(failure!.Message));
            return new SqlPlan($"It failed: {error}", []);
        }

        Assert.True(whole.Table is not null, whole.Error);
        var (expected, answer) = (SqlTable.Read(whole.Table), await AskAsync(query));

        Assert.True(!NeedsValues || expected.Rows.Any(row => row[0] is not null), "The query selects nothing.");
        Assert.Equal(expected.Columns, answer.Columns);
        Assert.Equal(expected.IsCut, answer.IsCut);
        Assert.Equal(Rows(expected, isOrdered), Rows(answer, isOrdered));
        return answer.Plan!;

        // DuckDB's suggestions and position markers depend on the query text.
        string Comparable(string message) => query.Text == text
            ? message
            : message.Replace(Prefix, "", StringComparison.Ordinal)
                .Split(["\n\nLINE ", "\nDid you mean", "\nCandidate bindings: :"], StringSplitOptions.None)[0].TrimEnd();
    }

    private async Task<SqlTable> AskAsync(SqlQuery query) =>
        await cluster.Client.Sql.QueryAsync(query, TestContext.Current.CancellationToken);

    private Task<SqlAnswer> WholeAsync(SqlQuery query)
    {
        var workers = cluster.Silos.Silos[0].ServiceProvider.GetRequiredService<QueryWorkers>();
        var question = new SqlQuestion(query.Text, query.ParameterBytes(), query.Folder!, query.MaxRows ?? int.MaxValue);
        return workers.RunAsync(question, TestContext.Current.CancellationToken);
    }

    private static IEnumerable<string> Rows(SqlTable table, bool isOrdered)
    {
        var rows = table.Rows.Select(row => string.Join(" | ", row.Select(Cell)));
        return isOrdered ? rows : rows.Order(StringComparer.Ordinal);
    }

    private static string Cell(object? value) => value switch
    {
        null => "NULL",
        double number => Rounded(number),
        List<object?> list => $"[{string.Join(", ", list.Select(Cell))}]",
        _ => $"{value.GetType().Name} {Convert.ToString(value, CultureInfo.InvariantCulture)}",
    };

    /// <summary>Rounds off the digits that may differ.</summary>
    private static string Rounded(double number)
    {
        if (number == 0 || !double.IsFinite(number))
            return number.ToString(CultureInfo.InvariantCulture);

        var step = Math.Pow(10, Math.Floor(Math.Log10(Math.Abs(number)))) * Precision;
        return (Math.Round(number / step) * step).ToString("G9", CultureInfo.InvariantCulture);
    }
}
