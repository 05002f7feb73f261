using Cluster.Messaging.Hosting;
using Cluster.Tests.Learning;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Hosting;
using Orleans.Runtime.Placement;

namespace Cluster.Tests.Messaging;

[Collection(nameof(SmallMessageCluster))]
public sealed class MessageLimitTests(SmallMessageCluster small)
{
    private const int Fits = SmallMessageCluster.MessageBytes - 100;
    private const int TooMany = SmallMessageCluster.MessageBytes + 1;

    [LongTheory]
    [InlineData(TooMany, 0, false)]
    [InlineData(0, TooMany, false)]
    [InlineData(TooMany, 0, true)]
    [InlineData(0, TooMany, true)]
    public async Task Call_TooLarge_FailsWithItsSize_AndOtherCallsGoOn(int request, int response, bool isFromASilo)
    {
        var silos = small.Cluster.Silos;
        var grains = isFromASilo ? silos.Silos[0].ServiceProvider.GetRequiredService<IGrainFactory>() : silos.Client;
        RequestContext.Set(IPlacementDirector.PlacementHintKey, silos.Silos[1].SiloAddress);
        var grain = grains.GetGrain<ISizedGrain>(Guid.NewGuid());

        var (before, large, after) = (Call(Fits, Fits), Call(request, response), Call(Fits, Fits));

        var error = await Assert.ThrowsAsync<MessageTooLargeException>(() => large);
        Assert.Matches("has 262,... bytes, and a message can have 262,144", error.Message);
        Assert.Equal((Fits, Fits), ((await before).Length, (await after).Length));

        Task<byte[]> Call(int sent, int answered) => grain.AnswerAsync(new byte[sent], answered);
    }
}

public interface ISizedGrain : IGrainWithGuidKey
{
    Task<byte[]> AnswerAsync(byte[] request, int length);
}

public sealed class SizedGrain : Grain, ISizedGrain
{
    public Task<byte[]> AnswerAsync(byte[] request, int length) => Task.FromResult(new byte[length]);
}

/// <summary>Two silos and a client whose messages and models have small limits.</summary>
public sealed class SmallMessageCluster : IAsyncLifetime
{
    public const int MessageBytes = 256 << 10;

    internal LearningCluster Cluster { get; private set; } = null!;

    public async ValueTask InitializeAsync() => Cluster = await LearningCluster.StartAsync(
        2,
        silo => silo.AddClusterLearning(learning => learning.ModelBytes = 8 << 20)
            .Configure<SiloMessagingOptions>(messaging => messaging.MaxMessageBodySize = MessageBytes),
        configureClient: client =>
        {
            MessageLimit.AddToClient(client.Services);
            client.Configure<ClientMessagingOptions>(messaging => messaging.MaxMessageBodySize = MessageBytes);
        });

    public ValueTask DisposeAsync() => Cluster.DisposeAsync();
}

[CollectionDefinition(nameof(SmallMessageCluster))]
public sealed class SmallMessageClusterCollection : ICollectionFixture<SmallMessageCluster>;
