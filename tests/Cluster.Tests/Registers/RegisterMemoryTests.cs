using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Registers.Protocol;
using Cluster.Tests.Locks;

namespace Cluster.Tests.Registers;

/// <summary>Measures the heap, so nothing runs beside it.</summary>
[Collection(nameof(Alone))]
public sealed class RegisterMemoryTests(ITestOutputHelper output)
{
    private const int Count = 100_000;
    private const int NameAndValue = 16 + 100;

    [LongFact]
    public void Register_WrittenOrReplayed_TakesAtMost400BytesBesideNameAndValue_AsTheQuotaCounts()
    {
        var written = Measure(Write);
        Measure(() => new RegisterReplica(1, written.Capture()));
        GC.KeepAlive(written);
    }

    private static RegisterReplica Write()
    {
        var harness = new ProtocolHarness(replicas: 1);
        var now = Garbage.TimeOf(TimeProvider.System.GetUtcNow());
        for (var number = 0; number < Count; number++)
        {
            var name = $"register/{number:d7}";
            var proposer = new RegisterProposer(name, long.MaxValue - number, harness.Configuration) { Clock = () => now };
            proposer.Write(StoredValue.Wrap(new byte[100], null));
            while (proposer.TakeCalls() is [var call])
                proposer.Receive(call.Replica, call.Attempt, harness[call.Replica].Handle(call.Request).Response);
        }

        return harness["silo-1"];
    }

    private RegisterReplica Measure(Func<RegisterReplica> make)
    {
        var before = GC.GetTotalMemory(forceFullCollection: true);
        var replica = make();
        var bytes = (GC.GetTotalMemory(forceFullCollection: true) - before) / Count;

        output.WriteLine($"{bytes - NameAndValue} bytes beside name and value; the quota counts {replica.Bytes / Count - NameAndValue}.");
        Assert.Equal(Count, replica.Weak.All("").Count());
        Assert.InRange(bytes, NameAndValue, NameAndValue + 400);
        Assert.InRange(replica.Bytes / Count, bytes * 0.8, bytes * 1.3);
        return replica;
    }
}
