using System.Text.RegularExpressions;
using Cluster.Sql.Protocol;
using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Reads JSON whose keys cannot all be column names. Beside Amount, DuckDB calls the key amount amount_1.</summary>
internal static partial class JsonKeys
{
    /// <summary>Makes one column of the keys that differ only in case, unless a record has several of them.</summary>
    /// <param name="database">The query's connection.</param>
    /// <param name="group">A call that detects the columns in all records.</param>
    public static TableReading Reading(DuckDBConnection database, FileGroup group)
    {
        var rows = new TableReading([group]).Query(withFileName: false);
        var columns = ResultColumns.Of(database, rows, []).ToList();
        var (values, doubts) = (new List<(string, string)>(), new List<ColumnDoubt>());
        foreach (var spellings in columns.GroupBy(column => FirstSpelling(column.Name)))
        {
            var names = spellings.Select(column => SqlText.Identifier(column.Name)).ToList();
            var most = $"SELECT max({string.Join(" + ", names.Select(name => $"({name} IS NOT NULL)::INT"))}) FROM ({rows})";
            var isOneKey = names.Count > 1 && Database.Rows(database, most, row => row.GetInt32(0))[0] <= 1;
            if (isOneKey && spellings.DistinctBy(column => DeclaredTypes.IsNumber(column.Type) ? "" : column.Type).Count() == 1)
            {
                values.Add((spellings.Key, $"coalesce({string.Join(", ", names)})"));
                continue;
            }

            values.AddRange(spellings.Select(column => column.Name).Zip(names));
            doubts.AddRange(spellings.Where(_ => isOneKey).Select(column => new ColumnDoubt(column.Name, 0,
                $"{group.Files[0]} has the key '{spellings.Key}' in several spellings and with values of different types. "
                + $"Correct the file, or cast and combine the columns {string.Join(" and ", names)}.")));
        }

        var select = values.Count < columns.Count ? TableReading.Select(values, []) : group.Select;
        return new TableReading([group with { Select = select }]) { IsDivisible = false, Doubts = doubts };

        string FirstSpelling(string name) => Number().Replace(name, "") is var key && key != name
            ? columns.Find(first => first.Name != key && SqlText.IsSameName(first.Name, key))?.Name ?? name
            : name;
    }

    /// <summary>The columns that have a value in each of the first records.</summary>
    public static HashSet<string> WithoutGaps(DuckDBConnection database, List<ResultColumn> columns, string rows)
    {
        var tests = columns.Select(column => $"count({SqlText.Identifier(column.Name)}) = count(*)");
        var query = $"SELECT {string.Join(", ", tests)} FROM (FROM {rows} LIMIT {TableReadings.SampleRows})";
        return Database.Rows(database, query, row => columns.Where((_, i) => row.GetBoolean(i)).Select(full => full.Name).ToHashSet())[0];
    }

    [GeneratedRegex(@"_\d+$")]
    private static partial Regex Number();
}
