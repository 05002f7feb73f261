using Cluster.Messaging.Hosting;
using Cluster.Tests.Hosting;
using Cluster.Transactions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Cluster.Tests.Transactions;

public interface IParrot : IGrainWithStringKey
{
    Task<string> EchoAsync(string text, int times);

    Task<object> MakeUnserializableAsync();
}

/// <summary>A client's calls in a transaction go over a link, and mean the same as through a gateway.</summary>
public sealed class DirectCallTests(DirectCallTests.Linked cluster) : IClassFixture<DirectCallTests.Linked>
{
    private const string User = "user";
    private const string Replace = "replace";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private IParrot Echo => cluster.Client.Grains.GetGrain<IParrot>("echo");

    [LongFact]
    public async Task Call_OverALink_PassesAllFiltersOnce_WithItsRequestContext()
    {
        RequestContext.Set(User, "ada");

        await cluster.LinkAsync(async () => Assert.Equal("call, client, silo for ada", await Echo.EchoAsync("call", 1)));
    }

    [LongFact]
    public async Task Exceptions_OverALink_ReachTheCaller()
    {
        await cluster.LinkAsync(() => Echo.EchoAsync("", 1));

        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(() => RunAsync(() => Echo.EchoAsync("", -1)));
        await Assert.ThrowsAsync<Orleans.Serialization.CodecNotFoundException>(() => RunAsync(Echo.MakeUnserializableAsync));
    }

    [LongestFact]
    public async Task LargeRequestsAndResponses_TakeTheGateway()
    {
        var large = cluster.Client.Grains.GetGrain<ILargeParrot>("large");
        await cluster.LinkAsync(() => large.RepeatAsync("x", 1));
        var before = cluster.DirectCalls;

        Assert.Equal(100_000, (await RunAsync(() => large.RepeatAsync(new string('x', 100_000), 1))).Length);
        Assert.Equal(before, cluster.DirectCalls);
        Assert.Equal(5_000_000, (await RunAsync(() => large.RepeatAsync("x", 5_000_000))).Length);
    }

    [LongFact]
    public async Task Write_WhoseResultAnOutgoingFilterReplaces_StillCommits()
    {
        var account = cluster.Client.Grains.GetGrain<IAccountGrain>("replaced in the client");
        RequestContext.Set(Replace, "client");

        await cluster.Client.Transactions.RunAsync(_ => account.AddAsync(5), cancellationToken: Token);

        RequestContext.Clear();
        Assert.Equal(5, await RunAsync(account.BalanceAsync));
    }

    [LongFact]
    public async Task Write_WhoseResponseAnOuterIncomingFilterReplaces_FailsTheTransaction()
    {
        var account = cluster.Client.Grains.GetGrain<IAccountGrain>("replaced in the silo");
        RequestContext.Set(Replace, "silo");

        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(
            () => cluster.Client.Transactions.RunAsync(_ => account.AddAsync(5), cancellationToken: Token));

        Assert.Contains("Register the silo's incoming filters after AddCluster()", refusal.Message, StringComparison.Ordinal);
    }

    private Task<T> RunAsync<T>(Func<Task<T>> call) =>
        cluster.Client.Transactions.RunAsync(_ => call(), new TransactionOptions { Timeout = TimeSpan.FromMinutes(1) }, Token);

    public sealed class Linked : IAsyncLifetime
    {
        private readonly EmbeddedCluster _cluster = new();
        private IHost _silo = null!;

        public ClusterClient Client { get; private set; } = null!;

        public long DirectCalls => _silo.Services.GetRequiredService<Links>().Received(LinkKind.GrainCalls);

        public async ValueTask InitializeAsync()
        {
            _silo = await _cluster.StartSiloAsync("silo-1", silo =>
            {
                silo.Services.Insert(0, ServiceDescriptor.Singleton<IIncomingGrainCallFilter>(new Filter("silo")));
                silo.Services.AddSingleton<IOutgoingGrainCallFilter>(new Filter("wrong side"));
            });
            var host = await _cluster.StartHostAsync(
                builder => builder.Services.AddCluster(builder.Configuration).AddSingleton<IOutgoingGrainCallFilter>(new Filter("client")));
            Client = host.Services.GetRequiredService<ClusterClient>();
        }

        public Task LinkAsync(Func<Task> call) => Eventually.TrueAsync(
            async () =>
            {
                var before = DirectCalls;
                await Client.Transactions.RunAsync(_ => call());
                return DirectCalls > before;
            },
            "calls take the link");

        public ValueTask DisposeAsync() => _cluster.DisposeAsync();
    }

    private sealed class Filter(string side) : IIncomingGrainCallFilter, IOutgoingGrainCallFilter
    {
        public Task Invoke(IIncomingGrainCallContext context) => FilterAsync(context);

        public Task Invoke(IOutgoingGrainCallContext context) => FilterAsync(context);

        private async Task FilterAsync(IGrainCallContext context)
        {
            if (context.MethodName == nameof(IParrot.EchoAsync))
                context.Request.SetArgument(0, $"{context.Request.GetArgument(0)}, {side}");
            var replaces = context.MethodName == nameof(IAccountGrain.AddAsync) && Equals(RequestContext.Get(Replace), side);
            await context.Invoke();
            if (replaces)
                context.Result = null;
        }
    }
}

public interface ILargeParrot : IGrainWithStringKey
{
    Task<string> RepeatAsync(string text, int times);
}

internal sealed class Parrot : Grain, IParrot, ILargeParrot
{
    public async Task<string> EchoAsync(string text, int times) => $"{await RepeatAsync(text, times)} for {RequestContext.Get("user")}";

    public Task<string> RepeatAsync(string text, int times) => Task.FromResult(string.Concat(Enumerable.Repeat(text, times)));

    public Task<object> MakeUnserializableAsync() => Task.FromResult<object>(new System.Text.StringBuilder());
}
