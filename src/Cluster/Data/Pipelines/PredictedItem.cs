namespace Cluster.Data;

/// <summary>An item of a dataset with a model's prediction for it.</summary>
/// <param name="Item">The item.</param>
/// <param name="Label">The predicted class, or null for a regressor.</param>
/// <param name="Number">The predicted number, or null for a classifier.</param>
/// <param name="Scores">The probability of each class, or all outputs of the model. Empty if the model provides none.</param>
/// <param name="Version">The number of the model version, which is the same for all items of a job.</param>
/// <param name="Warnings">Warnings about the values, such as categories that were not seen in training.</param>
public sealed record PredictedItem<T>(
    T Item, string? Label, double? Number, IReadOnlyList<double> Scores, int Version, IReadOnlyList<string> Warnings);
