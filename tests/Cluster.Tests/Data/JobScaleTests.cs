using System.Collections.Concurrent;
using System.Security.Cryptography;
using Cluster.Data;
using Cluster.Silo.Data.Messages;
using Cluster.Silo.Data.Pairs;
using Orleans.Hosting;
using Orleans.Runtime;
using Orleans.TestingHost;

namespace Cluster.Tests.Data;

/// <summary>Which silos a job calls, and what they send to its write task.</summary>
public sealed class JobScaleTests(JobScaleTests.WatchedSilos silos) : IClassFixture<JobScaleTests.WatchedSilos>, IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose()
    {
        silos.Filter = call => call.Invoke();
        _folder.Dispose();
    }

    [LongTheory]
    [InlineData(0, null, 1, 2)]
    [InlineData(1000, null, 1, 2)]
    [InlineData(1001, null, 2, 4)]
    [InlineData(9000, null, 3, 6)]
    [InlineData(10, 3, 2, 3)]
    public async Task Job_OfASize_IsOpenedOnlyOnTheSilosThatItNeeds(int lines, int? partitions, int usedSilos, int reduces)
    {
        var opened = new ConcurrentDictionary<GrainId, bool>();
        silos.Filter = call =>
        {
            if (call.MethodName == nameof(IPartitionHost.OpenAsync))
                opened[call.TargetId] = true;
            return call.Invoke();
        };

        var job = await silos.Data.StartAsync(new WordCountOptions { Paths = [Numbers(lines)], Partitions = partitions }, Token);

        Assert.Equal(lines, (await job.WaitAsync(Token)).Distinct);
        Assert.Equal((usedSilos, reduces), (opened.Count, (await job.GetStatusAsync(Token)).Stages[2].Total));
    }

    [LongFact]
    public async Task Job_SubmittedAgainAfterItsIndexWriteFailed_Runs()
    {
        var options = new WordCountOptions { Paths = [Numbers(10)] };
        silos.Filter = call => call.Grain is IJobIndexGrain ? Task.FromException(new TimeoutException()) : call.Invoke();
        await Assert.ThrowsAsync<TimeoutException>(() => silos.Data.StartAsync("unlisted", options, Token));
        silos.Filter = call => call.Invoke();

        var job = await silos.Data.StartAsync("unlisted", options, Token);

        await Eventually.TrueAsync(async () => (await job.GetStatusAsync(Token)).State == JobState.Succeeded, "the job succeeds");
    }

    [LongFact]
    public async Task SmallJob_WhoseSiloFailsItsMap_MakesTheSecondAttemptElsewhere()
    {
        GrainId? broken = null;
        silos.Filter = async call =>
        {
            broken ??= call.MethodName == nameof(IPartitionHost.OpenAsync) ? call.TargetId : null;
            await call.Invoke();
            if (call.TargetId == broken && call.Result is HostReport report)
                call.Result = report with { Tasks = report.Tasks.Select(Fail).ToList() };
        };

        var job = await silos.Data.StartAsync(new WordCountOptions { Paths = [Numbers(10)] }, Token);

        Assert.Equal(10, (await job.WaitAsync(Token)).Total);
        Assert.Equal(2, (await job.GetStatusAsync(Token)).Partitions[0].Attempts);

        static TaskReport Fail(TaskReport task) =>
            task.Attempt.Task.Stage == TaskStage.Map ? task with { State = TaskState.Failed, Error = "The disk is full." } : task;
    }

    [LongTheory]
    [InlineData(100)]
    [InlineData(200_000)]
    public async Task WordCount_WithoutAFile_SendsOnlyTheTopByCount(int words)
    {
        var input = Numbers(words);
        await File.AppendAllTextAsync(input, "z z z     000000050", Token);
        var sent = Watch(item => item.Segment == ReduceMerge.ByValue);

        var result = await silos.Data.WordCountAsync(
            new WordCountOptions { Paths = [input], Top = 3, Partitions = 1, Words = WordDefinition.Space }, null, Token);

        Assert.Equal([new("z", 3), new("000000050", 2), new JobEntry("000000000", 1)], result.Top);
        Assert.Equal((words + 1, 4), (result.Distinct, result.Empty));

        // The larger count spills, and keeps the top of each run.
        Assert.InRange(sent.Count, 4, 4 + (words / 1000));
    }

    [LongestTheory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task CsvFile_FormattedByAllSilos_HasTheLinesInOrder(bool isSorted)
    {
        const int Count = 9000;
        var (input, output) = (Numbers(Count), _folder.File("out.csv"));
        var lines = isSorted ? silos.Data.ReadText(input).OrderByDescending(line => line) : silos.Data.ReadText(input);
        var sent = Watch(_ => true);

        var result = await lines.Select(line => line + ",").WriteCsvAsync(output, Token);

        var expected = File.ReadLines(input).Select(line => $"\"{line},\"");
        Assert.Equal((isSorted ? expected.Reverse() : expected).Prepend("Value"), File.ReadLines(output));
        var hash = Convert.ToHexStringLower(SHA256.HashData(await File.ReadAllBytesAsync(output, Token)));
        Assert.Equal((Count, hash), (result.Total, result.Sha256));
        Assert.Equal((Count, Count), (sent.Count, sent.Count(value => value < 0)));
    }

    /// <summary>Lines of ten bytes.</summary>
    private string Numbers(int count) => _folder.Write("in.txt", string.Concat(Enumerable.Range(0, count).Select(line => $"{line:D9}\n")));

    /// <summary>Collects the values of the pairs that the write task fetches.</summary>
    private ConcurrentQueue<long> Watch(Func<FetchItem, bool> isWanted)
    {
        var values = new ConcurrentQueue<long>();
        silos.Filter = call => call.MethodName == nameof(IPartitionHost.FetchAsync)
            && call.Request.GetArgument(1) is FetchItem[] and [var item] && isWanted(item) ? FetchAsync(call) : call.Invoke();
        return values;

        async Task FetchAsync(IIncomingGrainCallContext call)
        {
            await call.Invoke();
            foreach (var block in ((IReadOnlyList<FetchedItem>)call.Result!)[0].Blocks)
            {
                for (var pairs = new PairReader(block); pairs.Read();)
                    values.Enqueue(pairs.Value);
            }
        }
    }

    /// <summary>Three silos whose partition hosts are called through a filter.</summary>
    public sealed class WatchedSilos : IAsyncLifetime
    {
        private InProcessTestCluster _cluster = null!;

        public Func<IIncomingGrainCallContext, Task> Filter { get; set; } = call => call.Invoke();

        public ClusterData Data { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            var builder = new InProcessTestClusterBuilder(3);
            builder.ConfigureSilo((_, silo) => silo.WithSmallCaches().AddMemoryGrainStorage("Default")
                .AddClusterData(options => (options.BytesPerSilo, options.TableBytes) = (10_000, 1 << 20))
                .AddIncomingGrainCallFilter(call => call.Grain is IPartitionHost or IJobIndexGrain ? Filter(call) : call.Invoke()));
            _cluster = builder.Build();
            await _cluster.DeployAsync();
            Data = new ClusterClient(_cluster.Client).Data;
        }

        public ValueTask DisposeAsync() => _cluster.DisposeAsync();
    }
}
