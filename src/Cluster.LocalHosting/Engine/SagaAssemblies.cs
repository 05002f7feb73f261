using System.Globalization;
using Microsoft.Extensions.Configuration;

namespace Cluster.LocalHosting.Engine;

/// <summary>The assemblies with grains and sagas that the silos of a local cluster load.</summary>
internal static class SagaAssemblies
{
    /// <summary>
    /// Returns variables for the configured assemblies, and for <paramref name="own"/> at free indexes. Paths become absolute, because
    /// silos run in another folder. A configured assembly replaces a built-in one with the same file name.
    /// </summary>
    public static Dictionary<string, string> Variables(IConfiguration configuration, IEnumerable<string> own)
    {
        var paths = configuration.GetSection("Cluster:Sagas:Assemblies").GetChildren()
            .Where(given => !string.IsNullOrEmpty(given.Value))
            .ToDictionary(given => given.Key, given => Path.GetFullPath(given.Value!));
        var index = 0;
        foreach (var path in own.Where(path => !paths.Values.Any(given => Path.GetFileName(given) == Path.GetFileName(path))))
        {
            while (!paths.TryAdd(index.ToString(CultureInfo.InvariantCulture), path))
                index++;
        }

        return paths.ToDictionary(path => $"Cluster__Sagas__Assemblies__{path.Key}", path => path.Value);
    }
}
