using System.Globalization;

namespace Cluster.Learning;

/// <summary>
/// Specifies how much the rows of each class count in training: <see cref="Balanced"/>, or <c>new ClassWeight { ["fraud"] = 10 }</c>.
/// </summary>
[GenerateSerializer, Immutable, Alias("Cluster.Learning.ClassWeight")]
public sealed class ClassWeight
{
    /// <summary>Gets weights that are inversely proportional to the sizes of the classes in the training rows.</summary>
    public static ClassWeight Balanced { get; } = new() { IsBalanced = true };

    [Id(0)]
    internal bool IsBalanced { get; init; }

    [Id(1)]
    internal Dictionary<string, double> Named { get; init; } = [];

    /// <summary>Gets the weight given to a class. The default is 1.</summary>
    /// <param name="name">The class, as the target column has it.</param>
    public double this[string name] { get => Named.GetValueOrDefault(name, 1); init => Named[name] = value; }

    /// <summary>Returns <c>balanced</c>, or a list such as <c>fraud:10,unclear:2</c>.</summary>
    public override string ToString() => IsBalanced
        ? "balanced"
        : string.Join(',', Named.Select(named => string.Create(CultureInfo.InvariantCulture, $"{named.Key}:{named.Value}")));
}

/// <summary>An estimator whose training can weigh rows.</summary>
internal interface IWeighted
{
    string? SampleWeight { get; }

    ClassWeight? ClassWeight => null;
}
