using System.Security.Cryptography;
using Cluster.Messaging;
using Cluster.Messaging.Hosting;
using Cluster.Security;
using Cluster.Silo.Messaging;
using Cluster.Tests.Hosting;
using Cluster.Tests.Messaging;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Orleans.Serialization;

namespace Cluster.Tests.Security;

/// <summary>Links of silos with <c>Cluster:Tls</c>.</summary>
public sealed class TlsLinkTests : IAsyncDisposable
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(1);

    private readonly TestCertificates _certificates = new();
    private readonly TestCertificates _others = new();
    private readonly EmbeddedCluster _cluster = new();
    private readonly List<IDisposable> _owned = [];
    private Serializer _serializer = null!;

    public async ValueTask DisposeAsync()
    {
        _owned.ForEach(owned => owned.Dispose());
        await _cluster.DisposeAsync();
        _certificates.Dispose();
        _others.Dispose();
    }

    [Fact]
    public async Task Link_WhoseReaderStalls_HoldsNoSenderUp_AndDeliversAll()
    {
        var silo = Listen(_certificates.Issue("silo"));
        using var sent = new ManualResetEventSlim();
        silo.Handle<byte[], byte[]>(LinkKind.LockRequests, (_, bytes) => sent.Wait(MaxWait) ? Task.FromResult(bytes) : null);
        var link = await OpenAsync(silo.Offer, _certificates.Issue("billing"));
        byte[][] messages = [.. Enumerable.Range(0, 14).Select(_ => silo.Encode(RandomNumberGenerator.GetBytes(1 << 20)).ToArray())];

        var answers = Array.ConvertAll(messages, message => link!.AskAsync((byte)LinkKind.LockRequests, message, MaxWait));
        sent.Set();

        Assert.All(
            await Task.WhenAll(answers).OnPoolAsync(), (answer, index) => Assert.True(messages[index].AsSpan().SequenceEqual(answer)));
        Assert.True(Assert.Single(silo.Open).IsFromProgram);
    }

    [Fact]
    public async Task Request_AfterAnIdlePeriod_TimesOutOnTime()
    {
        var (silo, time) = (Listen([]), new FakeTimeProvider());
        silo.Handle<int, int>(LinkKind.LockRequests, (_, _) => new TaskCompletionSource<int>().Task);
        using var links = new Links(_serializer, time, NullLogger<Links>.Instance);
        var link = await links.OpenAsync(() => Task.FromResult(silo.Offer));
        time.Advance(TimeSpan.FromSeconds(3));

        var answer = links.AskAsync(link!, LinkKind.LockRequests, 1, TimeSpan.FromMilliseconds(250));
        time.Advance(TimeSpan.FromMilliseconds(200));
        Assert.False(answer.IsCompleted);
        time.Advance(TimeSpan.FromMilliseconds(100));

        Assert.IsType<TimeoutException>(answer.Exception?.InnerException);
    }

    [Fact]
    public async Task Link_ToASiloWithASecret_NeedsTheSameSecret()
    {
        var silo = Listen(Secret('a', 32));

        Assert.NotNull(await OpenAsync(silo.Offer, Secret('a', 32)));
        Assert.Null(await OpenAsync(silo.Offer, Secret('b', 32)));
        Assert.Null(await OpenAsync(silo.Offer, _certificates.Issue("client")));
        Assert.Contains("at least 32", Assert.Throws<ClusterException>(() => Listen(Secret('a', 31))).Message, StringComparison.Ordinal);

        static Dictionary<string, string?> Secret(char letter, int length) => new() { ["Cluster:Tls:Secret"] = new(letter, length) };
    }

    [Fact]
    public async Task Link_WithTheKeyButWithoutTrust_IsNotOpened()
    {
        var offer = Listen(_certificates.Issue("silo")).Offer!;
        _others.Issue("billing");
        Assert.NotNull(await OpenAsync(offer, _certificates.Issue("billing")));

        Assert.Null(await OpenAsync(offer with { IsEncrypted = false }, settings: null));
        Assert.Null(await OpenAsync(offer, TestCertificates.Settings(_others.File("billing"), _certificates.Issuer)));
        Assert.Null(await OpenAsync(offer, TestCertificates.Settings(_certificates.File("billing"), _others.Issuer)));
    }

    [Fact]
    public async Task Silo_WithRulesForPrograms_TakesLinksOnlyFromSilos()
    {
        var silo = _certificates.Issue("silo");
        var offer = Listen(new(silo) { ["Cluster:Access:billing"] = "viewer" }).Offer;

        Assert.Null(await OpenAsync(offer, _certificates.Issue("billing")));
        Assert.NotNull(await OpenAsync(offer, silo));
    }

    [Fact]
    public void Silo_ThatIsMovingToTls_TakesNoLinks() => Assert.Null(Listen(_certificates.Issue("silo", "Offer")).Offer);

    private Links Listen(Dictionary<string, string?> settings)
    {
        var silo = _cluster.BuildSilo("one", settings: settings);
        _owned.Add(silo);
        _serializer = silo.Services.GetRequiredService<Serializer>();
        silo.Services.GetRequiredService<LinkListener>().Start();
        return silo.Services.GetRequiredService<Links>();
    }

    private Task<Link?> OpenAsync(LinkOffer? offer, Dictionary<string, string?>? settings)
    {
        var time = TimeProvider.System;
        var tls = TlsSettings.From(new ConfigurationBuilder().AddInMemoryCollection(settings).Build()) is { } found
            ? new TlsConnections(
                new TlsCredentials(found, isSilo: false, time, NullLogger<TlsCredentials>.Instance),
                time,
                NullLogger<TlsConnections>.Instance)
            : null;
        var links = new Links(_serializer, time, NullLogger<Links>.Instance, tls);
        _owned.Add(links);
        return links.OpenAsync(() => Task.FromResult(offer));
    }
}
