using Cluster.Data;
using Cluster.Graphs;
using Cluster.Streams;

namespace Cluster.Programs.Data;

/// <summary>Uploaded code that ends its process.</summary>
public sealed class KillerTests : SmallSilosTestBase, IAsyncLifetime
{
    private string Input => Path.Combine(Silos.Folder, "small.txt");

    public async ValueTask InitializeAsync()
    {
        await StartSilosAsync([]);
        await File.WriteAllTextAsync(Input, "hello\nworlds\n", Ended);
    }

    [LongFact(Timeout = 240_000)]
    public async Task Function_ThatOverflowsItsStack_FailsItsJob_AndTheNextJobRuns()
    {
        await FailJobAsync(Killer.Recursion);

        Assert.Equal(2, await CountAsync());
    }

    [LongestFact(Timeout = 400_000)]
    public async Task Killers_OneByOneAndTogether_FailOnlyTheirOwnJobs()
    {
        var stream = await Client.Streams.From(new PushedEvents<Sale>()).GroupBy(sale => sale.Shop)
            .Select(sales => new Sale(sales.Key, sales.Sum(sale => sale.Amount))).ToView("totals").StartAsync("totals", Ended);
        Killer[] fatal = [.. Enum.GetValues<Killer>().Except([Killer.Loop])];
        foreach (var killer in fatal)
        {
            await stream.PushAsync([new Sale("north", 1)], cancellationToken: Ended);
            await FailJobAsync(killer);
        }

        using var cancel = CancellationTokenSource.CreateLinkedTokenSource(Ended);
        var looping = KillAsync(Killer.Loop, cancel.Token);
        var harmless = CountAsync();
        await Task.WhenAll(fatal.Select(FailJobAsync));

        Assert.Equal(2, await harmless);
        Assert.False(looping.IsCompleted);
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => looping);
        await Eventually.TrueAsync(() => IsLogged("did not stop"), "the loop's worker is ended");
        Assert.Equal([new Sale("north", fatal.Length)], await Client.Streams.ReadViewAsync<Sale>("totals", Ended));
    }

    [LongestFact(Timeout = 400_000)]
    public async Task Streams_WhoseCodeKills_FailOrStop_WhileAnotherCountsEachEventOnce()
    {
        // So many events cross between the silos that their workers open links.
        const int Events = 6_000_000;
        await Client.Streams.From(new NumberSequence(Events)).KeyBy(number => number % 1000)
            .Process<long, long>((number, key) => key.Emit(number)).GroupBy(number => number % 2)
            .Select(numbers => new Sale($"{numbers.Key}", numbers.Count())).ToView("parity").StartAsync("parity", Ended);
        var recursive = await Client.Streams.From(new NumberSequence(5)).Select(number => Killers.Run(Killer.Recursion, 1))
            .To(new JsonOutput<int>(Path.Combine(Silos.Folder, "depths.json"))).StartAsync("recursive", Ended);
        var growing = await Client.Streams.From(new NumberSequence(20_000_000)).KeyBy(number => number)
            .Process<Seen, long>((number, key) => key.State = new Seen($"{number}".PadRight(200, 'x')))
            .To(new JsonOutput<long>(Path.Combine(Silos.Folder, "seen.json"))).StartAsync("growing", Ended);
        var looping = await Client.Streams.From(new NumberSequence(5)).Select(number => Killers.Run(Killer.Loop, 1))
            .To(new JsonOutput<int>(Path.Combine(Silos.Folder, "loops.json"))).StartAsync("looping", Ended);

        Assert.Contains("Killers.Depth", await ProblemAsync(recursive));
        Assert.Contains("memory", await ProblemAsync(growing));
        await looping.StopAsync(Ended);

        Assert.Equal(StreamState.Stopped, (await looping.GetStatusAsync(Ended)).State);
        await Task.WhenAll(new[] { recursive, growing, looping }.Select(stream => stream.ForgetAsync(Ended)));
        await Eventually.GivesAsync(
            () => Client.Streams.ReadViewAsync<Sale>("parity", Ended), rows => rows.Count(row => row.Amount == Events / 2) == 2);
    }

    [LongestFact(Timeout = 240_000)]
    public async Task Pregel_WhoseFunctionOverflowsItsStack_Fails_AndAnotherRuns()
    {
        var edges = Path.Combine(Silos.Folder, "edges.csv");
        await File.WriteAllTextAsync(edges, "from,to\na,b\nb,c\n", Ended);
        await using var graph = await Client.Graphs.ReadAsync(edges, cancellationToken: Ended);

        var failure = await Assert.ThrowsAnyAsync<ClusterException>(() => graph
            .Pregel<long>(_ => 1, _ => Killers.Run(Killer.Recursion, 1), Combine.Max, (_, message) => message, mostRounds: 5)
            .TopAsync(1, Ended));
        var longest = await graph
            .Pregel<long>(_ => 0, edge => edge.FromValue + 1, Combine.Max, (value, message) => Math.Max(value, message), mostRounds: 5)
            .TopAsync(1, Ended);

        Assert.Contains("Killers.Depth", failure.Message);
        Assert.Equal(("c", 2L), (longest[0].Key, longest[0].Value));
    }

    [LongestFact(Timeout = 240_000)]
    public async Task UploadedCalls_TakeLocksAndRunTransactions()
    {
        await Client.Streams.From(new NumberSequence(20))
            .SelectAsync(async (number, call) =>
            {
                await using var held = await call.Cluster.Locks.AcquireAsync("shared", call.CancellationToken);
                var (one, other) = (call.Cluster.Registers.Get<long>($"one/{number}"), call.Cluster.Registers.Get<long>("other"));
                await call.Cluster.Transactions.RunAsync(async _ =>
                {
                    await one.WriteAsync(number);
                    await other.WriteAsync(number);
                });
                return new Sale("all", (await one.ReadAsync()).Value);
            })
            .GroupBy(sale => sale.Shop).Select(sales => new Sale(sales.Key, sales.Sum(sale => sale.Amount)))
            .ToView("called").StartAsync("called", Ended);

        await Eventually.GivesAsync(() => Client.Streams.ReadViewAsync<Sale>("called", Ended), rows => rows is [{ Amount: 190 }]);
    }

    private Task<long> CountAsync() => Client.Data.ReadText(Input).Where(line => line.Length > 1).CountAsync(Ended);

    private Task<long> KillAsync(Killer killer, CancellationToken cancellationToken) =>
        Client.Data.ReadText(Input).Where(line => Killers.Run(killer, line.Length) > 0).CountAsync(cancellationToken);

    private async Task FailJobAsync(Killer killer)
    {
        var failure = await Assert.ThrowsAsync<JobFailedException>(() => KillAsync(killer, Ended));
        TestContext.Current.TestOutputHelper!.WriteLine(failure.Message);
        Assert.All(Killers.Evidence(killer), evidence => Assert.Contains(evidence, failure.Message));
    }

    public sealed record Sale(string Shop, long Amount);

    public sealed record Seen(string Text = "");
}
