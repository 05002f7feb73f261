using Cluster.Silo.Streams.Inputs;
using Cluster.Silo.Streams.Outputs;
using Cluster.Streams;
using Cluster.Tests.Registers;
using Cluster.Tests.Streams.Inputs;
using Cluster.Tests.Streams.Outputs;
using Cluster.Tests.Transactions;
using Microsoft.Extensions.Time.Testing;

namespace Cluster.Tests.Streams;

/// <summary>Registers as a source and a sink.</summary>
[Collection(SharedTransactions.Name)]
public sealed class RegisterTests(RegisterCluster cluster)
{
    [Fact]
    public async Task Epochs_PublishedAgain_ChangeNothing()
    {
        RegisterSink<int> Sink() => new(new RegisterOutput<int>("clicks/"), new StreamOutput("page-clicks", 0), cluster.Client);
        await Sink().PublishAsync(3, [new("a", 1), new("b", 1), new("a", 2)]);
        Assert.Equal(3, await Sink().LastPublishedAsync());

        // Another writer changes a register. Replaying the epoch must not undo that change.
        var a = cluster.Client.Registers.Get<int>("clicks/a");
        Assert.Equal(2, (await a.ReadAsync(cancellationToken: TestContext.Current.CancellationToken)).Value);
        await a.WriteAsync(7, cancellationToken: TestContext.Current.CancellationToken);
        await Sink().PublishAsync(3, [new KeyValuePair<string, int>("a", 2)]);
        Assert.Equal(7, (await a.ReadAsync(cancellationToken: TestContext.Current.CancellationToken)).Value);
    }

    [Fact]
    public async Task Value_OfAnotherType_IsBad_AndCanBePassed()
    {
        var (registers, ended) = (cluster.Client.Registers, TestContext.Current.CancellationToken);
        await registers.Get<string>("mistyped").WriteAsync("many", cancellationToken: ended);
        await using var run = new SourceRun<ChangedRegister<int>>(
            () => new RegisterSource<int>(new(["mistyped"]), cluster.Client, TimeProvider.System));

        await Eventually.GivesAsync(async () => (await run.ReadAsync()).Count == 0 ? run.Bad : null, bad => bad?.Event == "many");
        run.Readers.Single().PassBad();
        await registers.Get<int>("mistyped").WriteAsync(5, cancellationToken: ended);

        await Eventually.GivesAsync(() => run.ReadAsync(), read => read is [{ Value: 5 }]);
    }

    [Fact]
    public async Task RemovedKeys_ThatNoItemHas_AreDeleted()
    {
        var sink = new RegisterSink<int>(new RegisterOutput<int>("stock/"), new StreamOutput("stock", 0), cluster.Client);
        await sink.PublishAsync(1, [new("a", 1), new("b", 1), new("c", 1)]);
        await sink.ChangeAsync(2, [new("a", 2)], [new("a", 1), new("b", 1), new(new string('x', 600), 1)]);
        await sink.ChangeAsync(3, [], [new("c", 1)]);

        Assert.Equal([2, null, null], await Task.WhenAll(ReadAsync("stock/a"), ReadAsync("stock/b"), ReadAsync("stock/c")));

        async Task<int?> ReadAsync(string name) =>
            await cluster.Client.Registers.Get<int>(name).ReadAsync() is { Exists: true } found ? found.Value : null;
    }

    [Fact]
    public async Task Items_ThatNoRegisterTakes_AreRefusedByIndex()
    {
        var sink = new RegisterSink<string>(new RegisterOutput<string>("notes/"), new StreamOutput("notes", 0), cluster.Client);

        var error = await Assert.ThrowsAsync<BadResultsException>(
            () => sink.PublishAsync(1, [new("a", new string('x', 70_000)), new("b", "short"), new(new string('x', 600), "short")]));

        Assert.Equal([0, 2], error.Refused.Keys.Order());
        Assert.Equal(0, await sink.LastPublishedAsync());
    }

    [Fact]
    public async Task Silence_OfAWatch_CountsOnlyAfterARead()
    {
        var (time, minute) = (new FakeTimeProvider(), TimeSpan.FromMinutes(1));
        await using var run = new SourceRun<ChangedRegister<int>>(() => new RegisterSource<int>(new(["quiet"]), cluster.Client, time));
        await Eventually.GivesAsync(run.ReadAsync, events => events.Count > 0);
        var reader = run.Readers.Single();

        time.Advance(minute);
        await run.ReadAsync();
        Assert.Equal(minute, reader.CheckStaleness());
        time.Advance(minute);
        Assert.Contains("quiet cannot be read", run.Waiting, StringComparison.Ordinal);

        await Eventually.GivesAsync(run.ReadAsync, _ => reader.CheckStaleness() == TimeSpan.Zero);
        Assert.Null(run.Waiting);
    }

    [Fact]
    public async Task Changes_GoOnBehindTheLastOne()
    {
        var limit = cluster.Client.Registers.Get<int>("limits/a");
        await limit.WriteAsync(1, cancellationToken: TestContext.Current.CancellationToken);
        await using var run = new SourceRun<ChangedRegister<int>>(
            () => new RegisterSource<int>(new RegisterChanges<int>([limit.Name]), cluster.Client, TimeProvider.System));
        Assert.Equal([new(limit.Name, 1, true)], await Eventually.GivesAsync(run.ReadAsync, events => events.Count > 0));

        await run.RestartAsync();
        await limit.WriteAsync(2, cancellationToken: TestContext.Current.CancellationToken);
        Assert.Equal([new(limit.Name, 2, true)], await Eventually.GivesAsync(run.ReadAsync, events => events.Count > 0));

        await limit.DeleteAsync(cancellationToken: TestContext.Current.CancellationToken);
        Assert.Equal([new(limit.Name, 0, false)], await Eventually.GivesAsync(run.ReadAsync, events => events.Count > 0));
    }
}
