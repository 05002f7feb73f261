namespace Cluster.Sagas;

/// <summary>Identifies the step and the operation of an attempt.</summary>
internal sealed record SagaStepIdentity(string SagaId, string Name, string Key, SagaOperation Operation);
