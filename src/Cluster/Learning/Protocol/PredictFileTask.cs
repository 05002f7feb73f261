namespace Cluster.Learning.Protocol;

/// <summary>Predicts all rows and writes them to a file.</summary>
/// <param name="Id">Identifies this task's temporary files.</param>
/// <param name="Rows">The rows.</param>
/// <param name="Output">The file.</param>
/// <param name="Keep">The exact names of the columns to copy; null for all.</param>
/// <param name="Model">The model, unless it is published.</param>
/// <param name="Version">The version of a published model. The client chooses it, so that a second driver uses the same.</param>
/// <param name="EscapeFormulas">See <see cref="PredictionOptions.EscapeFormulas"/>.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.PredictFileTask")]
internal sealed record PredictFileTask(
    [property: Id(0)] Guid Id,
    [property: Id(1)] TableRows Rows,
    [property: Id(2)] string Output,
    [property: Id(3)] string[]? Keep,
    [property: Id(4)] byte[] Model,
    [property: Id(5)] ServedVersion? Version,
    [property: Id(6)] bool EscapeFormulas) : LearningTask, IModelTask, IOutputTask
{
    public LearningTask With(byte[] model) => this with { Model = model };
}

/// <summary>The result of a <see cref="PredictFileTask"/>.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.PredictFileResult")]
internal sealed record PredictFileResult([property: Id(0)] PredictionFile File) : LearningResult;
