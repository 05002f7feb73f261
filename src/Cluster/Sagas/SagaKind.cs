namespace Cluster.Sagas;

/// <summary>A kind of saga that a silo can run.</summary>
/// <param name="Name">The name by which the saga is started.</param>
/// <param name="Versions">The versions that the silo has. New sagas use the latest.</param>
/// <param name="Steps">The step names of the latest version.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Sagas.SagaKind")]
public sealed record SagaKind(
    [property: Id(0)] string Name, [property: Id(1)] IReadOnlyList<int> Versions, [property: Id(2)] IReadOnlyList<string> Steps)
{
    /// <summary>
    /// Gets a JSON template for the initial state of the latest version. It lists every member that can be set, with its default value.
    /// Null if the state cannot be read from JSON.
    /// </summary>
    [Id(3)]
    public string? StateExample { get; init; }

    /// <summary>Gets the JSON schema of the initial state, or null if it is not available.</summary>
    [Id(4)]
    public string? StateSchema { get; init; }
}
