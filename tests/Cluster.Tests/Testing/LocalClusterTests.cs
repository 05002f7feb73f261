using Cluster.Locks.Protocol;
using Cluster.Messaging;
using Cluster.Sagas;
using Cluster.Testing;
using Cluster.Tests.Client;
using Cluster.Tests.Sql;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime;

namespace Cluster.Tests.Testing;

public sealed class LocalClusterTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongFact]
    public async Task Clusters_AtOnce_AreEmptyAndApart_AndLeaveNoFiles()
    {
        var clusters = await Task.WhenAll(LocalCluster.StartAsync(null, Token), LocalCluster.StartAsync(null, Token));
        await using var first = clusters[0];
        await using var second = clusters[1];
        foreach (var cluster in clusters)
            Assert.Equal(1, (await cluster.Client.Registers.Get<int>("visits").UpdateAsync(now => now.Value + 1, Token)).Value);
        var database = first.ClientSettings["ConnectionStrings:local-cluster"]!["Data Source=".Length..];
        Assert.True(File.Exists(database));

        await first.DisposeAsync();

        Assert.False(Directory.Exists(Path.GetDirectoryName(Path.GetDirectoryName(database))));
        await Assert.ThrowsAsync<ObjectDisposedException>(() => first.ConnectAsync(Token));
    }

    [LongestFact]
    public async Task Cluster_RunsTheTestsGrainsSagasLambdasQueriesAndLocks()
    {
        using var folder = new TemporaryFolder();
        var file = folder.File("numbers.csv");
        await File.WriteAllTextAsync(file, "n\n1\n22\n333\n", Token);
        await using var cluster = await LocalCluster.StartAsync(
            options => options.ConfigureSilo = silo =>
                silo.AddSaga<GreetingSaga>().AddClusterSql(sql => sql.Worker = QueryFiles.Worker), Token);
        var client = cluster.Client;

        Assert.Equal(0, await client.Grains.GetGrain<IFlaky>("own").CountAsync());
        var saga = await client.Sagas.StartAsync(nameof(GreetingSaga), "one", new Greeting("hello"), Token);
        Assert.Equal("hello, world", (await saga.WaitAsync<Greeting>(Token)).Value.Text);
        Assert.Equal(2, await client.Data.ReadText(file).Where(line => line.Length > 1).CountAsync(Token));
        Assert.Equal(333, Assert.Single(await client.Sql.QueryAsync<long>($"SELECT max(n) FROM read_csv({file})", Token)));
        await using var held = await client.Locks.AcquireAsync("door", Token);
        Assert.Null(await (await cluster.ConnectAsync(Token)).Locks.TryAcquireAsync("door", cancellationToken: Token));
    }

    [LongestFact]
    public async Task Registers_OutliveTheKillOfEachSiloInTurn()
    {
        await using var cluster = await LocalCluster.StartAsync(options => options.Silos = 3, Token);
        var visits = cluster.Client.Registers.Get<string>("last");

        foreach (var name in cluster.Silos)
        {
            await visits.WriteAsync(name, cancellationToken: Token);
            await cluster.KillSiloAsync(name);

            Assert.Equal(name, (await visits.ReadAsync(cancellationToken: Token)).Value);
            Assert.Equal(2, cluster.Silos.Count);
            await Eventually.TrueAsync(
                async () => (await cluster.Client.Silos.ListAsync(false, Token)).Select(silo => silo.Name).SequenceEqual(cluster.Silos),
                "the others know of the death");
            await cluster.StartSiloAsync(name, Token);
        }
    }

    [LongestFact]
    public async Task OnlySilo_KilledAndStartedAgain_HasItsData()
    {
        await using var cluster = await LocalCluster.StartAsync(null, Token);
        await cluster.Client.Registers.Get<int>("kept").WriteAsync(7, cancellationToken: Token);
        await Assert.ThrowsAsync<ArgumentException>(() => cluster.StartSiloAsync("silo-1", Token));
        var unknown = await Assert.ThrowsAsync<ArgumentException>(() => cluster.KillSiloAsync("silo-2"));
        Assert.Contains("Running silos: silo-1.", unknown.Message, StringComparison.Ordinal);

        await cluster.KillSiloAsync("silo-1");
        await cluster.StartSiloAsync("silo-1", Token);

        Assert.Equal(7, (await cluster.Client.Registers.Get<int>("kept").ReadAsync(cancellationToken: Token)).Value);
    }

    [LongFact]
    public async Task Callback_ThatSendsAfterItsSiloWasKilled_LosesItsMessage_AndThrowsNothing()
    {
        IGrainFactory? grains = null;
        await using var cluster = await LocalCluster.StartAsync(
            options => options.ConfigureSilo = silo => silo.AddStartupTask((services, _) =>
            {
                grains = services.GetRequiredService<IGrainFactory>();
                return Task.CompletedTask;
            }),
            Token);
        void Send() => grains!.GetGrain<ILockClient>(GrainId.Create("sys.client", "gone")).ReceiveAsync([]).Ignore();

        await cluster.KillSiloAsync("silo-1");

        Assert.Throws<ObjectDisposedException>(Send);
        HostWork.Run(Send);
        Assert.Throws<ObjectDisposedException>(() => HostWork.Run(() => throw new ObjectDisposedException("something else")));
    }

    [LongestFact]
    public async Task FatalErrorOfASilo_FailsTheTest_NotTheProcess()
    {
        IFatalErrorHandler? fatal = null;
        var cluster = await LocalCluster.StartAsync(
            options => options.ConfigureSilo = silo => silo.AddStartupTask((services, _) =>
            {
                fatal = services.GetRequiredService<IFatalErrorHandler>();
                return Task.CompletedTask;
            }),
            Token);

        fatal!.OnFatalException(this, "A loop has failed.", new InvalidOperationException("Planted."));

        var failure = await Assert.ThrowsAsync<ClusterException>(() => cluster.DisposeAsync().AsTask());
        Assert.Equal("silo-1 stopped after a fatal error: A loop has failed. Planted.", failure.Message);
    }

    [LongFact]
    public async Task Start_OfASiloThatFails_ThrowsItsCause()
    {
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => LocalCluster.StartAsync(
            options => options.ConfigureSilo = silo =>
                silo.AddStartupTask((_, _) => throw new InvalidOperationException("Planted.")), Token));

        Assert.Equal("Planted.", failure.Message);
    }
}

[GenerateSerializer]
public sealed record Greeting([property: Id(0)] string Text);

public sealed class GreetingSaga : Saga<Greeting>
{
    protected override void Define(SagaBuilder<Greeting> saga) => saga.Step("greet", (step, _) =>
    {
        step.Update(greeting => new Greeting($"{greeting.Text}, world"));
        return Task.CompletedTask;
    });
}
