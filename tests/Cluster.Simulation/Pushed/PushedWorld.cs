using System.Text;
using Cluster.Silo.Streams.Inputs.Pushed;
using Cluster.Simulation.Engine;
using Cluster.Simulation.Registers;

namespace Cluster.Simulation.Pushed;

/// <summary>A fault planted in the protocol for pushed events.</summary>
public enum PushedFault
{
    None,

    /// <summary>A silo acknowledges events before they are replicated.</summary>
    AcknowledgesAlone,

    /// <summary>A restarted silo reuses its previous log, but restarts the sequence numbers.</summary>
    KeepsItsLog,
}

/// <summary>
/// Three silos accept pushed events, crash and restart, and one loses its disk. A reader occasionally rewinds to its saved positions. At
/// the end, every acknowledged event must have been read exactly once, and every other event at most once.
/// </summary>
internal sealed class PushedWorld
{
    private const string Name = "clicks";
    private const int Events = 60;
    private static readonly TimeSpan End = TimeSpan.FromSeconds(2);
    private readonly World _world;
    private readonly PushedFault _fault;
    private readonly List<SimulatedNode> _silos;
    private readonly List<SimulatedJournal<PushedEvent>> _disks;
    private readonly HashSet<int> _acknowledged = [];
    private readonly SimulatedNode _client;
    private readonly Dictionary<string, long> _saved = [];
    private readonly List<int> _savedEvents = [];
    private Dictionary<string, long> _positions = [];
    private List<int> _events = [];
    private int _returns;
    private int _crashes;

    public PushedWorld(World world, PushedFault fault)
    {
        (_world, _fault) = (world, fault);
        world.Network.Faults =
            new NetworkFaults { Loss = 0.02, Duplication = 0.02, LongDelays = 0.05, LongDelay = TimeSpan.FromMilliseconds(80) };
        _silos = [.. Enumerable.Range(1, 3).Select(i => world.AddNode($"silo-{i}"))];
        _disks = _silos.ConvertAll(_ => new SimulatedJournal<PushedEvent>(world));
        _client = world.AddNode("client");
    }

    public SeedSummary Run()
    {
        foreach (var silo in _silos)
            silo.Start(node => new SiloProcess(this, node));

        _client.Start(_ => new ClientProcess(_acknowledged));
        for (var i = 0; i < Events; i++)
        {
            var number = i;
            _world.Schedule(
                _world.Random.Between(TimeSpan.Zero, End / 2), () => (_world.Random.Pick(_silos).Process as SiloProcess)?.Push(number));
        }

        for (var i = 0; i < 4; i++)
            _world.Schedule(_world.Random.Between(TimeSpan.Zero, End / 2), Crash);

        _world.Schedule(_world.Random.Between(End / 2, End * 0.6), () => LoseDisk(_world.Random.Next(_silos.Count)));
        for (var at = TimeSpan.Zero; at < End; at += TimeSpan.FromMilliseconds(7))
            _world.Schedule(at, () => Read());

        _world.RunUntil(End);
        _silos.Where(silo => !silo.IsUp).ToList().ForEach(silo => silo.Restart());
        while (Read() > 0)
        {
        }

        Check();
        return new SeedSummary().With("acknowledged", _acknowledged.Count).With("read", _savedEvents.Count + _events.Count)
            .With("crashes", _crashes).With("returns", _returns);
    }

    /// <summary>Crashes a silo, unless one is already down.</summary>
    private void Crash()
    {
        var index = _world.Random.Next(_silos.Count);
        if (!_silos.TrueForAll(silo => silo.IsUp))
            return;

        _crashes++;
        _silos[index].Crash();
        _disks[index].Crash();
        _world.Schedule(_world.Random.Between(TimeSpan.FromMilliseconds(5), TimeSpan.FromMilliseconds(200)), () => Restart(index));
    }

    private void LoseDisk(int index)
    {
        _world.Trace($"{_silos[index]} loses its disk");
        if (_silos[index].IsUp)
            _silos[index].Crash();

        _disks[index].LoseDisk();
        Restart(index);
    }

    private void Restart(int index)
    {
        if (!_silos[index].IsUp)
            _silos[index].Restart();
    }

    /// <summary>
    /// Reads each log's next events from the silo that has the most. Then randomly saves the positions or rewinds to the saved ones.
    /// </summary>
    private int Read()
    {
        var silos = _silos.Where(silo => silo.IsUp).Select(silo => ((SiloProcess)silo.Process!).Kept).ToList();
        var count = 0;
        foreach (var log in silos.SelectMany(kept => kept.Logs).Distinct().Order(StringComparer.Ordinal).ToList())
        {
            var after = _positions.GetValueOrDefault(log);
            var events = silos.ConvertAll(kept => kept.Read(log, after, 10)).MaxBy(events => events.Count)!;
            _events.AddRange(events.Select(
                pushed => int.Parse(Encoding.UTF8.GetString(pushed.Content), System.Globalization.CultureInfo.InvariantCulture)));
            _positions[log] = after + events.Count;
            count += events.Count;
        }

        if (_world.Random.Chance(0.2))
        {
            foreach (var (log, position) in _positions)
            {
                _saved[log] = position;
                silos.ForEach(kept => kept.Forget(log, position));
            }

            _savedEvents.AddRange(_events);
            _events = [];
        }
        else if (_world.Random.Chance(0.1) && _events.Count > 0)
        {
            _returns++;
            (_positions, _events) = (new Dictionary<string, long>(_saved), []);
            return Math.Max(1, count);
        }

        return count;
    }

    private void Check()
    {
        var read = _savedEvents.Concat(_events).ToList();
        if (_acknowledged.Except(read).Order().ToList() is [_, ..] lost)
            throw new SimulationFailedException($"Events {string.Join(", ", lost)} were acknowledged and never read.");

        if (read.GroupBy(number => number).FirstOrDefault(same => same.Count() > 1) is { } twice)
            throw new SimulationFailedException($"Event {twice.Key} was read {twice.Count()} times.");
    }

    private sealed record Acknowledged(int Number);

    private sealed record Store(int Ticket, IReadOnlyList<PushedEvent> Events);

    private sealed record Stored(int Ticket);

    private sealed class ClientProcess(HashSet<int> acknowledged) : ISimulatedProcess
    {
        public void Receive(SimulatedNode from, object message) => acknowledged.Add(((Acknowledged)message).Number);
    }

    private sealed class SiloProcess : ISimulatedProcess
    {
        private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(30);
        private readonly PushedWorld _owner;
        private readonly SimulatedNode _node;
        private readonly SimulatedJournal<PushedEvent> _disk;
        private readonly Intake _intake;
        private readonly List<(int Count, Action Done)> _syncing = [];
        private IReadOnlyList<TakenEvent> _sent = [];
        private int _ticket;

        public SiloProcess(PushedWorld owner, SimulatedNode node)
        {
            (_owner, _node) = (owner, node);
            _disk = owner._disks[node.Index];
            _intake = new Intake(owner._fault == PushedFault.KeepsItsLog ? node.Name : $"{node.Name}@{node.Life}");
            foreach (var pushed in _disk.Durable)
                Kept.Add(pushed);

            _disk.Synced = () =>
            {
                var done = _syncing.Where(waiting => waiting.Count <= _disk.DurableCount).ToList();
                _syncing.RemoveAll(done.Contains);
                done.ForEach(waiting => waiting.Done());
            };
        }

        public KeptEvents Kept { get; } = new();

        public void Push(int number)
        {
            var taken = _intake.Take(Name, Encoding.UTF8.GetBytes($"{number}"), () =>
                _owner._world.Network.Send(_node, _owner._client, new Acknowledged(number)));
            Kept.Add(taken.Event);
            Save([taken.Event], () => _intake.Keep(taken));
            if (_owner._fault == PushedFault.AcknowledgesAlone)
                _intake.Confirm([taken]);

            Send();
        }

        public void Receive(SimulatedNode from, object message)
        {
            switch (message)
            {
                case Store store:
                    Save([.. store.Events.Where(Kept.Add)], () => _owner._world.Network.Send(_node, from, new Stored(store.Ticket)));
                    break;
                case Stored stored when stored.Ticket == _ticket && _sent.Count > 0:
                    _intake.Confirm(_sent);
                    _sent = [];
                    Send();
                    break;
                default:
                    break;
            }
        }

        /// <summary>Replicates unconfirmed events to one random peer, and retries after a timeout.</summary>
        private void Send()
        {
            if (_sent.Count > 0)
                return;

            _sent = _intake.Unconfirmed(200);
            if (_sent.Count == 0)
                return;

            var ticket = ++_ticket;
            var others = _owner._silos.Where(silo => silo != _node && silo.IsUp).ToList();
            if (others.Count > 0)
            {
                _owner._world.Network.Send(
                    _node, _owner._world.Random.Pick(others), new Store(ticket, [.. _sent.Select(taken => taken.Event)]));
            }

            _node.After(MaxWait, () =>
            {
                if (_ticket == ticket && _sent.Count > 0)
                {
                    _sent = [];
                    Send();
                }
            });
        }

        private void Save(IReadOnlyList<PushedEvent> events, Action done)
        {
            if (events.Count == 0 && _disk.DurableCount == _disk.Count)
            {
                done();
                return;
            }

            _syncing.Add((_disk.Count + events.Count, done));
            _disk.Append(events);
        }
    }
}
