using Cluster.Data;

namespace Cluster.Tests.Data;

/// <summary>Tests searching for jobs, validating them before they start, and rerunning them.</summary>
[Collection(nameof(DataCluster))]
public sealed class JobListTests(DataCluster cluster) : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cluster-jobs-").FullName;

    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Jobs_Found_AreTheNewestThatAreAskedFor_AndAllAreCounted()
    {
        var mark = Path.GetFileName(_folder);
        var jobs = new List<string>();
        for (var i = 0; i < 3; i++)
        {
            var job = await cluster.Data.StartAsync(new WordCountOptions { Paths = [Write($"{i}.txt")] }, Ended);
            await job.WaitAsync(Ended);
            jobs.Add(job.Id);
        }

        var missing = await cluster.Data.StartAsync(new WordCountOptions { Paths = [Path.Combine(_folder, "missing.txt")] }, Ended);
        await Assert.ThrowsAsync<JobFailedException>(() => missing.WaitAsync(Ended));
        var accepted = (await cluster.Data.Get(jobs[1]).GetStatusAsync(Ended)).SubmittedAt;

        // The index is updated shortly after a job's waiters are notified.
        JobList succeeded;
        do
        {
            succeeded = await cluster.Data.FindAsync(
                new JobFilter { Text = mark.ToUpperInvariant(), State = JobState.Succeeded }, limit: 2, Ended);
        }
        while (succeeded.Total < 3);

        Assert.Equal((3, jobs[2], jobs[1]), (succeeded.Total, succeeded.Jobs[0].Id, succeeded.Jobs[1].Id));
        Assert.Contains("WordCount", succeeded.Kinds);
        Assert.Equal([missing.Id], await IdsAsync(new JobFilter { Text = mark, State = JobState.Failed }));
        Assert.Equal([missing.Id, jobs[2], jobs[1]], await IdsAsync(new JobFilter { Text = mark, From = accepted }));
        Assert.Equal([jobs[0]], await IdsAsync(new JobFilter { Text = mark, To = accepted }));
        Assert.Empty(await IdsAsync(new JobFilter { Text = mark, Kind = "No.Such.Kind" }));
        Assert.Empty(await IdsAsync(new JobFilter { Text = mark, State = JobState.Running }));
    }

    [Fact]
    public async Task Options_OfAJob_AreThoseItWasStartedWith()
    {
        var text = Write("a.txt");
        var words = new WordCountOptions
        {
            Paths = [text],
            Words = WordDefinition.Unicode,
            FoldCase = true,
            StopWords = ["a", "b, c"],
            Top = 3,
            Encoding = "gbk",
            Output = Path.Combine(_folder, "o"),
            Format = OutputFormat.Json,
            SplitBytes = 1 << 20,
            Partitions = 5,
        };
        var own = new MapReduceOptions
        {
            Paths = [text],
            Mapper = "Cluster.Data.WordCountMapper",
            Reducer = "Cluster.Data.WordCountReducer",
            Settings = new Dictionary<string, string> { ["words"] = "Text" },
        };

        Assert.Equivalent(words, await StartedWithAsync(words), strict: true);
        Assert.Equivalent(own, await StartedWithAsync(own), strict: true);
        await Assert.ThrowsAsync<JobNotFoundException>(() => cluster.Data.Get("no-such-job").GetOptionsAsync(Ended));
    }

    [Fact]
    public async Task Job_Checked_ReportsEachProblemWithItsOption()
    {
        var good = new WordCountOptions { Paths = [Write("a.txt"), _folder, Path.Combine(_folder, "*.txt")] };
        var own =
            new MapReduceOptions { Paths = good.Paths, Mapper = "Cluster.Data.WordCountMapper", Reducer = "Cluster.Data.WordCountReducer" };

        Assert.Null(await cluster.Data.CheckAsync(good, Ended));
        Assert.Null(await cluster.Data.CheckAsync(own, Ended));
        await AssertAsync(
            "Paths", "missing.txt does not exist", good with { Paths = [.. good.Paths, Path.Combine(_folder, "missing.txt")] });
        await AssertAsync("Paths", "No file matches", good with { Paths = [Path.Combine(_folder, "**", "*.csv")] });
        await AssertAsync(
            "Paths", "holds no files", good with { Paths = [Directory.CreateDirectory(Path.Combine(_folder, "empty")).FullName] });
        await AssertAsync("Output", "does not exist", good with { Output = Path.Combine(_folder, "nowhere", "out.tsv") });
        await AssertAsync("Mapper", "No class No.Mapper", own with { Mapper = "No.Mapper" });
        await AssertAsync("Reducer", "No class No.Reducer", own with { Reducer = "No.Reducer" });
        await AssertAsync("Assembly", "the only allowed folder", own with { Assembly = "/no.dll" });
        await AssertAsync(
            "Settings", "refused the job's settings", own with { Settings = new Dictionary<string, string> { ["words"] = "none" } });
        await Assert.ThrowsAsync<ArgumentException>(() => cluster.Data.CheckAsync(good with { Top = -1 }, Ended));
    }

    private async Task AssertAsync(string option, string message, JobOptions options)
    {
        var problem = await cluster.Data.CheckAsync(options, Ended);
        Assert.Equal(option, problem?.Option);
        Assert.Contains(message, problem?.Message, StringComparison.Ordinal);
    }

    private async Task<IEnumerable<string>> IdsAsync(JobFilter filter) =>
        (await cluster.Data.FindAsync(filter, cancellationToken: Ended)).Jobs.Select(job => job.Id);

    private async Task<JobOptions> StartedWithAsync(JobOptions options)
    {
        var job = await cluster.Data.StartAsync(options, Ended);
        var found = await job.GetOptionsAsync(Ended);

        // The job writes to the folder that is deleted after the test.
        await job.WaitAsync(Ended);
        return found;
    }

    private string Write(string name)
    {
        var path = Path.Combine(_folder, name);
        File.WriteAllText(path, "some words\n");
        return path;
    }
}
