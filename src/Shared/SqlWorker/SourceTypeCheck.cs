using System.Text.Json.Nodes;

namespace Cluster.Sql.Protocol;

/// <summary>Finds the columns with a <see cref="SourceType"/> that a query would treat as their text.</summary>
/// <param name="columnsOf">The columns of a table in FROM; null if they are unknown.</param>
/// <param name="endsInSpace">See <see cref="ColumnFlow.EndsInSpace"/>.</param>
internal sealed class SourceTypeCheck(Func<JsonObject, IEnumerable<ResultColumn>?> columnsOf, Func<string, bool>? endsInSpace = null)
{
    private readonly List<FileColumn> _columns = [];

    /// <summary>Whether the check has understood the whole query.</summary>
    public bool IsComplete { get; private set; }

    /// <inheritdoc cref="ColumnFlow.ShownTypes"/>
    public IReadOnlyList<(string Name, SourceType? Type)> Shown { get; private set; } = [];

    public static string Refusal(string column, SourceType type, string verb) =>
        $"The column {column} has the type {type.Name} in PostgreSQL, and only its text is here, so it is not supported to {verb}. "
        + (type.IsPadded
            ? $"That text has no padding. To work with it, write rtrim({SqlText.Identifier(column)})."
            : $"To work with that text, write {SqlText.Identifier(column)}::VARCHAR. The database postgresql supports more of its type.");

    /// <summary>Returns why the query must not run, or null.</summary>
    public string? Follow(JsonObject query)
    {
        var flow = new ColumnFlow(ColumnsOf, _ => true, null) { ChecksSourceTypes = true, EndsInSpace = endsInSpace };
        IsComplete = flow.Follow(query);
        Shown = flow.ShownTypes;
        var used = _columns.Concat(flow.Marked).FirstOrDefault(column => column.WrongUse is not null);
        return used is null ? null : Refusal(used.Name, used.SourceType!, used.WrongUse!);
    }

    private List<FileColumn>? ColumnsOf(JsonObject table)
    {
        var columns = columnsOf(table)?.Select(column =>
            new FileColumn(column.Name, new SqlType(column.Type), isInferred: column.SourceType is not null)
            {
                SourceType = column.SourceType is { } type ? new(type) : null,
            }).ToList();
        _columns.AddRange(columns ?? []);
        return columns;
    }
}
