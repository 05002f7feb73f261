using Cluster.Sagas;

namespace Cluster.Dashboard.Live;

/// <summary>The kinds of saga that can be started. Each page searches for individual sagas itself.</summary>
internal sealed record SagaPicture(IReadOnlyList<SagaKind> Kinds);
