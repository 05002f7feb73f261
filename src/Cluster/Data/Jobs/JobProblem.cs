namespace Cluster.Data;

/// <summary>A problem that would fail a job as soon as it starts.</summary>
/// <param name="Option">The option that causes the problem, such as <c>Paths</c> or <c>Output</c>.</param>
/// <param name="Message">A human-readable description of the problem.</param>
[GenerateSerializer, Immutable, Alias("Cluster.Data.JobProblem")]
public sealed record JobProblem([property: Id(0)] string Option, [property: Id(1)] string Message);
