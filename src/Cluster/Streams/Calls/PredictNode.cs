using Cluster.Data.Pipelines;
using Cluster.Learning;

namespace Cluster.Streams.Pipelines;

/// <summary>Sends batches of events to the silo's server for a published model. The settings are the model's name.</summary>
internal sealed class PredictNode<T, TRow>(NodeParts parts) : CallNode<T, Predicted<T>>(parts)
{
    private readonly ModelRows<T, TRow> _rows = new(parts.Settings!, parts.Functions, EventJson.Create());

    public override string Title => $"Predict with {Model}";

    /// <summary>The first call on a silo loads the model.</summary>
    public override CallLimits Limits { get; } = new(Concurrency: 2, Batch: 512, TimeSpan.FromMinutes(5));

    private string Model => Parts.Settings!;

    public override async Task CheckAsync(StreamCall call) => _ = _rows.ColumnsOf(await DescribeAsync(call).ConfigureAwait(false));

    public override async Task<CallOutcome<Predicted<T>>[]> CallAsync(T[] events, StreamCall call)
    {
        var model = await DescribeAsync(call).ConfigureAwait(false);
        var columns = _rows.ColumnsOf(model);
        try
        {
            var predictions = await call.Cluster.Models
                .PredictManyAsync(Model, events.Select(item => (object)_rows.RowOf(item, columns)), call.CancellationToken)
                .ConfigureAwait(false);

            // A version that was published in between may have more columns, and would fill these in as missing values.
            if (predictions[0].Version == model.Version)
            {
                return [.. events.Zip(predictions, (item, made) => new CallOutcome<Predicted<T>>(
                    new(item, made.Label, made.Number, made.Scores, made.Version, made.Warnings),
                    null,
                    made.Warnings is [var first, ..] ? $"version {made.Version} of {Model}: {first}" : null))];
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
                return [new(null, e)];
        }

        return await CallAsync(events, call).ConfigureAwait(false);
    }

    /// <summary>Any exception from <see cref="CallAsync"/> concerns the model, not an event. For example, its storage is down.</summary>
    public override bool IsTransient(Exception failure) => true;

    private Task<ModelDescription> DescribeAsync(StreamCall call) => call.Cluster.Models.DescribeAsync(Model, call.CancellationToken);
}
