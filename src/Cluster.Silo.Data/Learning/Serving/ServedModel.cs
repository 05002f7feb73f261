using System.Text.Json;
using Cluster.Formats;
using Cluster.Learning.Running;
using Cluster.Learning.Training;

namespace Cluster.Learning.Serving;

/// <summary>A loaded model that serves predictions. Thread-safe.</summary>
internal abstract class ServedModel
{
    /// <summary>Opens a model's file.</summary>
    /// <param name="file">The file.</param>
    /// <param name="options">Details that the file does not contain.</param>
    /// <param name="runtime">Runs models from other tools; null if this silo cannot.</param>
    /// <param name="networks">The networks of this silo.</param>
    /// <param name="media">Its decoders.</param>
    /// <exception cref="LearningFailedException">The file is damaged, or this silo cannot run it.</exception>
    public static ServedModel Open(byte[] file, OnnxOptions options, IOnnxRuntime? runtime, NetworkRegistry networks, MediaDecoders media)
    {
        try
        {
            var read = ModelFile.Read(file, networks);
            if (read is ({ Model: NetworkPredictor network } model, var report))
            {
                if (!networks.Has(network.Shape.Name) && report.LayerWithoutOnnx is null && runtime is not null)
                    return Serve(model, report, runtime.Load(file, new OnnxOptions()));

                // Reject a missing or changed network now, rather than on each call.
                network.Network.Predict(network.State, new float[network.Shape.Features]);
            }

            return read is { } trained ? Serve(trained.Model, trained.Report, null)
                : runtime?.Load(file, options) ?? throw new TableException(
                    "Another program made this ONNX model, and this silo has nothing to run it with. "
                    + "Add the package Cluster.Learning.Onnx to the silos' project and call siloBuilder.AddOnnxModels().");
        }
        catch (TableException e)
        {
            throw new LearningFailedException(e.Message);
        }

        ServedModel Serve(StoredModel model, ModelReport report, ServedModel? onnx) =>
            model.Names.Media is null ? new ServedTrainedModel(model, report, onnx) : new ServedMediaModel(model, report, onnx, media);
    }

    /// <summary>The model's inputs and outputs.</summary>
    public abstract ModelDescription Description { get; }

    /// <summary>The model, if it was trained here.</summary>
    public virtual StoredModel? Stored => null;

    /// <summary>Predicts some rows.</summary>
    /// <exception cref="LearningFailedException">A row does not fit the model.</exception>
    public abstract IEnumerable<ModelPrediction> Predict(JsonElement[] rows);

    /// <summary>Predicts decoded images or sounds, at least one.</summary>
    /// <exception cref="LearningFailedException">The model does not take this format.</exception>
    public virtual IEnumerable<ModelPrediction> Predict(float[][] rows, MediaFormat format) =>
        throw new LearningFailedException($"The model was trained on a table of columns, and takes no {format.Column}s.");

    /// <summary>Predicts rows. On failure, throws the result of <paramref name="blame"/> for the first row that fails alone.</summary>
    public ModelPrediction[] PredictOrBlame(JsonElement[] rows, Func<int, LearningFailedException, Exception> blame)
    {
        try
        {
            return [.. Predict(rows)];
        }
        catch (LearningFailedException e)
        {
            return rows.Length > 1
                ? [.. rows.SelectMany((row, place) => PredictOrBlame([row], (_, failure) => blame(place, failure)))]
                : throw blame(0, e);
        }
    }
}

/// <summary>Runs ONNX models from other tools.</summary>
internal interface IOnnxRuntime
{
    /// <exception cref="LearningFailedException">The file is corrupt, or needs something that this silo lacks.</exception>
    ServedModel Load(byte[] file, OnnxOptions options);
}
