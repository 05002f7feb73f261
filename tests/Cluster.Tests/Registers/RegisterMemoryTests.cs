using System.Runtime.CompilerServices;
using Cluster.Silo.Registers.Durability;
using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Registers.Protocol;
using Cluster.Silo.Registers.Repair;
using Cluster.Tests.Locks;

namespace Cluster.Tests.Registers;

/// <summary>Measures the heap, so no other test may run in parallel.</summary>
[Collection(nameof(Alone))]
public sealed class RegisterMemoryTests(ITestOutputHelper output)
{
    private const int Count = 100_000;
    private const int NameAndValue = 16 + 100;

    [LongestFact]
    public void Register_WrittenOrReplayed_TakesAtMost400BytesBesideNameAndValue_AsTheQuotaCounts()
    {
        Measure(Write);
        var written = Write();
        Measure(() => new RegisterReplica(1, written.Capture().Select(entry => JournalCodec.Decode(JournalCodec.Encode(0, entry)).Entry)));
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

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static (long Heap, long Counted) Hold(Func<RegisterReplica> make)
    {
        var replica = make();

        // The first listing creates the index of names.
        Assert.Equal(Count, replica.Weak.All(new NameRange(""), _ => true).Count());
        var heap = GC.GetTotalMemory(forceFullCollection: true);
        return (heap, replica.Bytes);
    }

    /// <summary>Timers may still free objects of earlier tests, so a measurement counts only if the heap returns to its size.</summary>
    private void Measure(Func<RegisterReplica> make)
    {
        for (var attempt = 0; attempt < 20; attempt++)
        {
            var before = GC.GetTotalMemory(forceFullCollection: true);
            var (heap, counted) = Hold(make);
            if (Math.Abs(GC.GetTotalMemory(forceFullCollection: true) - before) > 20 * Count)
                continue;

            var bytes = (heap - before) / Count;
            output.WriteLine($"{bytes - NameAndValue} bytes beside name and value; the quota counts {counted / Count - NameAndValue}.");
            Assert.InRange(bytes, NameAndValue, NameAndValue + 400);
            Assert.InRange(counted / Count, bytes * 0.8, bytes * 1.3);
            return;
        }

        Assert.Fail("The heap did not come to rest in 20 attempts.");
    }
}
