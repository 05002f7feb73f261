using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Sagas;
using Cluster.Tests.Backup;
using Cluster.Tests.Hosting;
using Cluster.Transactions;
using Orleans.Serialization;

namespace Cluster.Tests.Client;

public sealed class OverloadTests : IAsyncDisposable
{
    private readonly EmbeddedCluster _cluster = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [LongFact]
    public async Task Writes_ThatExpireInTheQueue_SaySo_AndNeverHappen()
    {
        var stall = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await _cluster.StartSiloAsync("silo-1", silo => silo.AddIncomingGrainCallFilter(async call =>
        {
            if (call.MethodName == nameof(IRegisterGateway.ExecuteAsync) && call.Request.GetArgument(0) is RegisterOp[] ops
                && Array.Exists(ops, op => op.Name.StartsWith("many/", StringComparison.Ordinal)))
            {
                await stall.Task;
            }

            await call.Invoke();
        }));
        var registers = (await _cluster.StartClientAsync(client => client.Links = false)).Registers;
        await registers.Get<int>("first").WriteAsync(1, cancellationToken: Token);
        string[] names = [.. Enumerable.Range(0, 3000).Select(number => $"many/{number}")];

        var writes = Array.ConvertAll(names, name => registers.Get<int>(name).WriteAsync(1, cancellationToken: Token).AsTask());
        var failure = await Assert.ThrowsAsync<QuorumUnreachableException>(() => writes[^1]);
        stall.SetResult();
        await Assert.ThrowsAnyAsync<ClusterException>(() => Task.WhenAll(writes));

        Assert.StartsWith("Nothing happened to register 'many/2999'. This process starts", failure.Message, StringComparison.Ordinal);
        var refused = names.Where((_, index) => writes[index].Exception?.InnerException is QuorumUnreachableException
        {
            MayHaveTakenEffect: false,
        });
        Assert.DoesNotContain((await registers.ReadManyAsync<int>(refused, cancellationToken: Token)).Values, read => read.Exists);
    }

    [LongestFact]
    public async Task Transactions_ThatWaitForEachOtherInTheirCode_AllStart()
    {
        const int Count = 1500;
        await _cluster.StartSiloAsync("silo-1");
        var client = await _cluster.StartClientAsync();
        var (started, all) = (0, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));

        await Task.WhenAll(Enumerable.Range(0, Count).Select(_ => client.Transactions.RunAsync(
            _ =>
            {
                if (Interlocked.Increment(ref started) == Count)
                    all.SetResult();
                return all.Task;
            },
            new TransactionOptions { Timeout = TimeSpan.FromMinutes(1) },
            Token)));

        Assert.Equal(Count, started);
    }

    [LongFact]
    public async Task SagaStart_ThatASiloFailsToPlace_IsRepeated_OrHasAnUnknownOutcome()
    {
        var failures = new Queue<Exception>(
        [
            new OperationCanceledException("Message expired before placement could complete"),
            new CodecNotFoundException("Could not find a codec for type Polly.Timeout.TimeoutRejectedException."),
        ]);
        var silo = await _cluster.StartSiloAsync("silo-1", builder => builder.AddSaga<MoveSaga>().AddIncomingGrainCallFilter(call =>
            call is { Grain: ISagaGrain, MethodName: nameof(ISagaGrain.StartAsync) } && failures.TryDequeue(out var failure)
                ? throw failure
                : call.Invoke()));
        var client = await _cluster.StartClientAsync(options => options.AttemptTimeout = TimeSpan.FromMinutes(1));

        Assert.True((await client.Sagas.StartAsync("move", "from-a-client", new Move(0), Token)).IsNew);

        failures.Enqueue(new OperationCanceledException("Message expired before placement could complete"));
        var inSilo = (ClusterClient)silo.Services.GetService(typeof(ClusterClient))!;
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => inSilo.Sagas.StartAsync("move", "from-a-silo", new Move(0), Token));
    }
}
