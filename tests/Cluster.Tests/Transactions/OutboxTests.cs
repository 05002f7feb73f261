using Cluster.Registers;
using Cluster.Silo.Transactions.Outbox;
using Cluster.Tests.Sagas;
using Cluster.Transactions;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Transactions;

/// <summary>Tests outbox messages, which are sent when their transaction commits, on three silos.</summary>
[Collection(nameof(SharedSagas))]
public sealed class OutboxTests(SagaCluster cluster)
{
    private static readonly TransactionOptions Patient = new() { Timeout = TimeSpan.FromMinutes(1) };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Send_InATransactionThatCommits_IsTaken_AndThenForgotten()
    {
        var script = Script.Of("sent");
        await cluster.Client.Transactions.RunAsync(
            async tx =>
            {
                tx.Send(new Letter { Script = "sent" }, "k/one");
                tx.Send(new Letter { Script = "sent" }, "k/two");
                await cluster.Client.Grains.GetGrain<IAccountGrain>("outbox/a").AddAsync(5);
            },
            Patient,
            Token);

        await Eventually.TrueAsync(() => script.Events.Distinct().Count() == 2, "both messages are taken");
        await NothingIsLeftAsync();
        Assert.Equal(["letter one", "letter two"], script.Events.Distinct().Order());
    }

    [Fact]
    public async Task Send_InATransactionThatFails_NeverLeaves()
    {
        await Assert.ThrowsAsync<InvalidOperationException>(() => cluster.Client.Transactions.RunAsync(
            tx =>
            {
                tx.Send(new Letter { Script = "failed" }, "k/failed");
                throw new InvalidOperationException("no");
            },
            Patient,
            Token));

        // The delivery of a later message shows that the failed transaction has none in flight.
        await SendAsync("after", "k/after");
        Assert.Empty(Script.Of("failed").Events);
    }

    [Fact]
    public async Task Send_ByAnAttemptThatIsRunAgain_LeavesOnlyWithTheOneThatCommits()
    {
        var (attempts, register) = (0, cluster.Client.Registers.Get<int>("outbox/again"));
        await cluster.Client.Transactions.RunAsync(
            async tx =>
            {
                tx.Write(register, (await tx.ReadAsync(register)).Value + 1);
                tx.Send(new Letter { Script = "again" }, $"k/attempt {++attempts}");
                if (attempts == 1)
                {
                    using var outside = ClusterTransaction.Suppress();
                    await register.WriteAsync(7, cancellationToken: Token);
                }
            },
            Patient,
            Token);

        await Eventually.TrueAsync(() => Script.Of("again").Events.Count > 0, "the message is taken");
        await SendAsync("later", "k/later");
        Assert.Equal(["letter attempt 2"], Script.Of("again").Events.Distinct());
    }

    [Fact]
    public async Task Send_ToAHandlerThatFails_IsHandedOverUntilItIsTaken_WithTheSameKey_AndOthersGoOn()
    {
        var script = Script.Of("failing").On("letter stubborn", number =>
        {
            if (number < 3)
                throw new InvalidOperationException("not now");
        });
        await cluster.Client.Transactions.RunAsync(
            tx =>
            {
                tx.Send(new Letter { Script = "failing" }, "k/stubborn");
                tx.Send(new Letter { Script = "failing" }, "k/easy");
                return Task.CompletedTask;
            },
            Patient,
            Token);

        await Eventually.TrueAsync(() => script.Count("letter stubborn") >= 3, "it is taken at the third time");
        await SendAsync("beside", "k/beside");
        await NothingIsLeftAsync();
        Assert.Equal(["letter easy", "letter stubborn"], script.Events.Distinct().Order());
    }

    [Fact]
    public async Task Send_ByManyAtOnce_LosesNone()
    {
        var script = Script.Of("many");
        await Task.WhenAll(Enumerable.Range(0, 40).Select(number => cluster.Client.Transactions.RunAsync(
            tx =>
            {
                tx.Send(new Letter { Script = "many" }, $"k/{number}");
                return Task.CompletedTask;
            },
            Patient,
            Token)));

        await Eventually.TrueAsync(() => script.Events.Distinct().Count() == 40, "all are taken");
    }

    [Fact]
    public async Task Send_OfTooMuch_OrOneKeyTwice_IsRefused()
    {
        await Assert.ThrowsAsync<ArgumentException>(() => Run(tx => tx.Send(new Letter { Script = new string('x', 40_000) })));
        await Assert.ThrowsAsync<ArgumentException>(() => Run(tx =>
        {
            tx.Send(new Letter(), "k");
            tx.Send(new Letter(), "k");
        }));

        Task Run(Action<ClusterTransaction> code) => cluster.Client.Transactions.RunAsync(
            tx =>
            {
                code(tx);
                return Task.CompletedTask;
            },
            Patient,
            Token);
    }

    [Fact]
    public void OutboxRegisters_AreNotForUsers() => Assert.Throws<ArgumentException>(() => cluster.Client.Registers.Get<int>("$outbox/1"));

    private Task NothingIsLeftAsync() =>
        Eventually.TrueAsync(
            () => cluster.Silos.All(silo => silo.Services.GetRequiredService<OutboxDelivery>().IsIdle), "no silo has a message left");

    private async Task SendAsync(string script, string key)
    {
        await cluster.Client.Transactions.RunAsync(
            tx =>
            {
                tx.Send(new Letter { Script = script }, key);
                return Task.CompletedTask;
            },
            Patient,
            Token);
        await Eventually.TrueAsync(() => Script.Of(script).Events.Count > 0, "the message is taken");
    }
}
