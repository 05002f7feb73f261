using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Transactions;

/// <summary>
/// Names a grain's transactional state. Apply it to a constructor parameter of type <see cref="ITransactionalState{T}"/>.
/// </summary>
/// <param name="name">The name of the state within its grain. The stored value is found by this name, so do not change it.</param>
[AttributeUsage(AttributeTargets.Parameter)]
public sealed class TransactionalStateAttribute(string name) : FromKeyedServicesAttribute(name);
