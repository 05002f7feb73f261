using Cluster.Sagas;
using Cluster.Security;
using Cluster.Silo.Security;
using Cluster.Tests.Hosting;
using Cluster.Tests.Sagas;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Cluster.Tests.Security;

/// <summary>Tests how a ticket identifies a caller, and how silos apply their access rules to that caller.</summary>
public sealed class TicketTests : IAsyncDisposable
{
    private static readonly DateTimeOffset End = DateTimeOffset.UtcNow.AddHours(1);

    private readonly TestCertificates _certificates = new();
    private readonly TestCertificates _others = new();
    private readonly EmbeddedCluster _cluster = new();

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        _certificates.Dispose();
        _others.Dispose();
    }

    [LongFact]
    public void Ticket_OfACertificate_NamesItsOwner_AndASilosIsNobodys()
    {
        var silo = Filter();

        Assert.Equal("billing", silo.Identify(Ticket.Sign(Open(_certificates.Issue("billing")), "production", End)));
        Assert.Equal("behind", silo.Identify(Ticket.Sign(Open(_certificates.IssueThroughAnIntermediate("behind")), "production", End)));
        Assert.Null(silo.Identify(Ticket.Sign(Open(_certificates.Issue("silo")), "production", End)));
    }

    [LongFact]
    public void Ticket_ThatIsNotValid_IsRefusedWithTheReason()
    {
        var silo = Filter();
        var billing = Open(_certificates.Issue("billing"));
        var good = Ticket.Sign(billing, "production", End).Split('.');
        var others = Ticket.Sign(Open(_certificates.Issue("shop")), "production", End).Split('.');

        AssertRefused("compare the clocks", Ticket.Sign(billing, "production", DateTimeOffset.UtcNow.AddSeconds(-1)));
        AssertRefused("not signed with its certificate's key for this cluster", Ticket.Sign(billing, "staging", End));
        AssertRefused("not signed with its certificate's key for this cluster", $"{good[0]}.{others[1]}.{good[2]}");
        AssertRefused("its issuer is not in Cluster:Tls:TrustedIssuers", Ticket.Sign(Open(_others.Issue("billing")), "production", End));
        AssertRefused("It cannot be read.", "billing");
        Assert.Contains(
            "did not identify itself", Assert.Throws<TicketMissingException>(() => silo.Identify(null)).Message, StringComparison.Ordinal);

        void AssertRefused(string reason, string ticket) =>
            Assert.Contains(reason, Assert.Throws<AccessDeniedException>(() => silo.Identify(ticket)).Message, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Silo_WithRules_HoldsProgramsToThem()
    {
        await _cluster.StartSiloAsync("one", settings: new(_certificates.Issue("silo"))
        {
            ["Cluster:Access:billing"] = "registers:billing/*",
            ["Cluster:Access:ada"] = "operator",
        });
        var billing = await _cluster.StartClientAsync(settings: _certificates.Issue("billing"));
        var ada = await _cluster.StartClientAsync(settings: _certificates.Issue("ada"));

        await billing.Registers.Get<int>("billing/total").WriteAsync(1, cancellationToken: Cancelled);
        var write = await Assert.ThrowsAsync<AccessDeniedException>(
            () => billing.Registers.Get<int>("orders/total").WriteAsync(1, cancellationToken: Cancelled).AsTask());
        Assert.Contains("This requires the role developer or the rule registers:orders/total", write.Message, StringComparison.Ordinal);
        Assert.False((await ada.Registers.Get<int>("orders/total").ReadAsync(cancellationToken: Cancelled)).Exists);

        var (own, other, attempts) = (billing.Registers.Get<int>("billing/total"), billing.Registers.Get<int>("orders/total"), 0);
        var transaction = await Assert.ThrowsAsync<AccessDeniedException>(() => billing.Transactions.RunAsync(
            async tx =>
            {
                attempts++;
                tx.Write(own, (await tx.ReadAsync(own)).Value + 1);
                tx.Write(other, 1);
            },
            cancellationToken: Cancelled));
        Assert.Equal((write.Message, 1), (transaction.Message, attempts));
        Assert.Equal(1, (await own.ReadAsync(cancellationToken: Cancelled)).Value);
        await billing.Transactions.RunAsync(async tx => tx.Write(own, (await tx.ReadAsync(other)).Value), cancellationToken: Cancelled);
        await Assert.ThrowsAsync<AccessDeniedException>(() => billing.Sagas.StartFromJsonAsync("order", "1", "{}", Cancelled));
        await Assert.ThrowsAsync<AccessDeniedException>(() => billing.Sagas.Get("1").SignalAsync("go", cancellationToken: Cancelled));
        await Assert.ThrowsAsync<AccessDeniedException>(() => billing.Sagas.Get("1").TerminateAsync("why", cancellationToken: Cancelled));
        await Assert.ThrowsAsync<AccessDeniedException>(() => ada.Schedules.SetAsync(new("a", "@daily") { Saga = "order" }, Cancelled));
        await Assert.ThrowsAsync<AccessDeniedException>(() => billing.Schedules.TriggerAsync("a", Cancelled));
        Assert.Empty(await ada.Schedules.ListAsync(Cancelled));

        await using var held = await billing.Locks.AcquireAsync("billing/1", Cancelled);
        var refused = await Assert.ThrowsAsync<AccessDeniedException>(
            () => billing.Locks.BreakAsync("billing/1", "mine", cancellationToken: Cancelled));
        Assert.Contains("This requires the role operator or the rule locks:billing/1", refused.Message, StringComparison.Ordinal);
        Assert.Equal(
            "ada, for grace", (await ada.Locks.BreakAsync("billing/1", "it hangs", by: "grace", cancellationToken: Cancelled))?.By);
    }

    [LongFact]
    public async Task Program_ThatMayStartSagas_RunsAParentWithItsChild_ButCannotSendTheirMessages()
    {
        await _cluster.StartSiloAsync("one", silo => SagaCluster.Configure(silo), new(_certificates.Issue("silo"))
        {
            ["Cluster:Access:shop"] = "sagas",
            ["Cluster:Registers:Timeout"] = "00:01:00",
        });
        var shop = await _cluster.StartClientAsync(settings: _certificates.Issue("shop"));
        var saga = await shop.Sagas.StartAsync("parent", "guarded", new Play { Script = "guarded" }, Cancelled);
        var status = await Eventually.GivesAsync(() => saga.GetStatusAsync(Cancelled), found => found.Steps[1].ChildId is not null);
        var childId = status.Steps[1].ChildId!;
        var (parent, child) = (shop.Grains.GetGrain<ISagaGrain>(saga.Id), shop.Grains.GetGrain<ISagaGrain>(childId));
        var step = new SagaParent(saga.Id, childId.Split('.')[^1], 1);

        await Assert.ThrowsAsync<AccessDeniedException>(() => child.StartChildAsync(new("waiting", "1", null, "{}"), 1, step, Cancelled));
        await Assert.ThrowsAsync<AccessDeniedException>(() => child.CancelChildAsync(Cancelled));
        await Assert.ThrowsAsync<AccessDeniedException>(() => parent.ReportChildAsync(new(step, SagaState.Completed, null, []), Cancelled));

        await shop.Sagas.Get(childId).SignalAsync("verdict", new Verdict(false, "Too dear."), cancellationToken: Cancelled);
        Assert.EndsWith("Too dear.", (await saga.WaitAsync(Cancelled)).Failure, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Silo_WithRulesButWithoutTls_DoesNotStartAndNamesTheKey()
    {
        var failure = await Assert.ThrowsAsync<ClusterException>(
            () => _cluster.StartSiloAsync("one", settings: new() { ["Cluster:Access:billing"] = "jobs" }));

        Assert.Contains("set Cluster:Tls, too", failure.Message, StringComparison.Ordinal);
    }

    private static TlsCertificate Open(Dictionary<string, string?> settings) => Credentials(settings, isSilo: false).Current;

    private static TlsCredentials Credentials(Dictionary<string, string?> settings, bool isSilo) =>
        new(TlsSettings.From(Configuration(settings))!, isSilo, TimeProvider.System, NullLogger<TlsCredentials>.Instance);

    private static IConfiguration Configuration(Dictionary<string, string?> settings) =>
        new ConfigurationBuilder().AddInMemoryCollection(settings).Build();

    private AccessFilter Filter() => new(
        AccessRules.From(Configuration(new() { ["Cluster:Access:billing"] = "jobs" }))!,
        Credentials(_certificates.Issue("silo"), isSilo: true),
        Options.Create(new ClusterOptions { ClusterId = "production" }),
        TimeProvider.System);
}
