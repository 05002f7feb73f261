using System.Text.Json.Nodes;
using Cluster.Silo.Sql.Planning;
using Cluster.Silo.Sql.Splitting;

namespace Cluster.Silo.Streams.Sql.Rows;

/// <summary>Turns ROLLUP, CUBE and GROUPING SETS into plain groups. Each row gets a copy for each set, without the other keys.</summary>
internal sealed class GroupingSets
{
    private readonly List<string> _groups;
    private readonly int[][] _sets;
    private readonly Relation _rows;

    /// <summary>The column with the number of a row's set, from 1. Null with a single set.</summary>
    private readonly string? _set;

    /// <summary>The column that tells input rows from the row that keeps a grand total in the result. Null without a grand total.</summary>
    private readonly string? _isInput;

    /// <param name="expressions">Names the new columns.</param>
    /// <param name="query">The SELECT.</param>
    /// <param name="groups">Its resolved grouping expressions.</param>
    /// <param name="input">Its rows, and the column of each of these expressions.</param>
    public GroupingSets(Expressions expressions, JsonObject query, List<JsonObject> groups, (Relation Rows, string[] Keys) input)
    {
        (_rows, Keys) = input;
        _groups = groups.ConvertAll(Expressions.KeyOf);
        _sets = [.. (query["group_sets"] as JsonArray ?? []).Select(set => set!.AsArray().Select(place => (int)place!).ToArray())];
        if (_sets.Length <= 1)
            return;

        if (!groups.TrueForAll(Expressions.HasColumns) || Keys.Distinct().Count() < Keys.Length)
            throw Refusal.Of("its grouping sets name a constant, or a column in two ways", "Name each column in the same words.");

        _set = expressions.NewColumn();
        var added = new Dictionary<string, string>();
        Keys = [.. Keys.Select((key, place) => _sets.All(set => set.Contains(place))
            ? key
            : Add($"if({_set} IN {NumbersOf(set => set.Contains(place))}, {key}, NULL)"))];
        _isInput = _sets.Any(set => set.Length == 0) ? Add("true") : null;
        _rows = new Projection(new Projection(_rows, new() { [_set] = $"unnest({NumbersOf(_ => true)})" }) { Unnested = [_set] }, added);
        if (_isInput is not null)
        {
            // A grand total has a row even if there is no input.
            string[] all = [.. _rows.Columns];
            var values = all.Select(column => column == _set ? $"unnest({NumbersOf(set => set.Length == 0)})" : "NULL");
            _rows = new Union(_rows, new ConstantRows(StepWriter.Clause("SELECT", values), all), all);
        }

        string Add(string value)
        {
            var column = expressions.NewColumn();
            added[column] = value;
            return column;
        }
    }

    /// <summary>The result's column for each grouping expression.</summary>
    public string[] Keys { get; }

    /// <summary>Copies the call of an aggregate, and lets it see only input rows.</summary>
    public JsonObject OverInput(JsonObject call)
    {
        var copy = call.Named("");
        if (_isInput is not null)
            copy["filter"] = Tree.All([Scope.Reference(_isInput), .. Tree.Split(call["filter"]).Select(part => part.DeepClone())]);

        return copy;
    }

    public Aggregation Aggregate(AggregateCall[] calls) =>
        new(_rows, [.. Keys.Append(_set).OfType<string>().Distinct()], calls) { HasSubtotals = _set is not null };

    /// <summary>The value of a call of <c>grouping</c>: a bit for each argument that the row's set lacks.</summary>
    public string ValueOf(JsonObject grouping)
    {
        if (_set is null)
            return "0::BIGINT";

        var places = grouping.Items("children").Select(argument => _groups.IndexOf(Expressions.KeyOf(argument))).ToList();
        var values = _sets.Select(set => places.Aggregate(0L, (bits, place) => (bits << 1) + (set.Contains(place) ? 0 : 1)));
        return places.Contains(-1)
            ? throw Refusal.Of("an argument of grouping is not in GROUP BY", "Write it in the same words in both places.")
            : $"[{string.Join(", ", values)}][{_set}]::BIGINT";
    }

    private string NumbersOf(Func<int[], bool> isChosen) =>
        $"[{string.Join(", ", _sets.Index().Where(set => isChosen(set.Item)).Select(set => set.Index + 1))}]";
}
