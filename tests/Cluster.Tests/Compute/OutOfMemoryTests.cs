using Cluster.Data;
using Cluster.Silo.Streams.Hosting;
using Cluster.Streams;
using Cluster.Streams.Protocol;
using Cluster.Streams.Testing;
using Cluster.Tests.Locks;
using Cluster.Tests.Streams;
using Microsoft.Extensions.Logging.Abstractions;

namespace Cluster.Tests.Compute;

/// <summary>Work that lacks memory fails at once, and says so.</summary>
[Collection(nameof(StreamSilos))]
public sealed class OutOfMemoryTests(StreamSilos silos) : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    public void Dispose() => _folder.Dispose();

    [LongFact]
    public async Task Task_ThatRunsOutOfMemory_FailsItsJobAtOnce()
    {
        var attempts = _folder.File("attempts");
        await File.WriteAllTextAsync(_folder.File("in.txt"), "line\n", Ended);

        var failure = await Assert.ThrowsAsync<JobFailedException>(
            () => silos.Client.Data.ReadText(_folder.File("in.txt")).Where(_ => Allocate(attempts) > 0).CountAsync(Ended));

        Assert.Matches("The job .* ran out of memory on silo-.* MiB.*give each silo more memory", failure.Message);
        Assert.Single(File.ReadLines(attempts));
    }

    [LongFact]
    public async Task Stream_ThatRunsOutOfMemory_FailsAtOnce_AndSetsNoEventAside()
    {
        var attempts = _folder.File("attempts");
        var stream = await silos.Streams.From(new NumberSequence(1)).Select(_ => Allocate(attempts))
            .To(new JsonOutput<int>(_folder.File("out.json"))).WithDeadLetters(new JsonOutput<DeadLetter>(_folder.File("dead.json")))
            .StartAsync("hungry", Ended);

        var status = await Eventually.GivesAsync(() => stream.GetStatusAsync(Ended), status => status.State == StreamState.Failed);

        Assert.StartsWith("The stream hungry ran out of memory on silo-", status.Problem);
        Assert.Equal((0, null), (status.SetAside, status.HeldAt));
        Assert.Single(File.ReadLines(attempts));
    }

    [Fact]
    public void State_ThatOutgrowsItsLimit_FailsTheStream_BeforeItsNextSnapshot()
    {
        var (events, numbers) = (new SimulatedEvents(), new List<int>());
        var states = events.Add<int>(numbers).KeyBy(number => number)
            .Process<List<string>, int>((_, key) => key.State.Add(new string('x', 100_000)));
        var stream = new SteppedStream(events, new StreamRules { MaxStateBytes = 4 << 20 }, SteppedStream.Output(states));

        while (stream.Record.Phase == StreamPhase.Running && numbers.Count < 100)
        {
            numbers.Add(numbers.Count);
            stream.Run(epochs: 1);
        }

        Assert.Contains("MiB there, and the limit is 4 MiB. Add silos", stream.Record.Error);
        Assert.Equal((StreamPhase.Failed, 1), (stream.Record.Phase, stream.Record.Failures));
        Assert.InRange(numbers.Count, 41, 43);
    }

    [Fact]
    public async Task Storage_ThatKeepsFailing_IsAProblem_UntilItWorks()
    {
        var storage = new SharedStorage { IsDown = true };
        var documents = new StreamDocuments("orders", storage, TimeProvider.System, NullLogger.Instance, Ended);

        var writing = documents.WriteAsync("state", [1]);
        await Eventually.TrueAsync(() => documents.Problem?.Contains("The database is away.") == true, "the failure is reported");
        storage.IsDown = false;
        await writing;

        Assert.Null(documents.Problem);
    }

    [Fact(Timeout = 60_000)]
    public async Task Storage_ThatRunsOutOfMemory_IsNotRepeated()
    {
        var storage = new SharedStorage { Busy = Task.Run(() => Allocate(_folder.File("attempts")), Ended) };
        var documents = new StreamDocuments("orders", storage, TimeProvider.System, NullLogger.Instance, Ended);

        await Assert.ThrowsAsync<OutOfMemoryException>(() => documents.WriteAsync("state", [1]));
    }

    /// <summary>Notes the attempt in a file, and asks for a longer string than .NET allows.</summary>
    private static int Allocate(string attempts)
    {
        File.AppendAllLines(attempts, ["attempt"]);
        return new string('x', int.MaxValue).Length;
    }
}
