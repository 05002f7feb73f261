namespace Cluster.Tests.Locks;

/// <summary>Tests that measure the whole process or cannot bear its pauses, so no other test may run in parallel.</summary>
[CollectionDefinition(nameof(Alone), DisableParallelization = true)]
public sealed class Alone;
