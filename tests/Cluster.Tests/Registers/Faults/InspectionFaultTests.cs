using System.Collections.Concurrent;
using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Silo.Registers.Messages;
using Cluster.Tests.Hosting;

namespace Cluster.Tests.Registers;

public sealed class InspectionFaultTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [LongTheory]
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

    private static async Task<ClusterRegisters> StartAsync(EmbeddedCluster cluster, IncomingGrainCallFilterDelegate filter)
    {
        await cluster.StartSiloAsync("silo-1", silo => silo.AddIncomingGrainCallFilter(filter));
        var registers = (await cluster.StartClientAsync(settings: new() { ["Cluster:Registers:Timeout"] = "00:00:45" })).Registers;
        await registers.Get<int>("kept").WriteAsync(1, ConsistencyLevel.Eventual, cancellationToken: Token);
        return registers;
    }
}
