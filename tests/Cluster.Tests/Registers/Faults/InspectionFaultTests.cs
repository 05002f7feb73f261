using System.Collections.Concurrent;
using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Messages;
using Cluster.Tests.Hosting;

namespace Cluster.Tests.Registers;

public sealed class InspectionFaultTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongestTheory]
    [InlineData(nameof(IReplicaHost.NamesAsync))]
    [InlineData(nameof(IReplicaHost.LookAsync))]
    public async Task List_WhenNoReplicaAnswers_FailsInsteadOfOmittingRegisters(string method)
    {
        await using var cluster = new EmbeddedCluster();
        var registers = await StartAsync(
            cluster, call => call.MethodName == method ? Task.FromException(new TimeoutException()) : call.Invoke());

        var failure = await Assert.ThrowsAsync<QuorumUnreachableException>(() => registers.ListAsync(cancellationToken: Token));

        Assert.Contains("silo-1", failure.Message, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Inspections_WhoseFirstAttemptsAreLost_AreRepeated()
    {
        await using var cluster = new EmbeddedCluster();
        var (seen, end) = (new ConcurrentDictionary<string, bool>(), new TaskCompletionSource());
        var registers = await StartAsync(
            cluster, call => call.Grain is IRegisterInspector && seen.TryAdd(call.MethodName, true) ? end.Task : call.Invoke());
        try
        {
            Assert.Equal("kept", Assert.Single(await registers.ListAsync(cancellationToken: Token)).Name);
            Assert.NotNull(await registers.DescribeAsync("kept", cancellationToken: Token));
            Assert.NotNull(await registers.StatisticsAsync(Token));
            Assert.Equal(3, seen.Count);
        }
        finally
        {
            end.SetCanceled(Token);
        }
    }

    [LongestFact]
    public async Task Watch_WhosePollsTimeOut_WaitsWhileOtherWatchesAreAnswered_AndElseNamesTheSilo()
    {
        await using var cluster = new EmbeddedCluster();
        var (timeouts, isBusy) = (0, true);
        var registers = await StartAsync(cluster, timeout: "00:00:05", filter: call => PollOf(call) switch
        {
            (_, "refused/") => Task.FromException(new ClusterException("Too many prefixes.")),
            ("silo-1", "slow/") when Volatile.Read(ref isBusy) => TimeOutAsync(),
            _ => call.Invoke(),
        });
        var alone = (await cluster.StartClientAsync(settings: new() { ["Cluster:Registers:Timeout"] = "00:00:05" })).Registers;
        await using var answered = registers.WatchPrefixAsync<int>("answered/", cancellationToken: Token).GetAsyncEnumerator(Token);
        Assert.Equal("Listed  0", await PrefixWatchTests.NextAsync(answered));
        var polling = PrefixWatchTests.NextAsync(answered);

        // The slow watch starts first, so it has waited longest when the other two give up.
        var slow = FirstAsync(registers, "slow/");
        await Eventually.TrueAsync(() => Volatile.Read(ref timeouts) > 2, "the slow watch polls");
        var failures = await Task.WhenAll(
            Assert.ThrowsAsync<QuorumUnreachableException>(() => FirstAsync(registers, "refused/")),
            Assert.ThrowsAsync<QuorumUnreachableException>(() => FirstAsync(alone, "slow/")));
        Volatile.Write(ref isBusy, false);

        Assert.Equal(PrefixEventKind.Listed, (await slow).Kind);
        Assert.Equal("The registers under 'refused/' cannot be listed. Too many prefixes.", failures[0].Message);
        Assert.Contains("No answer came from silo-1.", failures[1].Message, StringComparison.Ordinal);
        await registers.Get<int>("answered/end").WriteAsync(1, cancellationToken: Token);
        await polling;

        // The client reports an unanswered call in either way.
        Task TimeOutAsync() => Task.FromException(
            Interlocked.Increment(ref timeouts) % 2 == 0 ? new TimeoutException() : new OutcomeUnknownException("No answer."));
    }

    private static Task<PrefixEvent<int>> FirstAsync(ClusterRegisters registers, string prefix) =>
        registers.WatchPrefixAsync<int>(prefix, cancellationToken: Token).FirstAsync(Token).AsTask();

    private static (string? Silo, string? Prefix) PollOf(IIncomingGrainCallContext call) =>
        call is { Grain: IRegisterInspector, MethodName: nameof(IRegisterInspector.FollowAsync) }
            ? ((string?)call.Request.GetArgument(0), ((PrefixQuestion?)call.Request.GetArgument(1))?.Prefix)
            : default;

    private static async Task<ClusterRegisters> StartAsync(
        EmbeddedCluster cluster, IncomingGrainCallFilterDelegate filter, string timeout = "00:00:45")
    {
        await cluster.StartSiloAsync("silo-1", silo => silo.AddIncomingGrainCallFilter(filter));
        var registers = (await cluster.StartClientAsync(settings: new() { ["Cluster:Registers:Timeout"] = timeout })).Registers;
        await registers.Get<int>("kept").WriteAsync(1, ConsistencyLevel.Eventual, cancellationToken: Token);
        return registers;
    }
}
