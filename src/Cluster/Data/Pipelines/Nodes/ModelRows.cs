using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Cluster.Learning;

namespace Cluster.Data.Pipelines;

/// <summary>Makes the rows for a published model from items or events.</summary>
/// <param name="modelName">The model's name, for errors.</param>
/// <param name="functions">The user's function that computes a row, if there is one.</param>
/// <param name="json">How values are written.</param>
internal sealed class ModelRows<T, TRow>(string modelName, IReadOnlyList<Delegate> functions, JsonSerializerOptions json)
{
    public JsonElement RowOf(T item, Dictionary<string, JsonPropertyInfo>? columns)
    {
        var row = Select(item);
        var values = columns?.ToDictionary(column => column.Key, column => AsNumbers(column.Value.Get!(row)));
        return JsonSerializer.SerializeToElement(values ?? AsNumbers(row), json);
    }

    /// <summary>
    /// The values of the model's inputs, or the row alone if the model takes it as it is. Each is null, a double, a long, a string or JSON.
    /// </summary>
    public object?[] ValuesOf(T item, JsonPropertyInfo[]? columns)
    {
        if (columns is null)
            return [RowOf(item, null)];

        var (row, values) = (Select(item), new object?[columns.Length]);
        for (var i = 0; i < values.Length; i++)
        {
            var value = columns[i].Get!(row);
            values[i] = value switch
            {
                null or string or long => value,
                double number when double.IsFinite(number) => value,
                int number => (long)number,
                _ => JsonSerializer.SerializeToElement(AsNumbers(value), json),
            };
        }

        return values;
    }

    /// <summary>The property for each of the model's columns. Null if the model takes the row as it is.</summary>
    /// <exception cref="ClusterException">The rows do not fit the model.</exception>
    public Dictionary<string, JsonPropertyInfo>? ColumnsOf(ModelDescription model)
    {
        json.MakeReadOnly();
        var row = json.GetTypeInfo<TRow>();
        if (model.Report is null
            && (row.Kind == JsonTypeInfoKind.Enumerable || typeof(TRow) == typeof(byte[])
                || (row.Kind, model.Inputs.Count) is (JsonTypeInfoKind.None, 1)))
        {
            return null;
        }

        var properties = row.Properties.Where(property => property.Get is not null).ToList();
        string[] names = [.. model.Inputs.Select(input => input.Name)];
        var found = names.Zip(BoundMember.Match(names, [.. properties.Select(property => property.Name)])).ToList();
        var missing = found.Where(column => column.Second < 0).Select(column => column.First).ToList();
        return missing.Count == 0
            ? found.ToDictionary(column => column.First, column => properties[column.Second])
            : throw new ClusterException(
                $"Version {model.Version} of the model {modelName} needs columns that {TypeNames.Of(typeof(TRow))} has no property for: "
                + $"{string.Join(", ", missing)}. Give Predict a function with all columns, or use another version.");
    }

    private object Select(T item) => (functions is [Func<T, TRow> selector] ? selector(item) : (object?)item)
        ?? throw new InvalidOperationException("The row for the model is null.");

    /// <summary>JSON would make one base64 string of pixels.</summary>
    private static object? AsNumbers(object? value) => value is byte[] bytes ? bytes.ToList() : value;
}
