using Cluster.Learning.Protocol;

namespace Cluster.Learning;

/// <summary>Describes a file of predictions that the silos have written.</summary>
/// <param name="Path">The file.</param>
/// <param name="Rows">The number of rows, without the header.</param>
/// <param name="Columns">The names of the copied columns, followed by those that the model added.</param>
/// <param name="Version">The version of the published model that predicted all rows, or null for a <see cref="TrainedModel"/>.</param>
/// <param name="Warnings">Warnings about the input, such as categories that were not seen in training.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.PredictionFile")]
public sealed record PredictionFile(
    [property: Id(0)] string Path, [property: Id(1)] long Rows, [property: Id(2)] IReadOnlyList<string> Columns,
    [property: Id(3)] int? Version, [property: Id(4)] IReadOnlyList<string> Warnings)
{
    internal static async Task<PredictionFile> WriteAsync(
        byte[] model, ServedVersion? version, LearningTable table, string output, PredictionOptions? options,
        IProgress<TrainingProgress>? progress, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(table);
        ArgumentException.ThrowIfNullOrEmpty(output);
        var names = options?.Keep?.Select(name => table.Schema.Find(name).Name).Distinct().ToArray();
        var task = new PredictFileTask(Guid.NewGuid(), table.Selected, output, names, model, version, options?.EscapeFormulas ?? false);
        var file = (await table.Work.RunAsync<PredictFileResult>(task, progress, cancellationToken).ConfigureAwait(false)).File;
        return file with { Warnings = [.. table.Schema.FileWarnings ?? [], .. file.Warnings] };
    }
}
