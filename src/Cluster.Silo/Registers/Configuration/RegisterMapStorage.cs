using Cluster.Registers.Protocol;
using Cluster.Silo.Storage;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;

namespace Cluster.Silo.Registers.Configuration;

/// <summary>
/// Reads and writes the record of all configurations in the grain storage named <c>Default</c>, each write naming the ETag of what was
/// read.
/// </summary>
internal sealed class RegisterMapStorage(IServiceProvider services)
{
    public const string StateName = "registers";
    public static readonly GrainId Key = GrainId.Create("cluster-registers", "configurations");

    /// <summary>The record is read often, and seldom changes.</summary>
    private volatile Parsed? _last;

    // Asked for when it is first used: a silo without grain storage is to be refused by whoever checks for that.
    private JsonRow Row => new(services.GetRequiredKeyedService<IGrainStorage>("Default"), StateName, Key);

    /// <summary>The record, null before the first, and the ETag to write over it.</summary>
    public async Task<(RegisterMap? Map, string? ETag)> ReadAsync()
    {
        var (json, eTag) = await Row.ReadAsync();
        return (
            json is null ? null : (_last is { } last && last.Json == json ? last : _last = new Parsed(json, RegisterMap.Parse(json))).Map,
            eTag);
    }

    /// <summary>Replaces the record that was read, and gives the new ETag.</summary>
    /// <exception cref="InconsistentStateException">There is another record by now.</exception>
    public async Task<string?> WriteAsync(RegisterMap map, string? eTag)
    {
        // A silo of an earlier release that joined now would know no floor, and give out versions again.
        if (HasFloors(map) && services.GetServices<GrainDatabase>().FirstOrDefault(database => database.Name == "Default") is { } grains)
            await grains.RaiseFormatAsync(StorageFormat.WithFloors, CancellationToken.None);
        return await Row.WriteAsync(map.ToString(), eTag);
    }

    private static bool HasFloors(RegisterMap map) =>
        map.Shards.Any(shard => shard.SweepBefore is not null) || map.Shards.Take(RegisterShards.Durable).Any(shard => shard.Origin > 0);

    private sealed record Parsed(string Json, RegisterMap Map);
}
