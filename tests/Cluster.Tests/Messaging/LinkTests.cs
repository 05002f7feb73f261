using System.Security.Cryptography;
using Cluster.Messaging.Hosting;
using Cluster.Registers.Protocol;
using Cluster.Silo.Messaging;
using Cluster.Tests.Registers;
using Cluster.Tests.Transactions;
using Cluster.Transactions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Cluster.Tests.Messaging;

/// <summary>Links between three silos and their clients.</summary>
[Collection(SharedRegisters.Name)]
public sealed class LinkTests(RegisterCluster cluster)
{
    private static readonly TransactionOptions Patient = new() { Timeout = TimeSpan.FromMinutes(1) };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private IEnumerable<Links> OfSilos => cluster.Silos.Select(silo => silo.Services.GetRequiredService<Links>());

    private Links OfClient => cluster.Client.Locks.Session.Links!;

    [Fact]
    public Task Registers_UsedOften_GoOverLinks() => UntilLinkedAsync(
        () => cluster.Client.Registers.Get<int>("links/often").WriteAsync(1, cancellationToken: Token).AsTask(),
        LinkKind.RegisterOperations,
        LinkKind.ReplicaRequests);

    [Fact]
    public Task Transactions_UsedOften_GoOverLinks() => UntilLinkedAsync(
        () => cluster.Client.Transactions.RunAsync(
            _ => cluster.Client.Grains.GetGrain<IAccountGrain>("links/often").AddAsync(1), Patient, Token),
        LinkKind.ParticipantRequests,
        LinkKind.ParticipantAnswers);

    [Fact]
    public async Task Values_LargerThanASocketTakes_ArriveWhole()
    {
        await Registers_UsedOften_GoOverLinks();

        await Task.WhenAll(Enumerable.Range(0, 80).Select(async number =>
        {
            var (register, value) = (cluster.Client.Registers.Get<byte[]>($"links/large/{number}"), RandomNumberGenerator.GetBytes(60_000));
            await register.WriteAsync(value, cancellationToken: Token);
            Assert.Equal(value, (await register.ReadAsync(cancellationToken: Token)).Value);
            await register.DeleteAsync(cancellationToken: Token);
        }));
    }

    [Fact]
    public async Task Locks_WhileLinksAreCutAgainAndAgain_AreGrantedInOrder_AndLinksReturn()
    {
        using var over = new CancellationTokenSource();
        var callers = Task.WhenAll(Enumerable.Range(0, 4).Select(async caller =>
        {
            for (var last = 0L; !over.IsCancellationRequested; await Task.Yield())
            {
                await using var held = await cluster.Client.Locks.AcquireAsync($"links/cut/{caller}", Token);
                Assert.True(held.FencingToken > last);
                last = held.FencingToken;
            }
        }));

        try
        {
            for (var cut = 0; cut < 3; cut++)
            {
                await UntilLinkedAsync(() => Task.Delay(1, Token), LinkKind.LockRequests);
                foreach (var link in OfClient.Open)
                    link.Close();
            }
        }
        finally
        {
            await over.CancelAsync();
            await callers;
        }
    }

    [Fact]
    public async Task Route_WhoseGrainLeadsToAnotherSilo_LeavesALinkThatStillAnswers()
    {
        var silo = 0;
        var route = new LinkRoute(OfClient, () => Task.FromResult(OfSilos.ElementAt(silo).Offer));
        var byGrain = Task.FromResult(new RegisterBatchReply("no link", [], []));

        for (; silo < 2; silo++)
        {
            await Eventually.TrueAsync(
                async () => (await route.AskAsync(LinkKind.RegisterOperations, Array.Empty<RegisterOp>(), Patient.Timeout, _ => byGrain)
                    .OnPoolAsync()).Silo == $"silo-{silo + 1}",
                "the route has a link to the grain's silo");
        }
    }

    [Fact]
    public async Task Link_WithAnotherKey_IsNotOpened() =>
        Assert.Null(await OfClient.OpenAsync(() => Task.FromResult<LinkOffer?>(OfSilos.First().Offer! with { Key = new string('0', 32) })));

    [Fact]
    public async Task Write_OfThePlatformsOwnRegister_IsRefusedOnALink()
    {
        var link = await OfClient.OpenAsync(() => Task.FromResult(OfSilos.First().Offer));
        RegisterOp[] ops =
        [
            new()
            {
                Id = new RegisterOpId(Guid.NewGuid(), 1),
                Name = "cluster/transactions/participant/links",
                Kind = RegisterOpKind.Write,
                Timeout = Patient.Timeout,
            },
        ];

        Assert.Null(await link!.AskAsync((byte)LinkKind.RegisterOperations, OfClient.Encode(ops), Patient.Timeout).OnPoolAsync());
    }

    [Fact]
    public async Task Client_WithLinksOff_WorksByGrainCalls()
    {
        var client = await cluster.Cluster.StartClientAsync(
            options => options.Links = false, new() { ["Cluster:Registers:Timeout"] = "00:01:00" });

        for (var number = 0; number < 4 * LinkRoute.CallsBeforeLink; number++)
            await client.Registers.Get<int>("links/off").WriteAsync(number, cancellationToken: Token);

        Assert.Empty(client.Locks.Session.Links!.Open);
    }

    [Theory]
    [InlineData("silos' middleware", false)]
    [InlineData("clients' middleware", false)]
    [InlineData("links off", false)]
    [InlineData("defaults", true)]
    public void Silo_TakesLinks_UnlessTheyWouldPassByMiddleware(string with, bool hasLinks)
    {
        using var silo = cluster.Cluster.BuildSilo(
            "protected", settings: with == "links off" ? new() { ["Cluster:Silo:Links"] = "false" } : null);
        var connections = silo.Services.GetRequiredService<IOptions<SiloConnectionOptions>>().Value;
        if (with == "silos' middleware")
            connections.ConfigureSiloInboundConnection(connection => connection.Use(next => next));
        if (with == "clients' middleware")
            connections.ConfigureGatewayInboundConnection(connection => connection.Use(next => next));

        silo.Services.GetRequiredService<LinkListener>().Start();

        var links = silo.Services.GetRequiredService<Links>();
        Assert.Equal((hasLinks, hasLinks), (links.IsEnabled, links.Offer is not null));
    }

    private Task UntilLinkedAsync(Func<Task> work, params LinkKind[] kinds)
    {
        var before = kinds.ToDictionary(kind => kind, Received);
        return Eventually.TrueAsync(async () =>
        {
            for (var call = 0; call < LinkRoute.CallsBeforeLink; call++)
                await work();
            return kinds.All(kind => Received(kind) > before[kind] + 3);
        }, $"{string.Join(" and ", kinds)} go over links");

        long Received(LinkKind kind) => OfSilos.Append(OfClient).Sum(links => links.Received(kind));
    }
}
