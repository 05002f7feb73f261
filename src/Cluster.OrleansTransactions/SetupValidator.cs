using System.Text.RegularExpressions;
using Cluster.Transactions.Calling;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime;
using Orleans.Storage;
using Orleans.Transactions;

namespace Cluster.OrleansTransactions;

/// <summary>Stops a host whose transactions would not work, or would lose their states at the first restart.</summary>
internal sealed partial class SetupValidator(IServiceCollection services, IServiceProvider provider) : IConfigurationValidator
{
    /// <summary>A silo whose storage is in memory starts a new cluster each time.</summary>
    private bool IsDurable => provider.GetKeyedService<IGrainStorage>("Default")?.GetType().Name is not (null or "MemoryGrainStorage");

    public void ValidateConfiguration()
    {
        if (services.Last(service => service.ServiceType == typeof(ITransactionAgent)).ImplementationType != typeof(ClusterAgent))
            throw new ClusterException("UseClusterTransactions() takes the place of UseTransactions(). Remove the call of the latter.");
        if (provider.GetService<ILocalSiloDetails>() is not { } silo)
            return;
        if (!services.Any(service => service.ServiceType == typeof(IGrainParticipants)))
            throw new ClusterException("UseClusterTransactions() needs Cluster in the silo. Call silo.AddCluster() too.");
        if (GeneratedName().IsMatch(silo.Name) && IsDurable)
        {
            throw new ClusterException(
                $"This silo has the random name {silo.Name}, so it would not find its transactional states after a restart. Set "
                    + "Orleans:Name to a name that is unique and stays the same, and Cluster:Registers:Folder to a persistent folder.");
        }
    }

    [GeneratedRegex("^Silo_[0-9a-f]{5}$")]
    private static partial Regex GeneratedName();
}
