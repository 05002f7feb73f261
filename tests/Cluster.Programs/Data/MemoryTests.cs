using System.Security.Cryptography;
using Cluster.Data;
using Cluster.Graphs;
using Cluster.Learning;
using Cluster.Sql;
using Cluster.Streams;

namespace Cluster.Programs.Data;

/// <summary>Work that is larger than the memory of silos with 1 GiB, while a client holds locks and writes.</summary>
public sealed class MemoryTests : SmallSilosTestBase
{
    private const int Rows = 1_500_000;

    protected override string[] NeverLogged => [nameof(OutOfMemoryException)];

    private string Big => Path.Combine(Silos.Folder, "big.csv");

    [LongestFact(Timeout = 600_000)]
    public async Task UploadedCode_BeyondItsShare_SpillsOrFailsWithTheReason()
    {
        await StartAsync(isCompiledIn: false);

        await SortAndJoinAsync();
        await GrowStateAsync();
    }

    [LongestFact(Timeout = 600_000)]
    public async Task CodeInTheSilo_BeyondItsShare_SpillsOrFailsWithTheReason()
    {
        await StartAsync(isCompiledIn: true);

        await SortAndJoinAsync();
        await GrowStateAsync();

        // No operator knows of this list.
        var failure = await Assert.ThrowsAsync<JobFailedException>(() => Client.Data.ReadText(Big).GroupBy(line => line.Length > 0)
            .Select(lines => lines.Aggregate(new List<string>(), (all, line) => Keep(all, line)).Count).ToListAsync(Ended));
        AssertMatches("The job .* ran out of memory on silo-.* MiB", failure.Message);
    }

    [LongestFact(Timeout = 600_000)]
    public async Task SqlStreamGraphAndTraining_BeyondTheirShare_FailWithTheReason()
    {
        await StartAsync(isCompiledIn: false);

        var followed = $"follow('{Big}', columns = {{id: 'BIGINT', t: 'VARCHAR'}})";
        await Client.Sql.ExecuteAsync(
            SqlQuery.FromText(
                "CREATE STREAM pairs AS SELECT count(*) AS n, max(a.t || b.t) AS m "
                + $"FROM {followed} a JOIN {followed} b ON a.id = b.id + 100000000"),
            Ended);
        var problem = await ProblemAsync(Client.Streams.Get("pairs"));
        AssertMatches("The stream pairs .* memory on silo-.* MiB.*[Aa]dd silos", problem);

        var graph = await Assert.ThrowsAnyAsync<ClusterException>(
            () => Client.Graphs.ReadAsync(Big, new GraphOptions { From = "id", To = "t" }, Ended));
        AssertMatches("The graph .* MiB.*Filter the edges", graph.Message);

        // Trees grow until each leaf of this noise is pure, and each node counts all classes.
        var (noise, random) = (Path.Combine(Silos.Folder, "noise.csv"), new Random(1));
        var rows = Enumerable.Range(0, 5_000).Select(_ => $"{random.Next()},c{random.Next(100)}");
        await File.WriteAllLinesAsync(noise, rows.Prepend("x,y"), Ended);
        var table = await Client.Learning.ReadAsync(noise, cancellationToken: Ended);
        var training = await Assert.ThrowsAnyAsync<ClusterException>(
            () => new RandomForestClassifier { NEstimators = 500 }.FitAsync(table, "y", cancellationToken: Ended));
        AssertMatches("The model would take .* MB.*Train on fewer rows", training.Message);
    }

    [LongestFact(Timeout = 600_000)]
    public async Task Results_OfManyClients_ThatExceedTheHeapTogether_AllArrive()
    {
        await StartSilosAsync([]);
        var query = SqlQuery.FromText("SELECT range, repeat('x', 1000000) FROM range(100)");

        var counts = await Task.WhenAll(Enumerable.Range(0, 30).Select(async _ => (await Client.Sql.QueryAsync(query, Ended)).Rows.Count));

        Assert.All(counts, count => Assert.Equal(100, count));
    }

    [LongestFact(Timeout = 600_000)]
    public async Task Files_ThatTheHolderOfLocksSendsAndFetchesTogether_CostNoLock()
    {
        await StartSilosAsync([]);
        var content = RandomNumberGenerator.GetBytes(32 << 20);

        await Task.WhenAll(Enumerable.Range(0, 40).Select(async number =>
        {
            await Client.Files.PutAsync(new MemoryStream(content), $"store://main/{number}.bin", null, Ended);
            await using var fetched = await Client.Files.OpenAsync($"store://main/{number}.bin", Ended);
            Assert.Equal(SHA256.HashData(content), await SHA256.HashDataAsync(fetched, Ended));
        }));
    }

    private static List<string> Keep(List<string> all, string line)
    {
        all.Add(line.ToUpperInvariant());
        return all;
    }

    private static void AssertMatches(string pattern, string? error)
    {
        TestContext.Current.TestOutputHelper!.WriteLine($"{error}");
        Assert.Matches(pattern, error);
    }

    /// <param name="isCompiledIn">Whether the silos load these tests at their start, and so run their functions themselves.</param>
    private async Task StartAsync(bool isCompiledIn)
    {
        var tests = typeof(MemoryTests).Assembly.Location;
        var settings = new Dictionary<string, string>();
        if (isCompiledIn)
            (settings["Cluster__Sagas__Assemblies__0"], settings["Cluster__Data__AllowUploads"]) = (tests, "false");

        await StartSilosAsync(settings);
        File.Copy(tests, Path.Combine(Silos.JobAssemblies, Path.GetFileName(tests)));
        await File.WriteAllLinesAsync(Big, Enumerable.Range(0, Rows).Select(LineOf).Prepend("id,t"), Ended);

        static string LineOf(int id) =>
            $"{id},{string.Concat(Enumerable.Repeat(Convert.ToHexString(SHA256.HashData(BitConverter.GetBytes(id))), 6))}";
    }

    private async Task SortAndJoinAsync()
    {
        var sorted = Path.Combine(Silos.Folder, "sorted.json");
        await Client.Data.ReadText(Big).OrderBy(line => line[^3..]).WriteJsonAsync(sorted, Ended);
        Assert.Equal(Rows + 1, File.ReadLines(sorted).Count());

        var small = Path.Combine(Silos.Folder, "small.txt");
        await File.WriteAllTextAsync(small, "seventh\n", Ended);
        var failure = await Assert.ThrowsAsync<JobFailedException>(() => Client.Data.ReadText(Big)
            .Join(Client.Data.ReadText(small), _ => 7, line => line.Length, (line, _) => line.Length).CountAsync(Ended));
        AssertMatches("The job .* needs too much memory on silo-.*the key '7' has more than .* MiB. Swap the two sides", failure.Message);
    }

    private async Task GrowStateAsync()
    {
        var stream = await Client.Streams.From(new NumberSequence(20_000_000)).KeyBy(number => number)
            .Process<KillerTests.Seen, long>((number, key) => key.State = new($"{number}".PadRight(200, 'x')))
            .To(new JsonOutput<long>(Path.Combine(Silos.Folder, "seen.json"))).StartAsync("growing", Ended);

        AssertMatches("The stream growing .* memory on silo-.* MiB.*[Aa]dd silos", await ProblemAsync(stream));
        await stream.ForgetAsync(Ended);
    }
}
