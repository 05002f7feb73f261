using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime;
using Orleans.Storage;

namespace Cluster.Silo.Storage;

/// <summary>Fails silo startup if there is no default grain storage, which jobs need for their state.</summary>
internal sealed class DefaultStorageValidator(IServiceProvider services) : IConfigurationValidator
{
    private const string Name = "Default";

    public void ValidateConfiguration()
    {
        if (!services.GetRequiredService<IServiceProviderIsKeyedService>().IsKeyedService(typeof(IGrainStorage), Name))
        {
            throw new OrleansConfigurationException(
                $"Cluster needs a grain storage named '{Name}'. "
                + $"Set Orleans:GrainStorage:{Name}:ProviderType to PostgresDatabase or Sqlite and "
                    +
                $"Orleans:GrainStorage:{Name}:ServiceKey to the name of its connection string, or add a storage of that name to the silo " +
                $"(for a test, AddMemoryGrainStorage(\"{Name}\")).");
        }
    }
}
