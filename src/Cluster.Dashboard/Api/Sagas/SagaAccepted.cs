namespace Cluster.Dashboard.Api;

/// <summary>An accepted saga. It is durable: it completes or is compensated even if silos crash.</summary>
/// <param name="Id">The saga's ID, for /api/sagas/{id}.</param>
/// <param name="IsNew">Whether this call started it; false if a saga with that ID already existed.</param>
internal sealed record SagaAccepted(string Id, bool IsNew);
