using System.Globalization;
using System.Text.RegularExpressions;

namespace Cluster.TestKit;

/// <summary>The 22 TPC-H queries, and generated tables to run them on.</summary>
internal static partial class Tpch
{
    public static IReadOnlyList<(string Name, string Text)> Queries { get; } = [.. Statements("queries.sql")];

    /// <summary>Returns the DuckDB statements that write each table to a Parquet file.</summary>
    public static string WriteTables(string folder, double scale) => string.Create(
        CultureInfo.InvariantCulture,
        $"CREATE MACRO scaled(n) AS (n * {scale})::BIGINT; CREATE MACRO mix(n, salt) AS (hash(n * 64 + salt) >> 1)::BIGINT;")
        + string.Concat(Statements("tables.sql").Select(table => $"COPY ({table.Text}) TO '{Path.Combine(folder, table.Name)}.parquet';"));

    /// <summary>The statements of a file, each after a line with its name.</summary>
    private static IEnumerable<(string Name, string Text)> Statements(string file) =>
        Named().Matches(File.ReadAllText(Path.Combine(Repository.Root, "tests", "data", "query", "tpch", file)))
            .Select(match => (match.Groups[1].Value, match.Groups[2].Value));

    [GeneratedRegex(@"^-- (\w+(?: whole)?)\n(.*?);$", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex Named();
}
