namespace Cluster.Streams;

/// <summary>An event with a model's prediction for it.</summary>
/// <param name="Event">The event.</param>
/// <param name="Label">The predicted class, or null for a regressor.</param>
/// <param name="Number">The predicted number, or null for a classifier.</param>
/// <param name="Scores">The probability of each class, or all outputs of a neural network. Empty if the model provides none.</param>
/// <param name="Version">The number of the model version that made the prediction.</param>
/// <param name="Warnings">Warnings about the values, such as categories that were not seen in training.</param>
public sealed record Predicted<T>(
    T Event, string? Label, double? Number, IReadOnlyList<double> Scores, int Version, IReadOnlyList<string> Warnings);
