namespace Cluster.Learning.Training;

/// <summary>Thrown when a classifier that separates classes gets rows of only one.</summary>
/// <param name="number">The number of that class.</param>
internal sealed class OneClassException(int number)
    : InvalidOperationException($"All rows belong to class {number}. A classifier needs rows of at least two classes.")
{
    public int Number { get; } = number;
}
