namespace Cluster.Benchmarks.Registers;

/// <summary>One implementation of a workload's operation.</summary>
/// <param name="Name">The system and its consistency level.</param>
/// <param name="Call">Runs the operation once, given a caller index and a register name.</param>
internal sealed record RegisterContender(string Name, Func<int, string, Task> Call);
