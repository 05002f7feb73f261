using Cluster.Sagas;

namespace Cluster.Dashboard.Live;

/// <summary>What the cluster knows of sagas in general; a page looks for the sagas themselves.</summary>
/// <param name="Kinds">What can be started.</param>
internal sealed record SagaPicture(IReadOnlyList<SagaKind> Kinds);
