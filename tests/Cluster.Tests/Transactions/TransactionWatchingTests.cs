using Cluster.Tests.Registers;
using Cluster.Transactions;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Cluster.Tests.Transactions;

/// <summary>Tests transaction monitoring, on three silos with a client.</summary>
public sealed class TransactionWatchingTests(RegisterCluster cluster) : IClassFixture<RegisterCluster>
{
    private static readonly TransactionOptions Patient = new() { Timeout = TimeSpan.FromMinutes(1) };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ClusterTransactions Transactions => cluster.Client.Transactions;

    [LongFact]
    public async Task Describe_OfACommittedTransfer_ReportsBothGrainsAndTheCoordinator()
    {
        var before = await Transactions.StatisticsAsync(Token);
        var name = await Transactions.RunAsync(
            async transaction =>
            {
                await Account("seen/a").AddAsync(5);
                await Account("seen/b").AddAsync(5);
                return transaction.Name;
            },
            Patient,
            Token);
        TransactionStatus? status = null;
        await Eventually.TrueAsync(
            async () => (status = await Transactions.DescribeAsync(name, Token)) is { } seen
                && seen.Events.Count(one => one.Kind == TransactionEventKind.Committed) == 3,
            "both participants and the coordinator tell of the commit");

        Assert.Equal((TransactionState.Committed, true, 2), (status!.State, status.IsDecided, status.Participants.Count));
        Assert.Equal(2, status.Events.Count(one => one.Kind == TransactionEventKind.Prepared));
        Assert.All(
            status.Events.Where(one => one.Participant is not null), one => Assert.StartsWith("silo-", one.Silo, StringComparison.Ordinal));
        Assert.Contains(status.Events, one => one is { Kind: TransactionEventKind.Asked, Participant: null });
        await Eventually.TrueAsync(
            async () => (await Transactions.StatisticsAsync(Token)).Committed > before.Committed, "the commit is counted");
        Assert.True((await Transactions.StatisticsAsync(Token)).Latency.Quantile(.5) > TimeSpan.Zero);
        Assert.Equal(TransactionState.Committed, (await Transactions.FinishAsync(name, cancellationToken: Token))!.State);
    }

    [LongFact]
    public async Task List_WhileOneWaitsForAnother_SaysForWhom()
    {
        var (isHeld, release) = (new TaskCompletionSource<string>(), new TaskCompletionSource());
        var holding = Transactions.RunAsync(
            async transaction =>
            {
                await Account("waits").AddAsync(1);
                isHeld.TrySetResult(transaction.Name);
                await release.Task;
            },
            Patient,
            Token);
        var holder = await isHeld.Task;
        var waiting = Transactions.RunAsync(_ => Account("waits").AddAsync(1), Patient, Token);
        IReadOnlyList<TransactionStatus> active = [];
        await Eventually.TrueAsync(
            async () => (active = await Transactions.ListAsync(TransactionState.Active, cancellationToken: Token))
                .Any(status => status.Events.Any(one => one.WaitsFor.Contains(holder))),
            "one is seen to wait for the other");
        var statistics = await Transactions.StatisticsAsync(Token);
        release.SetResult();
        await Task.WhenAll(holding, waiting);

        Assert.Contains(active, status => status.Name == holder);
        Assert.True(statistics is { Active: >= 2, Waiting: >= 1, InDoubt: 0 }, statistics.ToString());
    }

    [LongFact]
    public async Task Describe_OfCodeThatThrew_SaysThatItWasAborted()
    {
        var name = "";
        await Assert.ThrowsAsync<InvalidOperationException>(() => Transactions.RunAsync(
            async transaction =>
            {
                name = transaction.Name;
                await Account("threw").AddAsync(-1);
            },
            Patient,
            Token));
        TransactionStatus? status = null;
        await Eventually.TrueAsync(
            async () => (status = await Transactions.DescribeAsync(name, Token)) is { Cause: not null }, "the client has reported it");

        Assert.Equal((TransactionState.Aborted, TransactionAbortCause.Requested), (status!.State, status.Cause!.Value));
    }

    [LongFact]
    public async Task List_OfATransactionOverRegistersAndAParticipant_CountsThem()
    {
        var (read, written) = (cluster.Client.Registers.Get<int>("seen/read"), cluster.Client.Registers.Get<int>("seen/written"));
        await using var held = await cluster.Client.Locks.AcquireAsync("seen", cancellationToken: Token);
        var name = await Transactions.RunAsync(
            async transaction =>
            {
                transaction.Write(written, (await transaction.ReadAsync(read, Token)).Value + 1);
                transaction.RequireLock(held);
                transaction.Enlist(new RecordingParticipant("a file", () => TransactionVote.Yes));
                await Account("seen/with registers").AddAsync(1);
                return transaction.Name;
            },
            Patient,
            Token);
        TransactionStatus? status = null;
        await Eventually.TrueAsync(
            async () => (status = (await Transactions.ListAsync(TransactionState.Committed, cancellationToken: Token))
                .FirstOrDefault(one => one.Name == name)) is { Participants.Count: > 1 },
            "the client has reported it");

        Assert.Equal(
            ["a file", "lock seen", "register seen/read", "register seen/written"],
            status!.Participants.Where(one => !one.Contains("account", StringComparison.OrdinalIgnoreCase)));
        Assert.Equal(5, status.Participants.Count);
    }

    [LongFact]
    public async Task Transactions_OfAClientThatStopsAtOnce_AreListed()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection(cluster.Cluster.ClientSettings);
        builder.Services.AddCluster(builder.Configuration);
        using var host = builder.Build();
        await host.StartAsync(Token);
        var client = host.Services.GetRequiredService<ClusterClient>();
        foreach (var register in Enumerable.Range(1, 3).Select(number => client.Registers.Get<int>($"seen/short/{number}")))
        {
            await client.Transactions.RunAsync(
                transaction =>
                {
                    transaction.Write(register, 1);
                    return Task.CompletedTask;
                },
                Patient,
                Token);
        }

        await host.StopAsync(Token);

        var found = await Transactions.FindAsync(new TransactionFilter { Text = "seen/short/" }, cancellationToken: Token);

        Assert.Equal((3, 0), (found.Total, found.SilentSilos.Count));
        Assert.Equal(["register seen/short/3"], found.Transactions[0].Participants);
    }

    [LongFact]
    public async Task Find_ByWhatOnlyTwoSilosKnowTogether_FindsIt()
    {
        var register = cluster.Client.Registers.Get<int>("seen/together");
        var name = await Transactions.RunAsync(
            async transaction =>
            {
                transaction.Write(register, 1);
                await Account("seen/one").AddAsync(1);
                await Account("seen/two").AddAsync(1);
                await Account("seen/three").AddAsync(1);
                return transaction.Name;
            },
            Patient,
            Token);
        await Eventually.TrueAsync(
            async () => (await Transactions.DescribeAsync(name, Token))?.Participants.Count == 4, "the client has reported it");

        foreach (var search in new[] { "seen/ONE", "seen/two", "seen/three", name })
        {
            var found = await Transactions.FindAsync(
                new TransactionFilter { Text = search, Kind = TransactionParticipantKind.Register, State = TransactionState.Committed },
                cancellationToken: Token);
            Assert.Contains(found.Transactions, status => status.Name == name);
        }

        Assert.Equal(0, (await Transactions.FindAsync(
            new TransactionFilter { Text = name, Kind = TransactionParticipantKind.Lock }, cancellationToken: Token)).Total);
        Assert.Equal(0, (await Transactions.FindAsync(
            new TransactionFilter { Text = name, From = DateTimeOffset.UtcNow.AddMinutes(1) }, cancellationToken: Token)).Total);
        Assert.Equal((1, 1), await Transactions.FindAsync(new TransactionFilter { Text = name }, 1, Token) is var cut
            ? (cut.Total, cut.Transactions.Count)
            : default);
    }

    [LongFact]
    public async Task Describe_OfNoTransaction_IsNull()
    {
        Assert.Null(await Transactions.DescribeAsync("none", Token));
        Assert.Null(await Transactions.FinishAsync("none", cancellationToken: Token));
    }

    private IAccountGrain Account(string name) => cluster.Client.Grains.GetGrain<IAccountGrain>(name);
}
