using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Registers.Watching;
using Cluster.Silo.Registers.Hosting;
using Cluster.Silo.Registers.Protocol;
using Cluster.Silo.Registers.Watching;
using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Registers.Prefixes;

internal enum PrefixFault
{
    None,
    TrustsOneReplica,
    ForgetsOpenChanges,
    FeedsOnlyCommits,
    ReliesOnTombstones,
    IgnoresEpochs,
    IgnoresExpiry,
    IgnoresRestarts,
}

/// <summary>
/// A watcher and the feeds of three replicas. The registers are a model of what the strong protocol allows: a change takes effect once
/// two replicas have accepted it, any commit may be lost, and a strong read returns what has taken effect.
/// </summary>
internal sealed class PrefixWorld
{
    private static readonly string[] Names = [.. Enumerable.Range(0, 8).Select(number => $"p/{number}")];
    private static readonly int[] Shards = [.. Enumerable.Range(0, RegisterShards.Durable)];
    private static readonly TimeSpan FaultsEnd = TimeSpan.FromSeconds(6);

    private readonly World _world;
    private readonly PrefixFault _fault;
    private readonly Replica[] _replicas;
    private readonly PrefixFollower _follower = new("p/", RegisterDurability.Durable);
    private readonly Dictionary<string, Versioned> _truth = Names.ToDictionary(name => name, _ => Versioned.Nothing);
    private readonly Dictionary<string, RegisterVersion> _view = [];
    private Dictionary<string, Versioned>? _atStart;
    private SeedSummary _summary = new();
    private long _epoch = 1;
    private long _steps;

    private PrefixWorld(World world, PrefixFault fault)
    {
        (_world, _fault) = (world, fault);
        _replicas = [new("a"), new("b"), new("c")];
        foreach (var replica in _replicas)
            Start(replica);
    }

    private SeededRandom Random => _world.Random;

    private DateTimeOffset Clock => DateTimeOffset.UnixEpoch + _world.Now;

    private List<Replica> Up => [.. _replicas.Where(replica => replica.IsUp)];

    public static SeedSummary Run(World world, PrefixFault fault = PrefixFault.None) => new PrefixWorld(world, fault).Run();

    private static TimeSpan Ms(double milliseconds) => TimeSpan.FromMilliseconds(milliseconds);

    private SeedSummary Run()
    {
        for (var write = 0; write < 40; write++)
            Within(FaultsEnd, () => Propose(Random.Pick(Names)));
        for (var blow = Random.Next(4); blow > 0; blow--)
            Within(FaultsEnd, () => Crash(Random.Pick(_replicas)));
        for (var blow = Random.Next(3); blow > 0; blow--)
            Within(FaultsEnd, () => Reconfigure(isRestore: Random.Chance(0.5)));
        for (var blow = 0; blow < 3; blow++)
            Within(FaultsEnd, () => Random.Pick(_replicas).Feed.Age());
        Within(FaultsEnd, () =>
        {
            _atStart = new(_truth);
            Array.ForEach(_replicas, Ask);
            Read();
        });

        _world.RunUntil(FaultsEnd * 3);
        foreach (var (name, held) in _truth)
        {
            RegisterVersion? last = StoredValue.Unwrap(held.Value, Clock) is null ? null : held.Version.ToVersion();
            if ((_view.TryGetValue(name, out var seen) ? seen : null) != last)
                throw new SimulationFailedException($"The last value of {name} is lost: it is at {held.Version}, the watcher at {seen}.");
        }

        return _atStart is null ? _summary : throw new SimulationFailedException("The listing never ended.");
    }

    private void Within(TimeSpan most, Action action) => _world.Schedule(Random.Between(TimeSpan.Zero, most), action);

    private void Count(string what) => _summary = _summary.With(what, 1);

    private Versioned Next(byte[]? value) => new(new Carstamp(0, 0, ++_steps), default, value);

    private void Propose(string name)
    {
        var value = Random.Chance(0.35) ? null : StoredValue.Wrap([1], Random.Chance(0.3) ? Clock + Ms(Random.Next(3000)) : null);
        var (over, epoch, first) = (_truth[name], _epoch, Random.Pick(Up));
        var open = RegisterState.Initial with { Current = over, Accepted = new Proposal(default, over.Version, Next(value), false) };
        Put(first, name, open);
        Within(Ms(600), () =>
        {
            if (Random.Chance(0.1) || _truth[name] != over || _epoch != epoch || first.States.GetValueOrDefault(name) != open)
                return;
            var second = Random.Pick(Up.FindAll(replica => replica != first));
            Put(second, name, open);
            _truth[name] = open.Accepted!.Result;
            _world.Trace($"{name} is at {_truth[name].Version} on {first.Name} and {second.Name}");
            if (Random.Chance(0.1))
                Crash(second);
            foreach (var replica in Up.FindAll(_ => Random.Chance(0.5)))
                Put(replica, name, RegisterState.Initial with { Current = _truth[name] });
        });
    }

    private void Put(Replica replica, string name, RegisterState state)
    {
        replica.States[name] = state;
        if (state.Open is null || _fault != PrefixFault.FeedsOnlyCommits)
            replica.Feed.Touch(name);
    }

    /// <summary>At most one replica is down at a time. It may never restart.</summary>
    private void Crash(Replica replica)
    {
        if (Up.Count < _replicas.Length)
            return;
        _world.Trace($"{replica.Name} crashes");
        replica.IsUp = false;
        Count("crashes");
        if (Random.Chance(0.7))
            Within(Ms(1500), () => Start(replica));
    }

    private void Start(Replica replica)
    {
        replica.IsUp = true;
        replica.Feed = new PrefixFeed(
            _fault == PrefixFault.IgnoresRestarts ? Guid.Empty : Random.NextGuid(),
            shard => replica.States.Keys.Where(name => RegisterShards.Of(name) == shard),
            name => replica.States.GetValueOrDefault(name, RegisterState.Initial),
            capacity: 3);
        if (replica.Epoch < _epoch)
            Install(replica);
    }

    /// <summary>A new epoch removes absent registers. A restore also changes any others. Neither touches a feed.</summary>
    private void Reconfigure(bool isRestore)
    {
        _epoch++;
        _world.Trace($"epoch {_epoch}, restored: {isRestore}");
        Count(isRestore ? "restores" : "removals");
        foreach (var name in Names.Where(_ => isRestore && Random.Chance(0.5)))
            _truth[name] = Next(Random.Chance(0.5) ? null : StoredValue.Wrap([2], null));
        Up.ForEach(Install);
    }

    private void Install(Replica replica)
    {
        replica.Epoch = _epoch;
        replica.States.Clear();
        foreach (var (name, held) in _truth.Where(register => register.Value.Value is not null))
            replica.States[name] = RegisterState.Initial with { Current = held };
    }

    private void Ask(Replica replica)
    {
        var question = _follower.QuestionFor(replica.Name);
        Within(Random.Chance(0.1) ? Ms(1500) : Ms(200), () =>
        {
            var news = replica.IsUp && !Random.Chance(0.1) ? Answer(replica, question) : null;
            Within(Ms(100), () =>
            {
                if (news is null)
                    _follower.OnNoResponse(replica.Name);
                else
                    _follower.Receive(replica.Name, news, _world.Now);
                Ask(replica);
            });
        });
    }

    private PrefixNews Answer(Replica replica, PrefixQuestion question)
    {
        var epochs = Array.ConvertAll(Shards, _ => _fault == PrefixFault.IgnoresEpochs ? 1 : replica.Epoch);
        var quorums = Array.ConvertAll(Shards, _ => _fault == PrefixFault.TrustsOneReplica ? 1 : 2);
        var asked = _fault == PrefixFault.ForgetsOpenChanges ? question with { Open = [] } : question;
        var news = replica.Feed.Answer(asked, epochs, quorums, Clock);
        return _fault switch
        {
            PrefixFault.ReliesOnTombstones => news with { Listed = [] },
            PrefixFault.IgnoresExpiry => news with { Hints = Array.ConvertAll(news.Hints, hint => hint with { Lasts = null }) },
            _ => news,
        };
    }

    private void Read()
    {
        foreach (var name in _follower.Take(2, _world.Now))
        {
            if (Random.Chance(0.1))
                _follower.NotRead(name);
            else
                Read(name);
        }

        if (_follower.IsListed && _atStart is not null)
        {
            var missing = Names.Where(name => _atStart[name].Value is not null && _truth[name] == _atStart[name]).Except(_view.Keys);
            if (missing.FirstOrDefault() is { } unlisted)
                throw new SimulationFailedException($"The first listing lacks {unlisted}.");
            _atStart = null;
        }

        Within(Ms(80), Read);
    }

    private void Read(string name)
    {
        // The silo that serves the read may have a slower clock than the replicas.
        if (StoredValue.HasEnded(_truth[name].Value, Clock - Ms(Random.Next(400))))
        {
            _truth[name] = Next(null);
            Count("expiries");
            Up.ForEach(replica => Put(replica, name, RegisterState.Initial with { Current = _truth[name] }));
        }

        var (version, value) = (_truth[name].Version.ToVersion(), _truth[name].Value);
        if (!_follower.Read(name, version, value))
            return;
        _world.Trace($"the watcher reports {name} at {version}");
        Count("events");
        if (_view.Remove(name, out var before) ? version <= before : value is null)
            throw new SimulationFailedException($"{name} was reported twice at {version}.");
        if (value is not null)
            _view[name] = version;
    }

    private sealed class Replica(string name)
    {
        public string Name => name;

        public Dictionary<string, RegisterState> States { get; } = [];

        public PrefixFeed Feed { get; set; } = null!;

        public bool IsUp { get; set; }

        public long Epoch { get; set; }
    }
}
