using System.Globalization;
using System.Text.Json.Nodes;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Splitting;

/// <summary>
/// Splits a query without aggregation. Each part sorts, limits and deduplicates its own rows, and the last step does so again.
/// </summary>
internal sealed class RowSteps
{
    private readonly QueryAnalysis _query;
    private readonly JsonObject _root;
    private readonly ColumnNames _names;
    private readonly int _maxRows;
    private readonly bool _takesAny;
    private readonly JsonObject? _order;
    private readonly JsonObject? _limit;
    private readonly bool _isDistinct;
    private readonly List<JsonObject> _keys = [];

    /// <param name="query">The query.</param>
    /// <param name="maxRows">How many rows the caller takes.</param>
    /// <param name="takesAny">Whether a query with LIMIT but no ORDER BY may return any rows.</param>
    public RowSteps(QueryAnalysis query, int maxRows, bool takesAny = false)
    {
        (_query, _root, _names, _maxRows, _takesAny) = (query, query.Query, new ColumnNames(query), maxRows, takesAny);
        _order = _root.Items("modifiers").FirstOrDefault(modifier => modifier.Type() == "ORDER_MODIFIER");
        _limit = _root.Items("modifiers").FirstOrDefault(modifier => modifier.Type() is "LIMIT_MODIFIER" or "LIMIT_PERCENT_MODIFIER");
        _isDistinct = _root.Items("modifiers").Any(modifier => modifier.Type() == "DISTINCT_MODIFIER");
    }

    private bool EndsEarly => !_takesAny && KeepsEveryRowInOrder && HasRowLimit;

    private bool KeepsEveryRowInOrder => _order is null && !_isDistinct && _root["where_clause"] is null;

    private bool HasRowLimit => _limit is not null || _maxRows < int.MaxValue;

    public Steps? Split(out string? obstacle)
    {
        obstacle = Limits.Obstacle(_root) ?? (EndsEarly ? "it takes the first rows that it finds, without reading all" : null);
        var orders = new JsonArray();
        foreach (var order in _order?.Items("orders") ?? [])
            obstacle ??= Add(order, orders);

        if (obstacle is not null)
            return null;

        var columns = Enumerable.Range(0, _query.Columns.Count).Select(Column).ToList();
        var merge = QueryTree.Select(
            columns.Select((column, i) => Tree.Column(column).Named(_query.Columns[i].Name)), Tree.Table(WorkerRequest.StoredTable));
        foreach (var modifier in _root.Items("modifiers"))
        {
            merge["modifiers"]!.AsArray()
                .Add(modifier == _order ? new JsonObject { ["type"] = "ORDER_MODIFIER", ["orders"] = orders } : modifier.DeepClone());
        }

        return new Steps(
            Part(), [.. columns, .. Enumerable.Range(0, _keys.Count).Select(Key)], merge, _limit is not null && _order is not null
                ? "each part gives its first rows, and the first of these are the answer"
                : _isDistinct ? "each part gives its distinct rows" : "each part gives its rows")
        {
            GivesResult = true,
        };
    }

    private static string Column(int index) => string.Create(CultureInfo.InvariantCulture, $"cluster column {index}");

    private static string Key(int index) => string.Create(CultureInfo.InvariantCulture, $"cluster key {index}");

    private JsonObject Part()
    {
        var part = _root.DeepClone().AsObject();
        for (var i = 0; i < _keys.Count; i++)
            part["select_list"]!.AsArray().Add(_keys[i].Named(Key(i)));

        var modifiers = part["modifiers"]!.AsArray();
        modifiers.Clear();
        if (_isDistinct)
            modifiers.Add(new JsonObject { ["type"] = "DISTINCT_MODIFIER", ["distinct_on_targets"] = new JsonArray() });

        if (Limits.OfPart(_limit, _maxRows) is { } limit)
        {
            if (_order is not null)
                modifiers.Add(_order.DeepClone());

            modifiers.Add(limit);
        }

        return part;
    }

    /// <summary>
    /// Adds a sort key to the last step, as a result column or an extra sort-only column. Returns the reason if that is impossible.
    /// </summary>
    private string? Add(JsonObject order, JsonArray orders)
    {
        var by = order["expression"]!.AsObject();
        JsonObject? column = null;
        if (by.Class() == "STAR")
        {
            // ORDER BY ALL
            column = by.DeepClone().AsObject();
        }
        else if (by.IntegerValue() is { } position)
        {
            column = Tree.Column(Column((int)position - 1));
        }
        else if (by.PlainColumn() is { } name && _names.Named(name).Count > 0)
        {
            // In ORDER BY, a result column takes precedence over a table column with the same name.
            var places = Enumerable.Range(0, _query.Columns.Count)
                .Where(i => string.Equals(_query.Columns[i].Name, name, StringComparison.OrdinalIgnoreCase)).ToList();
            if (places is not [var place])
                return $"it sorts by {name}, and several columns have that name";

            column = Tree.Column(Column(place));
        }
        else if (_names.PlaceOf(by, _query.Columns.Count) is { } same)
        {
            column = Tree.Column(Column(same));
        }
        else if (_isDistinct)
        {
            return "it sorts distinct rows by something other than a name or position of its columns";
        }
        else
        {
            _keys.Add(by);
            column = Tree.Column(Key(_keys.Count - 1));
        }

        orders.Add(new JsonObject { ["type"] = order.Type(), ["null_order"] = order.Text("null_order"), ["expression"] = column });
        return null;
    }
}
