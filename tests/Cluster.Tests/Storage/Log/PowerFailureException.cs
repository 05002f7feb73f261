namespace Cluster.Tests.Storage.Log;

/// <summary>Thrown when the simulated machine loses power.</summary>
internal sealed class PowerFailureException() : Exception("The simulated machine has no power.");
