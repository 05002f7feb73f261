using System.Globalization;
using System.Text.Json.Nodes;
using Cluster.Sql.Protocol;

namespace Cluster.Silo.Sql.Splitting;

/// <summary>
/// Splits a query with window functions. Each part returns, row by row, the values that the query needs. The last step runs the query over
/// these values, and can be distributed by the partition keys that all windows share.
/// </summary>
internal sealed class WindowSteps
{
    /// <summary>The fields that can change the expansion of <c>*</c>.</summary>
    private static readonly string[] Changes = ["replace_list", "rename_list", "qualified_exclude_list"];

    private readonly QueryAnalysis _query;
    private readonly JsonObject _root;
    private readonly ColumnNames _names;
    private readonly List<JsonObject> _windows;
    private readonly OrderedDictionary<string, JsonObject> _values = [];
    private string? _obstacle;

    public WindowSteps(QueryAnalysis query)
    {
        (_query, _root, _names) = (query, query.Query, new ColumnNames(query));
        _windows =
        [
            .. new[] { _root["select_list"], _root["qualify"], _root["modifiers"] }.SelectMany(Tree.NodesOutsideSubqueries)
                .Where(node => node.Class() == "WINDOW"),
        ];
    }

    /// <summary>Whether the query has window functions.</summary>
    public bool IsNeeded => _windows.Count > 0;

    /// <summary>Whether the steps are a stream's. One silo runs its last step, so the windows need no PARTITION BY.</summary>
    public bool IsContinuous { get; init; }

    public IReadOnlyList<JsonObject> Windows => _windows;

    public Steps? Split(out string? obstacle)
    {
        // The partition keys that all windows share.
        var keys = _windows[0].Items("partitions")
            .Where(key => _windows.TrueForAll(window => window.Items("partitions").Any(other => _names.Key(other) == _names.Key(key))))
            .ToList();
        _obstacle = Limits.Obstacle(_root);
        if (keys.Count == 0 && !IsContinuous)
            _obstacle ??= "its window functions have no PARTITION BY in common";
        var items = Items().ToList();
        if (items.Count != _query.Columns.Count)
            _obstacle ??= "it has window functions, and selects columns by a pattern";

        if (_obstacle is null)
        {
            var merge = QueryTree.Select(
                items.Select((item, i) => Rewrite(item, isSelected: true).Named(_query.Columns[i].Name)),
                Tree.Table(WorkerRequest.StoredTable));
            merge["qualify"] = _root["qualify"] is JsonObject qualify ? Rewrite(qualify, isSelected: false) : null;
            foreach (var modifier in _root.Items("modifiers"))
            {
                merge["modifiers"]!.AsArray()
                    .Add(modifier.Type() == "ORDER_MODIFIER" ? modifier.WithInner(by => SortedBy(by, items)) : modifier.DeepClone());
            }

            var columns = keys.Select(key => Rewrite(key, isSelected: true).PlainColumn()).ToList();
            if (_obstacle is null && columns.TrueForAll(column => column is not null))
            {
                obstacle = null;
                return new Steps(Part(), [.. Enumerable.Range(0, _values.Count).Select(Value)], merge,
                    "each part gives the values of its rows, and the window functions take these")
                {
                    GivesValues = true,
                    Keys = [.. columns.Select(column => column!)],
                    SharedHow = "each part gives the values of its rows, and the silos share the partitions of the window functions",
                };
            }
        }

        obstacle = _obstacle ?? "its window functions are partitioned by a constant";
        return null;
    }

    private static string Value(int index) => string.Create(CultureInfo.InvariantCulture, $"cluster value {index}");

    private JsonObject Part()
    {
        var part = _root.DeepClone().AsObject();
        part["select_list"] = new JsonArray([.. _values.Values.Select((value, i) => value.Named(Value(i)))]);
        part["modifiers"] = new JsonArray();
        part["qualify"] = null;
        return part;
    }

    /// <summary>The select list, with <c>*</c> expanded.</summary>
    private IEnumerable<JsonObject> Items()
    {
        foreach (var item in _names.Items)
        {
            if (item.Class() != "STAR")
            {
                yield return item;
                continue;
            }

            if (item.Text("relation_name") is { Length: > 0 } || item["expr"] is not null || item["columns"]?.GetValue<bool>() == true
                || Changes.Any(list => item[list] is JsonArray { Count: > 0 })
                || _query.Inputs.Distinct(StringComparer.OrdinalIgnoreCase).Count() != _query.Inputs.Count || _names.SharesColumns)
            {
                _obstacle ??= "it has window functions, and selects columns by a pattern";
                yield break;
            }

            var left = item["exclude_list"]!.AsArray().Select(name => (string?)name ?? "");
            foreach (var name in _query.Inputs.Except(left, StringComparer.OrdinalIgnoreCase))
                yield return Tree.Column(name);
        }
    }

    private JsonObject SortedBy(JsonObject by, List<JsonObject> items)
    {
        if (by.Class() == "STAR" || by.IntegerValue() is not null)
            return by.DeepClone().AsObject();

        return by.PlainColumn() is { } name
            && items.FindIndex(item => string.Equals(item.Text("alias"), name, StringComparison.OrdinalIgnoreCase)) is >= 0 and var place
            ? Tree.Position(place)
            : Rewrite(by, isSelected: false);
    }

    /// <summary>Rewrites an expression to use the parts' output columns.</summary>
    /// <param name="expression">An expression of the query.</param>
    /// <param name="isSelected">Whether it is in the select list, where columns take precedence over aliases.</param>
    private JsonObject Rewrite(JsonObject expression, bool isSelected)
    {
        var nodes = expression.Nodes().ToList();
        if (!isSelected
            && nodes.Find(node => node.PlainColumn() is { } name && _names.IsInput(name)
                && _names.Named(name).Any(place => _names.Key(_names.Items[place]) != _names.Key(node))) is { } twice)
        {
            return Refuse($"{twice.PlainColumn()} names a column of a table and another one of the result");
        }

        if (IsAlias(expression))
            return expression.DeepClone().AsObject();

        if (!nodes.Exists(node => node.Class() == "WINDOW" || IsAlias(node)))
        {
            return nodes.Exists(node => node.Text("function_name") == "unnest") ? Refuse("it has unnest beside window functions")
                : nodes.Exists(node => node.Class() is "COLUMN_REF" or "SUBQUERY") ? Add(expression)
                : expression.DeepClone().AsObject();
        }

        return expression.Class() is "SUBQUERY" or "LAMBDA"
            ? Refuse("it has a subquery or a lambda over window functions")
            : expression.WithInner(inner => Rewrite(inner, isSelected));
    }

    /// <summary>Whether an expression is a name that the query gives to one of its columns.</summary>
    private bool IsAlias(JsonObject expression) =>
        expression.PlainColumn() is { } name && !_names.IsInput(name) && _names.Named(name).Count > 0;

    private JsonObject Add(JsonObject value)
    {
        _values.TryAdd(_names.Key(value), value, out var index);
        return Tree.Column(Value(index));
    }

    private JsonObject Refuse(string why)
    {
        _obstacle ??= why;
        return Tree.Constant(0);
    }
}
