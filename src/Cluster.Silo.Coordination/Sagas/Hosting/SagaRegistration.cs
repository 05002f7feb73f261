namespace Cluster.Silo.Sagas.Hosting;

/// <summary>Registers a class derived from <see cref="Cluster.Sagas.Saga"/> with the silo.</summary>
internal sealed record SagaRegistration(Type Type);
