namespace Cluster.Tests.Storage;

/// <summary>A grain that registers a reminder.</summary>
public interface IReminded : IGrainWithStringKey
{
    Task RegisterAsync();

    Task UnregisterAsync();

    Task<int> CountAsync();
}
