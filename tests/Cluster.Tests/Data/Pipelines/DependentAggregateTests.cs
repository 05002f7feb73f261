using System.Globalization;
using Cluster.Data;
using Cluster.Data.Pipelines;
using Cluster.Streams;
using Function = System.Func<Cluster.Data.Group<int, int>, double>;

namespace Cluster.Tests.Data;

/// <summary>A function whose aggregates may depend on each other gives the answer of LINQ to Objects, or is refused.</summary>
[Collection(nameof(DataCluster))]
public sealed class DependentAggregateTests(DataCluster cluster) : IDisposable
{
    private const string Refusal = "Ask for all aggregates first";
    private static readonly int[] Numbers = [1, 2, 3, 6, 11, 12, 19];
    private static readonly Function[] Wrong =
    [
        g => g.Max(x => x) > 2 ? g.Count() : 0,
        g => g.Sum(x => x) > 5 ? g.Min(x => x) : g.Max(x => x),
        g => g.Count() > 1 ? g.Max(x => (int?)x) ?? -1 : 0,
        g => g.Count(x => x == g.Max(y => y)),
        g => g.Sum(Minus(g.Average(x => x))),
        g => g.Sum(new Center(g.Average(x => x)).Distance),
        g => g.Sum(new Func<int, long>[] { x => x, x => -x }[g.Sum(x => x) % 2]),
        g => Above(g, g.Min(x => x)),
        g => Hidden(g),
        g =>
        {
            var (sum, count) = (g.Sum(x => x), g.Count());
            var mean = (double)sum / count;
            return g.Sum(x => (x - mean) * (x - mean));
        },
        g =>
        {
            var bounds = Enumerable.Range(100, 99).ToList();
            bounds.Add(g.Max(x => bounds.Contains(x) ? 0 : x));
            return g.Count(x => bounds.Contains(x));
        },
        g =>
        {
            var seen = new HashSet<int>();
            return g.Count(x => seen.Add(x % 2));
        },
        g =>
        {
            var index = 0;
            return g.Sum(x => x * index++);
        },
        g =>
        {
            try
            {
                return g.Count() > 1 ? g.Sum(x => x) : 0;
            }
            catch (InvalidOperationException)
            {
                return -1;
            }
        },
    ];

    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [LongFact]
    public Task Job_WhoseItemsAskOtherwiseThanTheirGroup_Fails() => Assert.AllAsync(Wrong, async function =>
        Assert.Contains(Refusal, (await Assert.ThrowsAsync<JobFailedException>(() => RunJobAsync(function))).Message));

    [LongFact]
    public void Stream_WhoseEventsAskOtherwiseThanTheirGroup_Fails() =>
        Assert.All(Wrong, function => Assert.Contains(Refusal, Record.Exception(() => RunStream(function))?.Message));

    [LongFact]
    public async Task Function_WhoseItemsAskAsTheirGroupDoes_EqualsLinq()
    {
        var sets = Enumerable.Range(0, 2).ToDictionary(key => key, key => Enumerable.Range(key, 99).Select(x => x * 3).ToHashSet());

        await EqualAsync(g => g.Key == 0 ? g.Sum(x => x) : g.Count(), g => g.Key == 0 ? g.Sum() : g.Count());
        await EqualAsync(g => g.Count() > 0 ? g.Count(sets[g.Key].Contains) : 0, g => g.Count(sets[g.Key].Contains));
        await EqualAsync(g => Above(g, g.Key * 12) / (g.Count() - 1), g => g.Count(x => x > g.Key * 12) / (g.Count() - 1));
        await EqualAsync(
            g => g.Sum(x => x % 2) is > 0 and var odd ? g.Average(x => x) / odd : 0, g => g.Average() / g.Sum(x => x % 2));
        await EqualAsync(g => (6 / g.Count(x => x > 2)) + g.Min(x => x), g => (6 / g.Count(x => x > 2)) + g.Min());
        await EqualAsync(g => g.Count(x => x < 0) > 0 ? g.Sum(x => 1 / (x - 1)) : 7, _ => 7);
        await EqualAsync(
            g =>
            {
                var rate = g.Max(x => x / 10) + 2;
                return g.Sum(x => (x * rate) + g.Key);
            },
            g => g.Sum(x => (x * (g.Key + 2)) + g.Key));

        async Task EqualAsync(Function function, Func<IGrouping<int, int>, double> linq)
        {
            var expected = Numbers.GroupBy(x => x / 10).Select(linq).ToList();
            Assert.Equal(expected, await RunJobAsync(function));
            Assert.Equal(expected.Order(), RunStream(function).Order());
        }
    }

    [LongFact]
    public void Selector_ThatReadsTheWindow_WorksOnlyIfEachEventKnowsItsWindow()
    {
        var size = TimeSpan.FromSeconds(10);

        Assert.Equal(Numbers.GroupBy(x => x / 10).Select(g => g.Sum(x => x % 10L)), Run(events => events.TumblingWindow(size)));
        Assert.Contains(Refusal, Record.Exception(() => Run(events => events.SlidingWindow(size, size / 2)))?.Message);
        Assert.Contains(Refusal, Record.Exception(() => Run(events => events.SessionWindow(size)))?.Message);

        static IReadOnlyList<long> Run(Func<EventStream<int>, WindowedStream<int>> window) => PipelineTest.Run(
            events => window(events.WithTime(x => DateTime.UnixEpoch.AddSeconds(x), TimeSpan.FromMinutes(1)))
                .GroupBy(_ => 0).Select(g => g.Sum(x => x - g.Start.Second)),
            Numbers, 1);
    }

    [LongFact]
    public void Function_ThatOnlyListsAggregates_NeedsNoHashes()
    {
        var limits = Numbers.ToList();
        Func<Group<int, int>, object>[] usual =
        [
            g => g.Key,
            g => new { Name = g.Key > 0 ? "many" : "none", Mean = Math.Round(g.Average(x => x), 2), Count = g.Count(), Last = g.Last() },
            g => (g.Count(x => x > limits[0]), g.Count(x => limits.Exists(limit => limit == x))),
            g => (g.Count(x => x == g.Key), g.Sum(x => x - g.Key)),
            g =>
            {
                var sum = g.Sum(x => x);
                return g.Count() > 1 ? sum : 0;
            },
        ];

        Assert.All(usual, function => Assert.True(FixedCalls.AreIn(function.Method)));
    }

    private static Func<int, double> Minus(double mean) => x => Math.Abs(x - mean);

    private static long Above(Group<int, int> group, int limit) => group.Count(x => x > limit);

    private static long Hidden(object group) => group is Group<int, int> g && g.Max(x => x) > 2 ? g.Count() : 0;

    private static IReadOnlyList<double> RunStream(Function function) =>
        PipelineTest.Run(events => events.GroupBy(x => x / 10).Select(function), Numbers, 1);

    private Task<IReadOnlyList<double>> RunJobAsync(Function function) =>
        cluster.Data.ReadText(_folder.Write($"{Guid.NewGuid()}.txt", string.Join('\n', Numbers)))
            .Select(line => int.Parse(line, CultureInfo.InvariantCulture)).GroupBy(x => x / 10).Select(function).ToListAsync(Token);

    private sealed record Center(double Value)
    {
        public double Distance(int x) => Math.Abs(x - Value);
    }
}
