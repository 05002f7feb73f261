using System.Globalization;
using System.IO.Compression;
using System.Text.Json;
using Cluster.Silo.Sagas.Protocol;
using Cluster.Silo.Storage;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using Orleans.Storage;

namespace Cluster.Silo.Sagas.Hosting;

/// <summary>
/// The rows of grain storage that hold the records of a shard's finished sagas. A page is named <c>DAY/NUMBER</c>, by the day on which its
/// last saga expires. One more row counts the pages of each day, so that they can be deleted. Not thread-safe.
/// </summary>
internal sealed class ArchivePages(int shard, IServiceProvider services, Serializer serializer)
{
    private const string CountsName = "days";

    private (Dictionary<int, int> Pages, string? ETag)? _counts;

    /// <summary>Returns the name of the new page. The page is counted first, so that a crash leaves no row without an owner.</summary>
    public async Task<string> AddAsync(Dictionary<string, SagaRecord> records, DateTimeOffset expiry)
    {
        var (day, number) = (DayOf(expiry), 0);
        await ChangeCountsAsync(pages => pages[day] = (number = pages.GetValueOrDefault(day)) + 1);
        await Row(NameOf(day, number)).WriteAsync(Encode(records), null);
        return NameOf(day, number);
    }

    public async Task<SagaRecord?> FindAsync(string page, string sagaId) =>
        Decode((await Row(page).ReadAsync()).Json).GetValueOrDefault(sagaId);

    public async Task RemoveAsync(string page, IEnumerable<string> sagaIds)
    {
        var (json, eTag) = await Row(page).ReadAsync();
        var records = Decode(json);
        var before = records.Count;
        foreach (var id in sagaIds)
            records.Remove(id);
        if (records.Count < before)
            await (records.Count == 0 ? Row(page).ClearAsync(eTag) : Row(page).WriteAsync(Encode(records), eTag));
    }

    /// <summary>Waits one more day, because the registers that name the pages expire by other silos' clocks.</summary>
    public async Task DeleteExpiredAsync(DateTimeOffset now)
    {
        foreach (var (day, count) in (await ReadCountsAsync()).Pages.Where(pages => pages.Key < DayOf(now) - 1).ToList())
        {
            for (var number = 0; number < count; number++)
                await Row(NameOf(day, number)).ClearAsync(null);

            await ChangeCountsAsync(pages => pages.Remove(day));
        }
    }

    private static int DayOf(DateTimeOffset time) => DateOnly.FromDateTime(time.UtcDateTime).DayNumber;

    private static string NameOf(int day, int number) => string.Create(CultureInfo.InvariantCulture, $"{day}/{number}");

    private JsonRow Row(string name) => new(
        services.GetRequiredKeyedService<IGrainStorage>("Default"),
        "sagas",
        GrainId.Create("saga-archive", string.Create(CultureInfo.InvariantCulture, $"{shard}/{name}")));

    private async Task<(Dictionary<int, int> Pages, string? ETag)> ReadCountsAsync()
    {
        if (_counts is null)
        {
            var (json, eTag) = await Row(CountsName).ReadAsync();
            _counts = (JsonSerializer.Deserialize<Dictionary<int, int>>(json ?? "{}")!, eTag);
        }

        return _counts.Value;
    }

    private async Task ChangeCountsAsync(Action<Dictionary<int, int>> change)
    {
        var (pages, eTag) = await ReadCountsAsync();

        // If the write fails, the next call reads the row again.
        _counts = null;
        change(pages);
        _counts = (pages, await Row(CountsName).WriteAsync(JsonSerializer.Serialize(pages), eTag));
    }

    private string Encode(Dictionary<string, SagaRecord> records)
    {
        using var bytes = new MemoryStream();
        using (var compressing = new BrotliStream(bytes, CompressionLevel.Fastest))
            compressing.Write(serializer.SerializeToArray(records));

        return JsonSerializer.Serialize(bytes.ToArray());
    }

    private Dictionary<string, SagaRecord> Decode(string? json)
    {
        if (json is null)
            return [];

        using var bytes = new MemoryStream();
        using (var expanding = new BrotliStream(new MemoryStream(JsonSerializer.Deserialize<byte[]>(json)!), CompressionMode.Decompress))
            expanding.CopyTo(bytes);

        return serializer.Deserialize<Dictionary<string, SagaRecord>>(bytes.ToArray())!
            .ToDictionary(saga => saga.Key, saga => saga.Value.Migrated(), StringComparer.Ordinal);
    }
}
