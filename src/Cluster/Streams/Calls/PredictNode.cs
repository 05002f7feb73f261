using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Cluster.Data.Pipelines;
using Cluster.Learning;

namespace Cluster.Streams.Pipelines;

/// <summary>Asks the silo's server of a published model about batches of events. The settings are the model's name.</summary>
internal sealed class PredictNode<T, TRow>(NodeParts parts) : CallNode<T, Predicted<T>>(parts)
{
    private readonly JsonSerializerOptions _json = EventJson.Create();

    public override string Title => $"Predict with {Model}";

    /// <summary>The first call on a silo loads the model.</summary>
    public override CallLimits Limits { get; } = new(Concurrency: 2, Batch: 512, TimeSpan.FromMinutes(5));

    private string Model => Parts.Settings!;

    public override async Task CheckAsync(StreamCall call) => _ = ColumnsOf(await DescribeAsync(call).ConfigureAwait(false));

    public override async Task<CallOutcome<Predicted<T>>[]> CallAsync(T[] events, StreamCall call)
    {
        var model = await DescribeAsync(call).ConfigureAwait(false);
        var columns = ColumnsOf(model);
        try
        {
            var predictions = await call.Cluster.Models
                .PredictManyAsync(Model, events.Select(item => RowOf(item, columns)), call.CancellationToken).ConfigureAwait(false);

            // A version that was published in between may have more columns, and would fill these in as missing values.
            if (predictions[0].Version == model.Version)
            {
                return [.. events.Zip(predictions, (item, made) => new CallOutcome<Predicted<T>>(
                    new(item, made.Label, made.Number, made.Scores, made.Version, made.Warnings), null))];
            }
        }
        catch (Exception e) when (e is LearningFailedException or MessageTooLargeException || !CallFailures.IsTransient(e))
        {
            // One bad row fails its whole batch.
            if (events.Length > 1)
            {
                var first = await CallAsync(events[..(events.Length / 2)], call).ConfigureAwait(false);
                return [.. first, .. await CallAsync(events[first.Length..], call).ConfigureAwait(false)];
            }

            // The event is not to blame if the model was replaced, or can no longer be loaded.
            if ((await DescribeAsync(call).ConfigureAwait(false)).Version == model.Version)
            {
                return [new(null, e)];
            }
        }

        return await CallAsync(events, call).ConfigureAwait(false);
    }

    /// <summary>What <see cref="CallAsync"/> throws concerns the model, whatever the exception: its storage may be down.</summary>
    public override bool IsTransient(Exception failure) => true;

    private static string Plain(string name) => name.Replace("_", "", StringComparison.Ordinal).ToUpperInvariant();

    /// <summary>JSON would make one base64 string of pixels.</summary>
    private static object? AsNumbers(object? value) => value is byte[] bytes ? bytes.ToList() : value;

    private Task<ModelDescription> DescribeAsync(StreamCall call) => call.Cluster.Models.DescribeAsync(Model, call.CancellationToken);

    private object RowOf(T item, Dictionary<string, JsonPropertyInfo>? columns)
    {
        var row = (Parts.Functions is [Func<T, TRow> selector] ? selector(item) : (object?)item)
            ?? throw new InvalidOperationException("The row for the model is null.");
        var values = columns?.ToDictionary(column => column.Key, column => AsNumbers(column.Value.Get!(row)));
        return JsonSerializer.SerializeToElement(values ?? AsNumbers(row), _json);
    }

    /// <summary>The property for each of the model's columns. Null if the model takes the row as it is.</summary>
    /// <exception cref="ClusterException">The rows do not fit the model.</exception>
    private Dictionary<string, JsonPropertyInfo>? ColumnsOf(ModelDescription model)
    {
        _json.MakeReadOnly();
        var row = _json.GetTypeInfo(typeof(TRow));
        if (model.Report is null
            && (row.Kind == JsonTypeInfoKind.Enumerable || typeof(TRow) == typeof(byte[])
                || (row.Kind, model.Inputs.Count) is (JsonTypeInfoKind.None, 1)))
        {
            return null;
        }

        var properties = row.Properties.Where(property => property.Get is not null).ToLookup(property => Plain(property.Name));
        var names = model.Inputs.Select(input => input.Name).ToLookup(Plain);
        var missing = model.Inputs.Select(input => input.Name).Where(name => Find(name) is null).ToList();
        return missing.Count == 0
            ? model.Inputs.ToDictionary(input => input.Name, input => Find(input.Name)!)
            : throw new ClusterException(
                $"Version {model.Version} of the model {Model} needs columns that {TypeNames.Of(typeof(TRow))} has no property for: "
                + $"{string.Join(", ", missing)}. Give Predict a function with all columns, or use another version.");

        // Names that differ only in case or underscores must match exactly.
        JsonPropertyInfo? Find(string name) => properties[Plain(name)].ToList() is [var only] && names[Plain(name)].Count() == 1
            ? only
            : properties[Plain(name)].FirstOrDefault(property => property.Name == name);
    }
}
