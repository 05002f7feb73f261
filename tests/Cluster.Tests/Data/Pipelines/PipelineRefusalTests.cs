using System.Text;
using Cluster.Data;

namespace Cluster.Tests.Data;

/// <summary>Invalid pipelines are rejected with a reason.</summary>
[Collection(nameof(DataCluster))]
public sealed class PipelineRefusalTests(DataCluster cluster) : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("cluster-refused-").FullName;
    private readonly int _least = 3;

    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    private Dataset<string> Lines => cluster.Data.ReadText(Write("lines.txt", "a\nbb\n"));

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [LongFact]
    public async Task Function_ThatUsesAService_IsRefused_NamingTheVariable()
    {
        using var log = new MemoryStream();

        var error = await Assert.ThrowsAsync<ArgumentException>(() => Lines.Where(line => line.Length > log.Length).ToListAsync(Ended));

        Assert.StartsWith(
            "The variable 'log' (MemoryStream), which a function of the pipeline uses, cannot be sent to the silos",
            error.Message,
            StringComparison.Ordinal);
        Assert.Contains("Copy the value that you need into a local variable first, and use that.", error.Message, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Function_ThatUsesThis_IsRefused()
    {
        var length = 1;
        var alone = await Assert.ThrowsAsync<ArgumentException>(() => Lines.Where(line => line.Length > _least).ToListAsync(Ended));
        var besideOthers = await Assert.ThrowsAsync<ArgumentException>(
            () => Lines.Where(line => line.Length > _least + length).ToListAsync(Ended));

        Assert.Equal(
            "A function in PipelineRefusalTests uses 'this', which cannot be sent to the silos. "
                + "Copy the value that you need into a local variable first, and use that.",
            alone.Message);
        Assert.Equal(alone.Message, besideOthers.Message);
    }

    [LongFact]
    public async Task Function_BesideOneThatUsesAService_IsSentWithItsOwnVariablesAlone()
    {
        using var log = new MemoryStream();
        var least = 2;
        Func<long> logged = () => log.Length + _least;

        Assert.Equal(["bb"], await Lines.Where(line => line.Length >= least).ToListAsync(Ended));
        Assert.Equal(3, logged());
    }

    [LongFact]
    public async Task Function_WithFunctionsInside_IsSentWithTheirVariables()
    {
        var (least, others) = (2, new HashSet<string>(StringComparer.OrdinalIgnoreCase) { "BB", "C" });
        bool IsLong(string line) => line.Length >= least;

        Assert.Equal(["bb!"], await Lines.Where(line => new[] { line }.Any(one => IsLong(one) && others.Contains(one)))
            .Select(line => line + "!").ToListAsync(Ended));
    }

    [LongFact]
    public async Task Method_OfDotNet_IsRefused_WithALambdaInItsPlace()
    {
        var error = await Assert.ThrowsAsync<ArgumentException>(() => Lines.Select(int.Parse).ToListAsync(Ended));

        Assert.Contains("Write it as a lambda: x => int.Parse(x).", error.Message, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Types_ThatCannotBeSent_AreRefused_BeforeAnythingStarts()
    {
        var jobs = await cluster.Data.ListAsync(10_000, Ended);

        var item = await Assert.ThrowsAsync<ArgumentException>(() => Lines.Select(line => new StringReader(line)).ToListAsync(Ended));
        var key = await Assert.ThrowsAsync<ArgumentException>(
            () => Lines.GroupBy(line => line.Split(' ')).Select(group => group.Count()).ToListAsync(Ended));

        Assert.StartsWith(
            "The type StringReader, which the pipeline works with, cannot be sent between silos", item.Message, StringComparison.Ordinal);
        Assert.Contains("a collection cannot be a key", key.Message, StringComparison.Ordinal);
        Assert.Equal(jobs.Count, (await cluster.Data.ListAsync(10_000, Ended)).Count);
    }

    [LongFact]
    public async Task Record_ThatDoesNotFit_NamesFileAndLine()
    {
        var path = Write("people.jsonl", "{\"name\":\"Ann\",\"age\":5}\n\n{\"name\":\"Bo\",\"age\":\"old\"}\n");

        var error = await Assert.ThrowsAsync<JobFailedException>(() => cluster.Data.ReadJson<Person>(path).ToListAsync(Ended));

        Assert.Contains($"The input file {path} does not fit Person in line 3, at age:", error.Message, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Function_ThatAsksAGroupForOtherAggregatesThanAnItem_Fails_SayingWhy()
    {
        var data = cluster.Data.ReadText(Write("same.txt", "a\na\na\n"));

        var error = await Assert.ThrowsAsync<JobFailedException>(() => data.GroupBy(line => line)
            .Select(group => group.Count() > 2 ? group.Sum(line => line.Length) : 0).ToListAsync(Ended));
        var spread = await data.GroupBy(line => line).Select(group => group.Sum(line => line.Length) / (group.Count() - 1))
            .ToListAsync(Ended);

        Assert.Contains("Ask for all aggregates first, and decide by their values then.", error.Message, StringComparison.Ordinal);
        Assert.Equal([1L], spread);
    }

    [LongFact]
    public async Task Result_ThatIsTooLarge_Fails_SayingWhatToDo()
    {
        var random = new Random(1);
        var text = new StringBuilder();
        for (var i = 0; i < 120_000; i++)
        {
            text.Append(Convert.ToHexString(BitConverter.GetBytes(random.NextInt64())))
                .Append(Convert.ToHexString(BitConverter.GetBytes(random.NextInt64())))
                .Append(Convert.ToHexString(BitConverter.GetBytes(random.NextInt64())))
                .Append(Convert.ToHexString(BitConverter.GetBytes(random.NextInt64())))
                .Append('\n');
        }

        var data = cluster.Data.ReadText(Write("random.txt", text.ToString()));
        var error = await Assert.ThrowsAsync<JobFailedException>(() => data.ToListAsync(Ended));

        Assert.Contains("The pipeline returns more than 4 MiB", error.Message, StringComparison.Ordinal);
        Assert.Equal(120_000, await data.CountAsync(Ended));
    }

    [LongFact]
    public void Path_ThatIsNotAbsolute_IsRefused_AtOnce() =>
        Assert.Contains(
            "must be absolute", Assert.Throws<ArgumentException>(() => cluster.Data.ReadText("books")).Message, StringComparison.Ordinal);

    private string Write(string name, string content)
    {
        var path = Path.Combine(_folder, name);
        File.WriteAllText(path, content);
        return path;
    }

    private sealed record Person(string Name, int Age);
}
