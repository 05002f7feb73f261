using System.Text.Json;
using Cluster.Data.Pipelines;

namespace Cluster.Learning.Serving;

/// <summary>Names the values of rows after a model's columns, as <c>Predict</c> does with the properties of items.</summary>
internal sealed class RowNames(ModelDescription model)
{
    private readonly string[] _columns = [.. model.Inputs.Select(input => input.Name)];

    /// <summary>The names in the last row. The rows of a call usually have the same.</summary>
    private string[] _given = [];

    private string?[]? _fitted;

    public JsonElement[] Fit(JsonElement rows) =>
        [.. rows.EnumerateArray().Select(row => row.ValueKind == JsonValueKind.Object ? Renamed(row) : row)];

    private JsonElement Renamed(JsonElement row)
    {
        var isSame = row.GetPropertyCount() == _given.Length
            && row.EnumerateObject().Index().All(field => field.Item.NameEquals(_given[field.Index]));
        if (!isSame)
            _fitted = NamesFor(_given = [.. row.EnumerateObject().Select(field => field.Name)]);

        if (_fitted is null)
            return row;

        var values = new Dictionary<string, JsonElement>();
        foreach (var (field, name) in row.EnumerateObject().Zip(_fitted).Where(pair => pair.Second is not null))
            values[name!] = field.Value;

        return JsonSerializer.SerializeToElement(values);
    }

    /// <summary>The new name of each value, or null to drop it. Returns null if nothing changes.</summary>
    private string?[]? NamesFor(string[] given)
    {
        var exact = _columns.ToHashSet();
        if (Array.TrueForAll(given, exact.Contains))
            return null;

        var found = BoundMember.Match(_columns, given);

        // Beside a missing column, an unknown name may be misspelled. The model refuses it.
        var names = found.Contains(-1) ? [.. given] : new string?[given.Length];
        foreach (var (column, place) in _columns.Zip(found).Where(pair => pair.Second >= 0))
            names[place] = column;

        return names;
    }
}
