using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Determines a query's result columns without running it.</summary>
internal static class ResultColumns
{
    public static IReadOnlyList<ResultColumn> Of(DuckDBConnection database, string text, IEnumerable<DuckDBParameter> parameters)
    {
        using var command = database.CreateCommand();
        command.CommandText = $"DESCRIBE {text}";
        foreach (var parameter in parameters)
            command.Parameters.Add(new DuckDBParameter(parameter.ParameterName, parameter.Value));

        using var reader = command.ExecuteReader();
        var columns = new List<ResultColumn>();
        while (reader.Read())
            columns.Add(new ResultColumn(reader.GetString(0), reader.GetString(1)));

        return columns;
    }

    /// <summary>Describes a part of a query. Passes only the parameters that it uses, because DuckDB rejects others.</summary>
    public static IReadOnlyList<ResultColumn> OfPart(
        DuckDBConnection database, string text, IReadOnlyCollection<DuckDBParameter> parameters) =>
            Of(database, text, Used(database, text, parameters));

    /// <summary>The parameters that a query has.</summary>
    public static IEnumerable<DuckDBParameter> Used(DuckDBConnection database, string text, IReadOnlyCollection<DuckDBParameter> parameters)
    {
        var used = Statement.Check(database, text).Parameters;
        return parameters.Where(parameter => used.Contains(parameter.ParameterName));
    }

    /// <exception cref="QueryException">The names or types differ from the expected ones.</exception>
    public static void Check(
        DuckDBConnection database, string text, IEnumerable<DuckDBParameter> parameters, IReadOnlyList<string> expected)
    {
        if (expected.Count > 0 && Of(database, text, parameters).Select(column => column.ToString()).ToList() is var found
            && !found.SequenceEqual(expected))
        {
            throw new QueryException($"The merged columns would be {string.Join(", ", found)} instead of {string.Join(", ", expected)}.");
        }
    }
}
