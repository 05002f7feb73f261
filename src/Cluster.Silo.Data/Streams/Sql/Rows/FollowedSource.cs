using Cluster.Data.Pipelines;
using Cluster.Silo.Sql.Planning;
using Cluster.Sql.Protocol;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Sql.Rows;

/// <summary>A source of a query that is being planned, and what the steps need of it.</summary>
/// <param name="number">Its number in the statement.</param>
/// <param name="source">The source, with its columns.</param>
/// <param name="table">For PostgreSQL, the table with all its columns.</param>
internal sealed class FollowedSource(int number, SqlSource source, DatabaseTable? table = null)
{
    public SqlSource Source => source;

    public DatabaseTable? Table => table;

    /// <summary>The name of its table in the steps.</summary>
    public string Name { get; } = FormattableString.Invariant($"{ContinuousPlan.SourceTable} {number}");

    public bool HasEvents => source.Kind is not (SqlSourceKind.Postgres or SqlSourceKind.View);

    public ClosingWindows? Watermark { get; set; }

    /// <summary>The columns for <see cref="PlanningSession.Declare"/>.</summary>
    public ResultColumn[] Columns =>
    [
        .. from column in source.Columns
           let read = table?.Layout?.Columns.Single(one => one.Name == column.Name)
           let type = column.Type == FileColumn.Text ? read?.SourceType ?? column.SourceType : null
           select new ResultColumn(column.Name, column.Type) { SourceType = type },
    ];

    public HashSet<string> UsedColumns { get; } = [];

    /// <summary>For events, the queries that run while they are read.</summary>
    public List<string> Queries { get; } = [];

    /// <summary>For changes, the number of the plan's table that gets them.</summary>
    public int? Input { get; set; }

    /// <summary>The table with only its key and the used columns.</summary>
    public DatabaseTable UsedTable => table! with
    {
        Layout = new(
            [.. table.Layout!.Columns.Where((column, i) => i < table.Layout.Keys || UsedColumns.Contains(column.Name))], table.Layout.Keys),
    };
}
