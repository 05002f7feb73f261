using System.Text.Json;
using Cluster.Formats;
using Cluster.Learning.Running;

namespace Cluster.Learning.Serving;

/// <summary>A model that was trained here on a folder: a row is an object with the content of one file, in base64.</summary>
internal sealed class ServedMediaModel : ServedModel
{
    private const int RowsPerBatch = 64;

    private readonly StoredModel _model;
    private readonly MediaFormat _format;
    private readonly ServedModel? _onnx;
    private readonly MediaDecoders _decoders;

    public ServedMediaModel(StoredModel model, ModelReport report, ServedModel? onnx, MediaDecoders decoders)
    {
        decoders.ThrowIfMissing();
        (_model, _format, _onnx, _decoders) = (model, model.Names.Media!, onnx, decoders);
        Description = new ModelDescription
        {
            Kind = report.Estimator,
            Inputs = [new ModelInput(_format.Column, [], IsText: true)],
            Classes = model.Classes,
            Report = report,
        };
    }

    public override ModelDescription Description { get; }

    public override StoredModel Stored => _model;

    public override IEnumerable<ModelPrediction> Predict(JsonElement[] rows) =>
        [.. rows.Select(Decode).Chunk(RowsPerBatch).SelectMany(some =>
            Predict([.. some.Select(row => row.Values)], _format).Zip(some, (made, row) => made with { Warnings = row.Warnings }))];

    public override IEnumerable<ModelPrediction> Predict(float[][] rows, MediaFormat format)
    {
        try
        {
            MediaFormat.CheckSame(_format, format);
            return _onnx?.Predict(rows, format) ?? ServedTrainedModel.Predict(_model, MediaFolder.ToColumns(rows), [], rows.Length);
        }
        catch (TableException e)
        {
            throw new LearningFailedException(e.Message);
        }
    }

    private (float[] Values, List<string> Warnings) Decode(JsonElement row, int place)
    {
        var (name, warnings) = (_format.Column, new List<string>());
        if (row.ValueKind != JsonValueKind.Object || row.EnumerateObject().ToList() is not [{ Value.ValueKind: JsonValueKind.String } field]
            || !field.Name.Equals(name, StringComparison.OrdinalIgnoreCase) || !field.Value.TryGetBytesFromBase64(out var file))
        {
            throw new LearningFailedException($"Row {place + 1} needs only '{name}', with the content of a file as bytes or in base64.");
        }
        try
        {
            return (_decoders.Decode(file, _format, warnings), warnings.ConvertAll(warning => $"The {name} {warning}"));
        }
        catch (InvalidDataException e)
        {
            throw new LearningFailedException($"The {name} of row {place + 1} {e.Message}");
        }
    }
}
