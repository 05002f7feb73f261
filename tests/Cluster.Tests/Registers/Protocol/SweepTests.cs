using Cluster.Silo.Registers.Configuration;
using Cluster.Silo.Registers.Convergent;
using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Registers.Messages;
using Cluster.Silo.Registers.Protocol;
using Microsoft.Extensions.Time.Testing;

namespace Cluster.Tests.Registers;

/// <summary>Tests the steps of transfers and sweeps, and when the master starts them.</summary>
public sealed class SweepTests
{
    private static readonly ReplicaMember[] Members = [new("silo-1", 1), new("silo-2", 2), new("silo-3", 3)];
    private static readonly byte[] Value = StoredValue.Wrap(new byte[100], null)!;

    private readonly ProtocolHarness _harness = new();
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void Sweep_WhileARegisterIsCreated_LeavesNoOutcomeUnknown()
    {
        var proposer = new RegisterProposer("r", 7, _harness.Configuration) { Clock = () => 2000 };
        var write = proposer.Write(Value);
        Deliver(proposer);

        // The proposal is in flight when the replicas are sealed.
        var sweep = Sweep(before: 1000);
        Deliver(proposer);
        proposer.Configure(sweep);
        while (Deliver(proposer))
            Assert.NotEqual(RegisterOutcome.Unknown, write.Outcome);

        Assert.Equal(new Carstamp(sweep.Origin, 0, 1), write.Result!.Version);
    }

    [Fact]
    public void StrongWrite_BegunDuringASweep_BuriesAnEarlierWeakerWrite()
    {
        var proposer = _harness.AddProposer();
        _harness.RunUntilDone(proposer.Write(Value));
        var (sweep, weak) = (Sweep(before: 0), _harness["silo-1"].Weak);
        var earlier = new WeakVersion(weak.Over(weak["vr"], default), new HybridTime(1, 0, 1));
        weak.Merge("vr", ConvergentState.Of(new LastWriterWins(earlier, Value)));

        // The proposer still leads under the old configuration.
        var write = proposer.Write(Value);
        _harness.RunRound();
        proposer.Configure(sweep);
        _harness.RunUntilDone(write);
        _harness.RunRound();

        Assert.Equal(new WeakVersion(write.Result!.Version, default), weak["vr"].Value!.Version);
    }

    [Fact]
    public void Session_ThatSawAWriteFromAcrossASweep_IsNotAnsweredByAReplicaThatMissedIt()
    {
        var proposer = _harness.AddProposer();
        _harness.RunUntilDone(proposer.Write(Value));
        var next = Activate(Sweep(before: 0).Next(Members));
        var write = proposer.Write(Value);
        _harness.RunRound();
        _harness.Cut.Add("silo-3");
        proposer.Configure(next);
        _harness.RunUntilDone(write);
        _harness.RunRound();

        var (seen, missed) = (new WeakVersion(write.Result!.Version, default), _harness["silo-3"].Weak);
        Assert.True(seen < missed.Floor);
        Assert.True(_harness["silo-1"].Weak.HasReached("vr", seen));
        Assert.False(missed.HasReached("vr", seen));
        Assert.True(missed.HasReached("vremoved", seen));
    }

    [Fact]
    public void Sweep_KeepsWhatLivesOrWasDeletedLately_AndTheTreeOfWhatIsLeft()
    {
        var expiring = StoredValue.Wrap([1], DateTimeOffset.UnixEpoch.AddSeconds(2));
        (string Name, byte[]? Value, long At)[] registers =
            [("lives", Value, 1), ("expires", expiring, 1), ("lately", null, 1_500_000), ("deleted", null, 1)];
        var expected = new RegisterReplica(1, []);
        foreach (var (name, value, at) in registers)
        {
            var held = new Versioned(new Carstamp(0, 0, 1), new OperationId(1, at), value);
            _harness["silo-2"].Handle(new StoreRequest(1, name, held));
            if (name != "deleted")
                expected.Replay(new MergedEntry($"v{name}", ConvergentState.Of(held.Version, value)));
        }

        var sweep = Sweep(before: 1_000_000);

        foreach (var replica in Members.Select(member => _harness[member.Name]))
        {
            replica.Notice("silo-1", sweep);
            Assert.Equal(["expires", "lately", "lives"], replica.Registers.Select(register => register.Key));
            Assert.Equal(new Carstamp(sweep.Origin, 0, 0), replica.Peek("deleted").Current.Version);
            Assert.Equal(expected.Weak.Tree.Root, replica.Weak.Tree.Root);
        }
    }

    [Fact]
    public void Transfer_BetweenReplicasThatAlmostAgree_SendsOnlyWhatDiffers()
    {
        for (var number = 0; number < 20_000; number++)
        {
            var store = new StoreRequest(1, $"r{number}", new Versioned(new Carstamp(0, 0, 1), default, Value));
            foreach (var member in Members.Skip(number == 77 ? 1 : 0))
                _harness[member.Name].Handle(store);
        }

        var transfer = Transfer("silo-1", _harness.Configuration.Next(Members));
        var installed = _harness["silo-1"].Install(transfer).Entries.OfType<InstalledEntry>();

        Assert.InRange(transfer.Merged.Registers.Count, 1, 20);
        Assert.Equal("r77", Assert.Single(installed).Register);
        Assert.Equal(20_000, _harness["silo-1"].Names("r").Length);
    }

    [Fact]
    public void Transfer_AfterOneThatFoundNoDifference_SendsALaterWrite()
    {
        Store(Members, epoch: 1, step: 1);
        var same = _harness.Configuration.Next(Members);
        foreach (var member in Members)
            _harness[member.Name].Install(Transfer(member.Name, same));
        Store(Members[1..], same.Epoch, step: 2);

        _harness["silo-1"].Install(Transfer("silo-1", same.Activate().Next(Members)));

        Assert.Equal(2, _harness["silo-1"].Peek("r").Current.Version.Step);

        void Store(ReplicaMember[] members, long epoch, long step) => Array.ForEach(members, member =>
            _harness[member.Name].Handle(new StoreRequest(epoch, "r", new Versioned(new Carstamp(0, 0, step), default, Value))));
    }

    [Fact]
    public void Master_BesideAFullOrSilentSilo_SweepsNothing()
    {
        var (planner, map) = (new SweepPlanner(TimeSpan.FromSeconds(30), _time), Map());

        Assert.Empty(Amend(planner, map, Status(0, 1), Status(1, 1), Status(2, 1) with { ShardsToSweep = null }));
        Assert.Empty(Amend(planner, map, Status(0, 1), Status(1, 1)));
        Assert.NotNull(Assert.Single(Amend(planner, map, Status(0, 1), Status(1, 1), Status(2, 1))).Value.SweepBefore);
    }

    [Fact]
    public void Master_ActivatesASweepOnlyWithAllMembers_AndGivesItUpWithoutOne()
    {
        var planner = new SweepPlanner(TimeSpan.FromSeconds(30), _time);
        var map = new RegisterMap(2, [Map().Shards[0].Sweeping(1)]);

        Assert.Empty(Amend(planner, map, Status(0, 2), Status(1, 2), Status(2, 1)));
        Assert.True(Amend(planner, map, Status(0, 2), Status(1, 2), Status(2, 2))[0].IsActive);
        Assert.Equal((3, null), Amend(planner, map, Status(0, 2), Status(1, 2))[0] is var next ? (next.Epoch, next.SweepBefore) : default);
        _time.Advance(TimeSpan.FromSeconds(10));
        Assert.Equal(3, Amend(planner, map, Status(0, 2), Status(1, 2), Status(2, 1))[0].Epoch);
    }

    private static RegisterMap Map() => new(1, [ReplicaConfiguration.First(Members).Activate()]);

    private static ReplicaHostStatus Status(int silo, long complete) =>
        new(Members[silo].Name, Members[silo].Incarnation, 0, null, false, [complete], [complete], [0], [complete], ShardsToSweep: [0]);

    /// <summary>The changes of a master that would activate any configuration by a quorum.</summary>
    private static Dictionary<int, ReplicaConfiguration> Amend(SweepPlanner sweeps, RegisterMap map, params ReplicaHostStatus[] present)
    {
        var changes = new Dictionary<int, ReplicaConfiguration>();
        if (!map.Shards[0].IsActive)
            changes[0] = map.Shards[0].Activate();
        sweeps.Amend(changes, map, new RegisterPlanner(3, present, new HashSet<string>(), map.Zones), silos: 3);
        return changes;
    }

    private bool Deliver(RegisterProposer proposer)
    {
        var calls = proposer.TakeCalls();
        foreach (var call in calls)
            proposer.Receive(call.Replica, call.Attempt, _harness[call.Replica].Handle(call.Request).Response);
        return calls.Length > 0;
    }

    private ReplicaConfiguration Sweep(long before) => Activate(_harness.Configuration.Sweeping(before));

    private ReplicaConfiguration Activate(ReplicaConfiguration configuration)
    {
        foreach (var member in Members)
            _harness[member.Name].Install(Transfer(member.Name, configuration));
        return configuration.Activate();
    }

    private StateTransfer Transfer(string to, ReplicaConfiguration configuration)
    {
        var transfer = _harness[to].Join(to, configuration).Response!;
        while (!transfer.IsComplete)
        {
            foreach (var (source, request) in transfer.Outstanding.ToList())
                Assert.True(transfer.TryAdd(source, request, _harness[source].Fetch(request).Response));
        }

        return transfer;
    }
}
