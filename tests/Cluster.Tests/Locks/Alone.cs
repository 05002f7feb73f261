namespace Cluster.Tests.Locks;

/// <summary>Tests that measure the whole process, so no other test may run in parallel.</summary>
[CollectionDefinition(nameof(Alone), DisableParallelization = true)]
public sealed class Alone;
