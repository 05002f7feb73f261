using Cluster.Data;
using Cluster.Learning.Protocol;
using Cluster.Sagas;
using Cluster.Streams;
using Cluster.Tests.Streams;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Hosting;

/// <summary>Calls from inside a silo are not retried, so they show every call that Orleans rejects.</summary>
[Collection(nameof(StreamSilos))]
public sealed class DeactivationTests(StreamSilos silos)
{
    private readonly IGrainFactory _grains = silos.Silos[0].Services.GetRequiredService<IGrainFactory>();
    private readonly string _name = Guid.NewGuid().ToString("N");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongFact]
    public Task UnknownStream_AskedByManyAtOnce_AnswersAll() => AssertUnknownAsync<IStreamGrain, StreamStatus>(
        stream => stream.GetStatusAsync(Token));

    [LongFact]
    public Task UnknownJob_AskedByManyAtOnce_AnswersAll() => AssertUnknownAsync<IJobGrain, JobStatus>(
        job => job.GetStatusAsync(TimeSpan.Zero, Token));

    [LongFact]
    public Task UnknownSaga_AskedByManyAtOnce_AnswersAll() => AssertUnknownAsync<ISagaGrain, SagaStatus>(
        saga => saga.GetStatusAsync(null, TimeSpan.Zero, Token));

    [LongFact]
    public async Task ModelPiece_ReadByManyAtOnce_AnswersAll()
    {
        var piece = _grains.GetGrain<IModelPieceGrain>(_name);
        await piece.WriteAsync([1, 2, 3], Token);

        Assert.All(await CallTogetherAsync(piece, () => piece.ReadAsync(Token)), bytes => Assert.Equal([1, 2, 3], bytes));
    }

    private async Task AssertUnknownAsync<TGrain, TStatus>(Func<TGrain, Task<TStatus?>> ask)
        where TGrain : IGrainWithStringKey
        where TStatus : class
    {
        var grain = _grains.GetGrain<TGrain>(_name);
        Assert.All(await CallTogetherAsync(grain, () => ask(grain)), Assert.Null);
    }

    /// <summary>Makes many calls at once, then waits until the grain has left the silo's memory.</summary>
    private async Task<T[]> CallTogetherAsync<T>(IGrain grain, Func<Task<T>> call)
    {
        var answers = await Task.WhenAll(Enumerable.Range(0, 64).Select(_ => call()));
        await Eventually.GivesAsync(
            () => _grains.GetGrain<IManagementGrain>(0).GetDetailedGrainStatistics(),
            active => active.All(activation => activation.GrainId != grain.GetGrainId()));
        return answers;
    }
}
