using Cluster.Silo.Registers.Protocol;
using Cluster.Simulation.Engine;
using Cluster.TestKit.Histories;

namespace Cluster.Simulation.Registers;

/// <summary>Simulates five silos, two operators and clients under faults. Then heals the faults and checks the history.</summary>
internal sealed partial class RegisterWorld
{
    public const string ConfigurationKey = "configuration";
    private const int SiloCount = 5;
    private static readonly TimeSpan Trouble = TimeSpan.FromSeconds(1.5);
    private static readonly TimeSpan Calm = TimeSpan.FromSeconds(1.5);
    private readonly Dictionary<string, SimulatedNode> _silos = [];
    private readonly Dictionary<string, SimulatedJournal<JournalEntry>> _journals = [];
    private readonly Dictionary<string, ReplicaDisk> _disks = [];
    private readonly Dictionary<string, ReplicaConfiguration> _kept = [];
    private readonly List<RegisterClient> _clients = [];
    private SimulatedNode? _observer;
    private long _proposers;
    private long _values;
    private int _crashes;
    private int _lostDisks;
    private int _partitions;
    private int _lostMaps;
    private readonly bool _isInMemory;
    private int _found;
    private bool _isTroubled = true;

    private RegisterWorld(World world, PlantedFault fault, bool isInMemory, bool losesMap)
    {
        LosesMap = losesMap;
        World = world;
        Fault = fault;
        _isInMemory = isInMemory;
        Store = new SimulatedStore(world);
        Reconfigurations = fault != PlantedFault.None || world.Random.Chance(0.5) ? 0.04 : 0;
    }

    public World World { get; }

    public PlantedFault Fault { get; }

    /// <summary>Whether proposers prepare on their own replica, and clients read from replicas. Other faults show sooner without.</summary>
    public bool SavesRoundTrips => Fault is PlantedFault.None or >= PlantedFault.AcceptsUnprepared;

    /// <summary>How many reads a quorum of votes has answered.</summary>
    public int ReadsByVotes { get; set; }

    /// <summary>Whether the store loses the configuration record once during the run.</summary>
    public bool LosesMap { get; }

    public SimulatedStore Store { get; }

    public double Reconfigurations { get; private set; }

    public List<RegisterEvent> History { get; } = [];

    public VersionBounds Bounds { get; } = new();

    public IReadOnlyCollection<SimulatedNode> Silos => _silos.Values;

    /// <summary>
    /// Runs the simulation for one seed and checks its history. In-memory replicas lose all data in a crash, so a majority of them never
    /// crashes at once.
    /// </summary>
    /// <exception cref="SimulationFailedException">A guarantee does not hold.</exception>
    public static SeedSummary Run(
        World world, PlantedFault fault = PlantedFault.None, bool isInMemory = false, bool losesMap = false, bool forgets = false) =>
        new RegisterWorld(world, fault, isInMemory, losesMap).Run(forgets);

    public SimulatedNode Silo(string name) => _silos[name];

    public long NextProposer() => ++_proposers;

    public long NextValue() => ++_values;

    /// <summary>The newest configuration that a silo has saved with its journal.</summary>
    public ReplicaConfiguration? Kept(string silo) => _kept.GetValueOrDefault(silo);

    public void Keep(string silo, ReplicaConfiguration configuration)
    {
        if (Kept(silo) is not { } kept || configuration.Epoch > kept.Epoch || (configuration.Epoch == kept.Epoch && configuration.IsActive))
            _kept[silo] = configuration;
    }

    public IReadOnlyList<ReplicaMember> ChooseMembers(int count)
    {
        var names = _silos.Keys.ToList();
        while (names.Count > count)
            names.RemoveAt(World.Random.Next(names.Count));
        return [.. names.Select(name => new ReplicaMember(name, _journals[name].Incarnation))];
    }

    /// <summary>Asks the running replicas whether a preempted change was chosen. Returns null if none knows.</summary>
    public bool? Trace(string register, ProposedChange change)
    {
        var known = _silos.Values.Where(silo => silo is { IsUp: true, IsPaused: false })
            .Select(silo => ((SiloProcess)silo.Process!).Trace(register, change)).OfType<bool>().Distinct().ToList();
        if (known.Count > 1)
            throw new SimulationFailedException($"Replicas of {register} disagree about what became of {change}.");
        _found += known.Count;
        return known.Count == 0 ? null : known[0];
    }

    /// <summary>Whether a member has lost its disk since the configuration was made.</summary>
    public bool HasStrangers(ReplicaConfiguration configuration) =>
        configuration.Members.Any(member => _journals[member.Name].Incarnation != member.Incarnation);

    private static EpochEntry EpochOf(SimulatedJournal<JournalEntry> journal) =>
        journal.Durable.OfType<EpochEntry>().LastOrDefault() ?? new EpochEntry(0, 0);

    private SeedSummary Run(bool forgets)
    {
        Build();
        var random = World.Random;
        World.Network.Faults = new NetworkFaults
        {
            Loss = random.Chance(0.5) ? 0.05 : 0,
            Duplication = random.Chance(0.5) ? 0.1 : 0,
            LongDelays = random.Chance(0.5) ? 0.02 : 0,
            LongDelay = TimeSpan.FromMilliseconds(300),
        };
        Store.Faults = new StoreFaults { Failures = 0.05, LostAnswers = 0.05 };
        MakeTrouble();
        if (forgets)
            Forget();
        if (LosesMap)
            World.Schedule(random.Between(TimeSpan.FromMilliseconds(200), Trouble), LoseMap);
        World.RunUntil(Trouble);

        HealFaults();
        World.RunUntil(Trouble + Calm);
        foreach (var client in _clients)
            client.Stop();
        ReadAll();
        World.RunUntil(Trouble + Calm + Calm);
        return Check();
    }

    private void Build()
    {
        for (var index = 1; index <= SiloCount; index++)
        {
            var node = World.AddNode($"silo-{index}");
            var disk = new ReplicaDisk(World);
            (_silos[node.Name], _disks[node.Name], _journals[node.Name]) = (node, disk, disk.Journal);
            node.Start(started => new SiloProcess(this, started, disk));
        }

        for (var index = 1; index <= 2; index++)
            World.AddNode($"operator-{index}").Start(started => new OperatorProcess(this, started));
        _observer = World.AddNode("observer");
        _observer.Start(_ => new ObserverProcess());
        var clients = 3 + World.Random.Next(4);
        for (var client = 0; client < clients; client++)
            _clients.Add(new RegisterClient(this, client));
    }

    private void MakeTrouble() => World.Schedule(World.Random.Between(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(120)), () =>
    {
        if (!_isTroubled)
            return;
        switch (World.Random.Next(8))
        {
            case 0 or 1 or > 6 when _isInMemory:
                LoseDisk();
                break;
            case 0 or 1:
                Crash(World.Random.Pick([.. _silos.Values]));
                break;
            case 2:
                LoseDisk();
                break;
            case 3 or 4:
                Partition();
                break;
            case 5:
                World.Network.Heal();
                break;
            case 6:
                var paused = World.Random.Pick([.. _silos.Values]);
                paused.Pause();
                World.Schedule(World.Random.Between(TimeSpan.FromMilliseconds(10), TimeSpan.FromMilliseconds(200)), paused.Resume);
                break;
            default:
                var share = World.Random.Chance(0.5) ? 1 : 0.4;
                foreach (var silo in _silos.Values.Where(_ => World.Random.Chance(share)))
                    Crash(silo);
                break;
        }

        MakeTrouble();
    });

    private void Crash(SimulatedNode silo)
    {
        if (!silo.IsUp)
            return;
        _crashes++;
        silo.Crash();
        _disks[silo.Name].Crash();
        World.Schedule(World.Random.Between(TimeSpan.FromMilliseconds(5), TimeSpan.FromMilliseconds(250)), () =>
        {
            if (!silo.IsUp)
                silo.Restart();
        });
    }

    private void LoseDisk() => Store.Read(_observer!, ConfigurationKey, (value, _) =>
    {
        if (value is not ReplicaConfiguration configuration || !MayLoseOne(configuration))
            return;

        var silo = _silos[World.Random.Pick(configuration.Members).Name];
        if (!_isTroubled || !silo.IsUp)
            return;
        _lostDisks++;
        Crash(silo);
        _disks[silo.Name].Lose();
        _kept.Remove(silo.Name);
        if (Fault == PlantedFault.VotesWhileEmpty)
            _journals[silo.Name].Append([new EpochEntry(configuration.Epoch, configuration.Epoch)]);
    }, () => { });

    private void LoseMap() => Store.Read(_observer!, ConfigurationKey, (value, eTag) =>
    {
        if (value is null)
            return;
        Store.Write(_observer!, ConfigurationKey, null, eTag, _ => _lostMaps++, LoseMap, LoseMap);
    }, LoseMap);

    private void Partition()
    {
        _partitions++;
        var nodes = World.Nodes.ToList();
        var side = nodes.Where(_ => World.Random.Chance(0.4)).ToArray();
        World.Network.Partition(side, [.. nodes.Except(side)]);
    }

    private void HealFaults()
    {
        _isTroubled = false;
        Reconfigurations = 0;
        World.Network.Heal();
        World.Network.Faults = new NetworkFaults();
        Store.Faults = new StoreFaults();
        foreach (var silo in _silos.Values)
        {
            silo.Resume();
            if (!silo.IsUp)
                silo.Restart();
        }
    }

    private void ReadAll()
    {
        foreach (var register in RegisterClient.Registers)
            new RegisterClient(this, 1000 + Array.IndexOf(RegisterClient.Registers, register)).ReadOnce(register);
    }

    private SeedSummary Check()
    {
        var last = History.Where(e => e.Client >= 1000).ToArray();
        if (last.Length < RegisterClient.Registers.Length || last.Any(e => e.End is null))
        {
            var replicas = string.Join("; ", _silos.Values.Select(silo => silo.Process));
            throw new SimulationFailedException($"After all faults ended, a read got no answer. {replicas}");
        }

        if (LinearizabilityChecker.Check(History) is { } violation)
            throw new SimulationFailedException(violation);
        if (Bounds.Check() is { } tooFarBehind)
            throw new SimulationFailedException(tooFarBehind);
        return new SeedSummary()
            .With("reads behind", Bounds.Behind)
            .With("operations", History.Count(e => e.End is not null))
            .With("unknown", History.Count(e => e.End is null))
            .With("crashes", _crashes)
            .With("lost disks", _lostDisks)
            .With("rollbacks", _rollbacks)
            .With("copies newer than the mark", _recentCopies)
            .With("flipped bits", _flippedBits)
            .With("partitions", _partitions)
            .With("lost maps", _lostMaps)
            .With("overtaken and found", _found)
            .With("reads by votes", ReadsByVotes)
            .With("configurations", _journals.Values.Max(journal => EpochOf(journal).Epoch));
    }
}
