using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Registers.Protocol;
using Cluster.Simulation.Engine;
using Cluster.TestKit.Histories;

namespace Cluster.Simulation.Registers.Sweeps;

/// <summary>
/// Simulates four silos under faults, three of which replicate a shard. Clients write, delete and expire registers at strong and weaker
/// levels. The master starts and abandons sweeps, and changes members. This class acts as both the master and the clients.
/// </summary>
internal sealed class SweepWorld : ISimulatedProcess
{
    /// <summary>Names with an "s" get strong writes, and names with a "w" get weaker writes.</summary>
    public static readonly string[] Registers = ["s1", "s2", "s3", "w1", "w2", "sw"];

    public static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private static readonly TimeSpan Trouble = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Calm = TimeSpan.FromSeconds(1);

    private readonly Dictionary<string, (SimulatedNode Node, SimulatedJournal<JournalEntry> Journal)> _silos = [];
    private readonly Dictionary<string, long> _leftOutOf = [];
    private readonly HashSet<string> _joined = [];
    private readonly SimulatedNode _master;
    private ReplicaConfiguration _configuration;
    private SeedSummary _summary = new();
    private TimeSpan _changedAt;
    private long _numbers;
    private bool _isTroubled = true;

    private SweepWorld(World world, SweepFault fault)
    {
        (World, Fault) = (world, fault);
        foreach (var name in new[] { "silo-1", "silo-2", "silo-3", "silo-4" })
        {
            var (node, journal) = _silos[name] = (world.AddNode(name), new SimulatedJournal<JournalEntry>(world));
            node.Start(started => new SweepSilo(this, started, journal));
        }

        _configuration = ReplicaConfiguration.First(ChooseMembers());
        _master = world.AddNode("master");
        _master.Start(_ => this);
    }

    public World World { get; }

    public SweepFault Fault { get; }

    public SweepHistory History { get; } = new();

    public long Now => Garbage.TimeOf(Start + World.Now);

    private SeededRandom Random => World.Random;

    private bool HaveAllJoined => _joined.Count == _configuration.Members.Count;

    /// <exception cref="SimulationFailedException">A guarantee does not hold.</exception>
    public static SeedSummary Run(World world, SweepFault fault = SweepFault.None) => new SweepWorld(world, fault).Run();

    public SimulatedNode Node(string name) => _silos[name].Node;

    public long NextNumber() => ++_numbers;

    public void Count(JournalEntry entry)
    {
        if (entry is ForgottenEntry or InstalledEntry { State.IsInitial: true })
            Count(entry is ForgottenEntry ? "weaker removed" : "strong removed");
    }

    public void Receive(SimulatedNode from, object message)
    {
        if (message is not JoinedMessage joined || joined.Epoch != _configuration.Epoch || !IsMember(joined.Replica))
            return;
        _joined.Add(joined.Replica);
        if (!_configuration.IsActive && (_configuration.SweepBefore is null ? _joined.Count >= _configuration.Quorum : HaveAllJoined))
            Change(_configuration.Activate());
    }

    private SeedSummary Run()
    {
        World.Network.Faults = new NetworkFaults
        {
            Loss = Random.Chance(0.5) ? 0.05 : 0,
            Duplication = Random.Chance(0.5) ? 0.1 : 0,
            LongDelays = Random.Chance(0.7) ? 0.03 : 0,
            LongDelay = TimeSpan.FromMilliseconds(500),
        };
        Every(5, 20, LookAfter);
        Every(1, Random.Pick([10, 30, 80]), () => When(_isTroubled, Call));
        Every(40, 200, () => When(_isTroubled, MakeTrouble));
        World.RunUntil(Trouble);

        _isTroubled = false;
        World.Network.Heal();
        World.Network.Faults = new NetworkFaults();
        RunUntilCalm();
        Change(_configuration.Sweeping(Now + 100_000));
        RunUntilCalm();
        foreach (var register in Registers)
            Silo(_configuration.Members[0].Name).Begin(new StrongCall(register, null, World.Now), null);
        RunUntilCalm();
        Check();
        return _summary.With("done", History.Strong.Count(call => call.End is not null)).With("weaker", History.Weak.Count);
    }

    /// <summary>Competing proposers on slow disks can take seconds to finish.</summary>
    private void RunUntilCalm()
    {
        for (var rounds = 0; rounds < 60; rounds++)
        {
            World.RunUntil(World.Now + Calm);
            if (HaveAllJoined && _silos.Keys.All(name => Silo(name).IsIdle))
                return;
        }

        throw new SimulationFailedException("After all faults ended, a member did not catch up or an operation did not end.");
    }

    private void Check()
    {
        History.CheckStrong();
        var replicas = _configuration.Members.Select(member => Silo(member.Name).Replica).ToList();
        foreach (var (register, replica) in Registers.SelectMany(register => replicas.Select(replica => (register, replica))))
            History.CheckWeak(register, replica.Weak[replica.Weak.KeyOf(register)].Value, Lasts);
        if (replicas.DistinctBy(replica => replica.Weak.Tree.Root).Count() > 1)
            throw new SimulationFailedException("The members differ in the end.");
        if (replicas.Find(replica => replica.GarbageBytes(Now) > 0) is { } untidy)
            throw new SimulationFailedException($"The last sweep left garbage: {string.Join("; ", untidy.Capture())}.");

        bool Lasts(WeakWrite write) =>
            _configuration.Members.Contains(write.Member) && write.Epoch > _leftOutOf.GetValueOrDefault(write.Member.Name);
    }

    private static void When(bool condition, Action action)
    {
        if (condition)
            action();
    }

    private void Every(int least, int most, Action action) =>
        World.Schedule(Random.Between(TimeSpan.FromMilliseconds(least), TimeSpan.FromMilliseconds(most)), () =>
        {
            action();
            Every(least, most, action);
        });

    private void Count(string what) => _summary = _summary.With(what, 1);

    private SweepSilo Silo(string name) => (SweepSilo)Node(name).Process!;

    private bool IsMember(string name) => _configuration.Members.Contains(new ReplicaMember(name, _silos[name].Journal.Incarnation));

    private List<ReplicaMember> ChooseMembers()
    {
        var left = Random.Pick([.. _silos.Keys]);
        return [.. _silos.Where(silo => silo.Key != left).Select(silo => new ReplicaMember(silo.Key, silo.Value.Journal.Incarnation))];
    }

    private void LookAfter()
    {
        var isSweep = _configuration.SweepBefore is not null;
        if (!_configuration.Members.All(member => IsMember(member.Name)))
            Change(_configuration.Next(ChooseMembers()));
        else if (!_configuration.IsActive && isSweep && _isTroubled && (Random.Chance(0.03) || World.Now - _changedAt > Calm / 4))
            Change(_configuration.Next(_configuration.Members));
        else if (_configuration.IsActive && _isTroubled && Random.Chance(0.03))
            Change(_configuration.Next(ChooseMembers()));
        else if (_configuration.IsActive && _isTroubled && HaveAllJoined && Random.Chance(0.2))
            Change(_configuration.Sweeping(Now + Random.Pick([-100_000, 0, 50_000])));
        else
            Announce();
    }

    private void Change(ReplicaConfiguration next)
    {
        if (_configuration is { SweepBefore: not null, IsActive: false })
            Count(next.IsActive ? "sweeps" : "sweeps given up");
        if (next.Epoch != _configuration.Epoch)
            _joined.Clear();
        (_configuration, _changedAt) = (next, World.Now);
        World.Trace($"{next} of {string.Join(' ', next.Members.Select(member => member.Name))}");
        Announce();
    }

    private void Announce()
    {
        foreach (var (name, (node, _)) in _silos)
        {
            if (!IsMember(name))
                _leftOutOf[name] = _configuration.Epoch;
            World.Network.Send(_master, node, _configuration);
        }
    }

    private void Call()
    {
        var register = Random.Pick(Registers);
        var node = Node(Random.Chance(0.5) ? "silo-1" : Random.Pick([.. _silos.Keys]));
        var stored = Random.Next(5) switch
        {
            < 2 => null,
            2 => StoredValue.Wrap(BitConverter.GetBytes(NextNumber()), Start.AddDays(-1)),
            _ => StoredValue.Wrap(BitConverter.GetBytes(NextNumber()), Random.Chance(0.5) ? null : Start.AddDays(1)),
        };
        if (node is not { IsUp: true, IsPaused: false })
            return;
        if (register[0] == 'w' || (register == "sw" && Random.Chance(0.5)))
            Silo(node.Name).Write(register, stored);
        else
            Silo(node.Name).Begin(new StrongCall(register, Random.Chance(0.5) ? null : SweepHistory.NumberOf(stored), World.Now), stored);
    }

    private void MakeTrouble()
    {
        var (node, journal) = _silos[Random.Pick([.. _silos.Keys])];
        var lasts = Random.Between(TimeSpan.FromMilliseconds(5), TimeSpan.FromMilliseconds(400));
        var kind = Random.Next(6);
        if (kind < 2)
        {
            World.Network.Partition([node], [.. World.Nodes.Where(other => other != node)]);
            World.Schedule(lasts, World.Network.Heal);
        }
        else if (kind == 2 && node.IsUp)
        {
            node.Pause();
            World.Schedule(lasts, node.Resume);
        }
        else if (node.IsUp)
        {
            node.Crash();
            journal.Crash();

            // Only one replica may lose data at a time.
            if (kind == 3 && _configuration.IsActive && HaveAllJoined && _configuration.Members.All(member => IsMember(member.Name)))
                journal.LoseDisk();
            World.Schedule(lasts / 4, node.Restart);
        }
    }
}
