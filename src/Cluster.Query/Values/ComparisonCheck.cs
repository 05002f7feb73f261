using System.Text.RegularExpressions;
using Cluster.Shared;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Refuses a query whose comparisons or dates would get another meaning from a conversion that its author did not write.</summary>
internal static partial class ComparisonCheck
{
    private static readonly TextCache<ComparisonProbe> Known = new();

    /// <summary>The comparisons of the current probe, each with the types that it has reported. Null at other times.</summary>
    private static HashSet<(int Index, string Types)>? _reports;

    public static void Register(DuckDBConnection database) =>
        database.RegisterScalarFunction<int, string, long>(ComparisonProbe.Function, (readers, writer, count) =>
        {
            for (var row = 0UL; row < count; row++)
            {
                _reports?.Add((readers[0].GetValue<int>(row), readers[1].GetValue<string>(row)));
                writer.WriteValue(1L, row);
            }
        });

    /// <param name="database">The query's connection, with the views of its files.</param>
    /// <param name="text">The text that reads those views.</param>
    /// <param name="query">The query as it was written.</param>
    /// <param name="parameters">Its values.</param>
    /// <param name="isEmpty">Whether a column is text only because its file has no value for it.</param>
    /// <exception cref="QueryException">The query must not run.</exception>
    public static void Run(
        DuckDBConnection database, string text, CheckedQuery query, List<DuckDBParameter> parameters, Func<string, bool> isEmpty)
    {
        // PostgreSQL clients describe a query with trial values. Their catalog has names as the OIDs of functions.
        var isExempt = SqlToken.Read(text).First().Is("DESCRIBE") || query.Parameters.Contains("pg_types");
        if (isExempt || query.Tree is null || !MayConvert().IsMatch(query.Tree))
            return;

        var probe = Known.Get(text, () => new ComparisonProbe(database, text));
        if (probe.Dates.Select(date => date.In(parameters)).OfType<string>().FirstOrDefault(LostPart.HasShortYear) is { } date)
            throw new QueryException($"'{date}' {LostPart.NoYear}");

        if (!probe.Comparisons.Any(comparison => comparison.NeedsTypes(parameters)))
            return;

        CatalogTables.Create(database, query.Tables, columns: null);
        foreach (var (index, types) in Bind(database, probe.Query, parameters))
        {
            if (probe.Comparisons[index].Refusal(types.Split(ComparisonProbe.Separator), parameters, isEmpty) is { } refusal)
                throw new QueryException(refusal);
        }
    }

    private static HashSet<(int Index, string Types)> Bind(DuckDBConnection database, string probe, List<DuckDBParameter> parameters)
    {
        var used = SqlToken.Read(probe).Where(token => token.Kind == SqlTokenKind.Parameter).Select(token => token.Text[1..]);
        var values = parameters.IntersectBy(used, parameter => parameter.ParameterName, StringComparer.OrdinalIgnoreCase);
        var reports = _reports = [];
        try
        {
            ResultColumns.Of(database, $"FROM (\n{probe}\n)", values);
        }
        catch (DuckDBException)
        {
            // The query reports the fault itself, with the user's text.
        }
        finally
        {
            _reports = null;
        }

        return reports;
    }

    [GeneratedRegex("\"(COMPARE_|JOIN\"|DATE\"|TIMESTAMP|function_name\":\"query\")")]
    private static partial Regex MayConvert();
}
