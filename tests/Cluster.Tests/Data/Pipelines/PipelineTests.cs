using System.Text.Json;
using Cluster.Data;

namespace Cluster.Tests.Data;

/// <summary>Compares pipelines with LINQ over the same files.</summary>
[Collection(nameof(DataCluster))]
public sealed class PipelineTests(DataCluster cluster) : IDisposable
{
    private const int Sales = 20_000;
    private static readonly string[] Cities = ["Bern", "Köln", "Łódź", "New York", "", "São Paulo"];
    private readonly string _folder = Directory.CreateTempSubdirectory("cluster-pipelines-").FullName;

    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [LongestFact]
    public Task WordCount_AsPipeline_HasTheHashOfTheJob_ForAllTexts() => Assert.AllAsync(Golden.Texts, async text =>
    {
        var file = Path.Combine(_folder, text + ".json");
        await cluster.Data.ReadText(Golden.PathOf(text)).SelectMany(line => line.Words()).CountByKey()
            .WriteJsonAsync(file, cancellationToken: Ended);
        var words = File.ReadLines(file)
            .Select(line => JsonSerializer.Deserialize<KeyValuePair<string, long>>(line, JsonSerializerOptions.Web));
        Golden.Of(text, WordDefinition.Ascii).Check(words.Select(word => (word.Key, word.Value)));
    });

    [Fact]
    public async Task WordCount_AsPipeline_IsThatOfWordCountAsync()
    {
        var path = Golden.PathOf("devils-dictionary.txt");
        var expected = await cluster.Data.WordCountAsync(new WordCountOptions { Paths = [path], Top = 1000 }, cancellationToken: Ended);

        var words = cluster.Data.ReadText(path).SelectMany(line => line.Words()).CountByKey();
        var top = await words.TopAsync(1000, Ended);
        var all = await words.ToListAsync(Ended);

        Assert.Equal(expected.Top, top.Select(word => new JobEntry(word.Key, word.Value)));
        Assert.Equal((expected.Total, expected.Distinct), (all.Sum(word => word.Value), all.Count));
    }

    [Fact]
    public async Task WordCount_WithAFunctionThatTheSilosDoNotKnow_IsTheSame()
    {
        var path = Golden.PathOf("devils-dictionary.txt");
        var known = await cluster.Data.ReadText(path).SelectMany(line => line.Words()).CountByKey().ToListAsync(Ended);
        var own = await cluster.Data.ReadText(path).SelectMany(line => line.Words().Where(word => word.Length > 0)).CountByKey()
            .ToListAsync(Ended);

        Assert.Equal(known, own);
    }

    [LongFact]
    public async Task Function_OverBytes_YieldsWhatOneOverStringsYields()
    {
        var path = Path.Combine(_folder, "words.txt");
        await File.WriteAllBytesAsync(
            path,
            [.. "a bb ccc dddd eeeee ffffff ggggggg hhhhhhhh iiiiiiiii\r\né 日本語 a\0 a\n\nx"u8, 0xFF, .. " x"u8, 0xC3, .. "\nbb"u8],
            Ended);
        var (lines, separator) = (cluster.Data.ReadText(path, "utf-8-lossy"), (byte)' ');
        var expected = File.ReadLines(path).SelectMany(line => line.Split(' ')).ToList();

        Assert.Equal(expected, await Words(lines).ToListAsync(Ended));
        Assert.Equal(
            expected.CountBy(word => word).ToDictionary(word => word.Key, word => (long)word.Value),
            (await Words(lines).CountByKey().ToListAsync(Ended)).ToDictionary());
        Assert.Equal(expected, await Words(lines.Select(line => line.Length == 0 ? null! : line)).ToListAsync(Ended));

        // All truncated surrogate pairs become the same key.
        Assert.Equal(
            ["", "a", "b", "c", "d", "e", "f", "g", "h", "i", "x", "\uFFFD"],
            await Words(lines).SelectMany((word, first) => first.Add(word[..Math.Min(1, word.Length)])).Distinct().ToListAsync(Ended));

        Dataset<string> Words(Dataset<string> texts) => texts.SelectMany((line, words) =>
        {
            foreach (var word in line.Split(separator))
                words.Add(line[word]);
        });
    }

    [Fact]
    public async Task Operators_OverRecords_YieldWhatLinqYields()
    {
        var (path, sales) = await WriteSalesAsync();
        var data = cluster.Data.ReadJson<Sale>(path);
        var least = 3;
        string[] wanted = ["Bern", "Köln"];

        Assert.Equal(sales, await data.ToListAsync(Ended));
        Assert.Equal(sales.Count, await data.CountAsync(Ended));
        Assert.Equal(
            sales.Where(sale => sale.Quantity > least && wanted.Contains(sale.City)).Select(sale => (sale.City, sale.Quantity * 2)),
            await data.Where(sale => sale.Quantity > least && wanted.Contains(sale.City)).Select(sale => (sale.City, sale.Quantity * 2))
                .ToListAsync(Ended));
        Assert.Equal(
            sales.Select(sale => sale.City).Distinct().Order(StringComparer.Ordinal),
            await data.Select(sale => sale.City).Distinct().ToListAsync(Ended));
        Assert.Equal(
            sales.OrderBy(sale => sale.Price).ThenBy(sale => sale.Id).Take(50),
            await data.OrderBy(sale => (sale.Price, sale.Id)).Take(50).ToListAsync(Ended));
        Assert.Equal(sales.OrderByDescending(sale => sale.Day), await data.OrderByDescending(sale => sale.Day).ToListAsync(Ended));
        Assert.Equal(sales.OrderByDescending(sale => sale.Quantity).Take(7), await data.TopAsync(7, sale => sale.Quantity, Ended));
        Assert.Equal(sales.Take(12), await data.Take(12).ToListAsync(Ended));
    }

    [LongFact]
    public async Task Aggregates_OfGroups_AreThoseOfLinq()
    {
        var (path, sales) = await WriteSalesAsync();

        var found = await cluster.Data.ReadJson<Sale>(path)
            .GroupBy(sale => new { sale.City, sale.Kind })
            .Select(group => new
            {
                group.Key,
                Count = group.Count(),
                Large = group.Count(sale => sale.Quantity > 5),
                Quantity = group.Sum(sale => sale.Quantity),
                Price = group.Sum(sale => sale.Price),
                Weight = group.Sum(sale => sale.Weight),
                Mean = group.Average(sale => sale.Quantity),
                Least = group.Min(sale => sale.Weight),
                Last = group.Max(sale => sale.Day),
                LastNote = group.Max(sale => sale.Note),
                Dearest = group.Max(sale => sale.Price),
            })
            .ToListAsync(Ended);

        var expected = sales.GroupBy(sale => new { sale.City, sale.Kind })
            .Select(group => new
            {
                group.Key,
                Count = group.LongCount(),
                Large = group.LongCount(sale => sale.Quantity > 5),
                Quantity = group.Sum(sale => (long)sale.Quantity),
                Price = group.Sum(sale => sale.Price),
                Weight = group.Sum(sale => sale.Weight),
                Mean = group.Average(sale => sale.Quantity),
                Least = group.Min(sale => sale.Weight),
                Last = group.Max(sale => sale.Day),
                LastNote = group.Select(sale => sale.Note).Where(note => note is not null).Max(StringComparer.Ordinal),
                Dearest = group.Max(sale => sale.Price),
            })
            .OrderBy(group => group.Key.City, StringComparer.Ordinal).ThenBy(group => group.Key.Kind);
        Assert.Equal(expected, found);
    }

    [Fact]
    public async Task Shuffles_AfterShuffles_YieldWhatLinqYields()
    {
        var (path, sales) = await WriteSalesAsync();
        var data = cluster.Data.ReadJson<Sale>(path);
        var cities = Path.Combine(_folder, "cities.jsonl");
        await File.WriteAllLinesAsync(
            cities, Cities.Skip(1).Select((city, i) => JsonSerializer.Serialize(new City(city, i % 2 == 0 ? "north" : "south"))), Ended);

        var found = await data
            .Join(cluster.Data.ReadJson<City>(cities), sale => sale.City, city => city.Name, (sale, city) => (city.Region, sale.Quantity))
            .GroupBy(sale => sale.Region)
            .Select(group => (Region: group.Key, Quantity: group.Sum(sale => sale.Quantity)))
            .OrderByDescending(region => region.Quantity)
            .ToListAsync(Ended);
        var counts = await data.Select(sale => sale.Quantity).CountByKey().Select(count => count.Value % 10).CountByKey()
            .ToListAsync(Ended);
        var union = await data.Select(sale => sale.City).Union(cluster.Data.ReadJson<City>(cities).Select(city => city.Region))
            .ToListAsync(Ended);
        var self = await data.Where(sale => sale.Id < 100)
            .Join(data.Where(sale => sale.Id < 50), sale => sale.Id, sale => sale.Id, (left, right) => left.Id + right.Id)
            .ToListAsync(Ended);

        Assert.Equal(
            sales.Join(
                Cities.Skip(1).Select((city, i) => new City(city, i % 2 == 0 ? "north" : "south")),
                sale => sale.City,
                city => city.Name,
                (sale, city) => (city.Region, sale.Quantity))
                .GroupBy(sale => sale.Region)
                .Select(group => (Region: group.Key, Quantity: group.Sum(sale => (long)sale.Quantity)))
                .OrderByDescending(region => region.Quantity),
            found);
        Assert.Equal(
            sales.CountBy(sale => sale.Quantity).CountBy(count => (long)count.Value % 10).OrderBy(count => count.Key)
                .Select(count => KeyValuePair.Create(count.Key, (long)count.Value)),
            counts);
        Assert.Equal(Cities.Append("north").Append("south").Order(StringComparer.Ordinal), union);
        Assert.Equal(Enumerable.Range(0, 50).Select(id => 2 * id), self);
    }

    [Fact]
    public async Task Shuffles_AllOfThem_AreSharedByTheSilos()
    {
        var (path, _) = await WriteSalesAsync();
        var known = (await cluster.Data.ListAsync(cancellationToken: Ended)).Select(job => job.Id).ToHashSet();

        await cluster.Data.ReadJson<Sale>(path)
            .Join(cluster.Data.ReadJson<Sale>(path), sale => sale.Id, sale => sale.Id, (left, right) => left.Quantity * right.Id)
            .CountByKey()
            .OrderBy(count => count.Value)
            .WriteCsvAsync(Path.Combine(_folder, "out.csv"), Ended);

        var job = (await cluster.Data.ListAsync(cancellationToken: Ended)).First(job => !known.Contains(job.Id));
        var status = await cluster.Data.Get(job.Id).GetStatusAsync(Ended);
        var silos = cluster.Silos.Silos.Count;
        var shuffles = status.Partitions.Where(partition => partition.Stage == "reduce").Chunk(2 * silos).ToList();
        Assert.Equal(3, shuffles.Count);
        Assert.All(shuffles, shuffle => Assert.Equal(silos, shuffle.Select(partition => partition.Silo).Distinct().Count()));
    }

    [LongFact]
    public async Task Results_OfOneSilo_AreThoseOfThree()
    {
        var (path, _) = await WriteSalesAsync();
        await using var one = await cluster.StartAsync(1);

        Assert.Equal(await RunAsync(cluster.Data), await RunAsync(new ClusterClient(one.Client).Data));

        async Task<IReadOnlyList<(string City, double Weight, decimal Price)>> RunAsync(ClusterData data) => await data.ReadJson<Sale>(path)
            .GroupBy(sale => sale.City)
            .Select(group => (group.Key, group.Sum(sale => sale.Weight / 3), group.Average(sale => sale.Price)))
            .OrderBy(group => group.Item2)
            .ToListAsync(Ended);
    }

    /// <summary>Writes a file large enough for several splits.</summary>
    private async Task<(string Path, List<Sale> Sales)> WriteSalesAsync()
    {
        var random = new Random(1);
        var sales = Enumerable.Range(0, Sales).Select(id => new Sale(
            id,
            Cities[random.Next(Cities.Length)],
            (Kind)random.Next(3),
            random.Next(10),
            random.Next(100_000) / 100m,
            random.Next(-1000, 1000) / 8.0,
            new DateTime(2024, 1, 1, 0, 0, 0, DateTimeKind.Utc).AddMinutes(random.Next(1_000_000)),
            random.Next(4) == 0 ? null : $"note {random.Next(100)}")).ToList();
        var path = Path.Combine(_folder, "sales.jsonl");
        await File.WriteAllLinesAsync(path, sales.Select(sale => JsonSerializer.Serialize(sale)), Ended);
        return (path, sales);
    }

    private enum Kind
    {
        Book,
        Film,
        Game,
    }

    private sealed record Sale(int Id, string City, Kind Kind, int Quantity, decimal Price, double Weight, DateTime Day, string? Note);

    private sealed record City(string Name, string Region);
}
