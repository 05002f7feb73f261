using System.Text.Json;
using Cluster.Formats;
using Cluster.Shared;

namespace Cluster.Learning.Running;

/// <summary>The objects of JSON Lines or of a JSON array as CSV without a header, one line for each object.</summary>
/// <param name="open">Opens the JSON text.</param>
/// <param name="path">The file, for errors.</param>
/// <param name="names">The fields, in the order of the columns.</param>
internal sealed class JsonText(Func<Stream> open, string path, string[] names) : RowText
{
    private readonly IEnumerator<JsonElement> _objects = Objects(open, path).GetEnumerator();
    private readonly Dictionary<string, int> _columns = names.Index().ToDictionary(name => name.Item, name => name.Index);

    /// <summary>Whether a file has a JSON extension, optionally followed by a compression extension.</summary>
    public static bool IsJson(string path) => Path.GetExtension(path).ToLowerInvariant() is var ending && ending is ".gz" or ".zst"
        ? IsJson(path[..^ending.Length])
        : ending is ".json" or ".jsonl" or ".ndjson";

    /// <summary>The fields that any object has, in the order in which they first occur.</summary>
    public static string[] Names(Func<Stream> open, string path, CancellationToken cancellationToken) =>
        [.. Objects(open, path, cancellationToken).SelectMany(row => row.EnumerateObject().Select(field => field.Name)).Distinct()];

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            _objects.Dispose();
        base.Dispose(disposing);
    }

    private static IEnumerable<JsonElement> Objects(Func<Stream> open, string path, CancellationToken cancellationToken = default)
    {
        int first;
        using (var head = open())
        {
            do
                first = head.ReadByte();
            while (first is ' ' or '\t' or '\r' or '\n');
        }

        using var text = open();
        using var values = JsonSerializer
            .DeserializeAsyncEnumerable<JsonElement>(text, topLevelValues: first != '[', null, cancellationToken)
            .ToBlockingEnumerable(cancellationToken).GetEnumerator();
        for (var number = 1L; Next(values, path); number++)
        {
            yield return values.Current.ValueKind == JsonValueKind.Object
                ? values.Current
                : throw new TableException($"Value {number} of {path} is not a JSON object. Write one object for each row.");
        }
    }

    private static bool Next(IEnumerator<JsonElement> values, string path)
    {
        try
        {
            return values.MoveNext();
        }
        catch (JsonException e)
        {
            throw new TableException($"Line {e.LineNumber + 1} of {path} is not valid JSON. Correct or remove it.", e);
        }
    }

    private static string Cell(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Null => "",
        JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False => value.GetRawText(),
        _ => DoubleQuotes.Around(value.ToString()),
    };

    protected override string? NextRow()
    {
        if (!_objects.MoveNext())
            return null;
        var cells = new string?[names.Length];
        foreach (var field in _objects.Current.EnumerateObject())
            cells[_columns[field.Name]] = Cell(field.Value);
        return string.Join(',', cells) + '\n';
    }
}
