using Cluster.Silo.Storage;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;

namespace Cluster.Silo.Registers.Configuration;

/// <summary>Reads and writes the register map in the grain storage named <c>Default</c>. Writes are conditional on the ETag.</summary>
internal sealed class RegisterMapStorage(IServiceProvider services)
{
    public const string StateName = "registers";
    public static readonly GrainId Key = GrainId.Create("cluster-registers", "configurations");

    /// <summary>The record is read often, and seldom changes.</summary>
    private volatile Parsed? _last;

    // Resolved lazily, so that startup validation is the first to report missing grain storage.
    private JsonRow Row => new(services.GetRequiredKeyedService<IGrainStorage>("Default"), StateName, Key);

    /// <summary>Returns the map (null if none is stored) and its ETag.</summary>
    public async Task<(RegisterMap? Map, string? ETag)> ReadAsync()
    {
        var (json, eTag) = await Row.ReadAsync();
        if (json is null)
            return (null, eTag);
        if (_last is not { } last || last.Json != json)
            _last = last = new Parsed(json, RegisterMap.Parse(json));
        return (last.Map, eTag);
    }

    /// <summary>Replaces the stored map and returns the new ETag.</summary>
    /// <exception cref="InconsistentStateException">The map has changed since it was read.</exception>
    public Task<string?> WriteAsync(RegisterMap map, string? eTag) => Row.WriteAsync(map.ToString(), eTag);

    private sealed record Parsed(string Json, RegisterMap Map);
}
