using System.Runtime.CompilerServices;

namespace Cluster.Simulation.Engine;

/// <summary>
/// A single-threaded simulation of nodes, clocks and a network, driven by an event queue in virtual time. The same seed always produces the
/// same events. The queue uses true time, which nodes cannot read: each reads its own <see cref="SimulatedNode.Clock"/>.
/// </summary>
/// <remarks>
/// Modeled on FoundationDB's simulator (Zhou et al., "FoundationDB: A Distributed Unbundled Transactional Key Value Store", SIGMOD 2021,
/// section 4). Protocol code takes messages and time as input, and returns messages and effects. It runs over thousands of schedules, with
/// faults that are rare in a real network.
/// </remarks>
internal sealed class World
{
    private readonly PriorityQueue<Event, (long At, long Order)> _events = new();
    private readonly List<SimulatedNode> _nodes = [];
    private readonly List<string>? _trace;
    private long _order;
    private ulong _fingerprint = 14695981039346656037UL;

    public World(ulong seed, bool trace = false)
    {
        Seed = seed;
        Random = new SeededRandom(seed);
        Network = new SimulatedNetwork(this);
        _trace = trace ? [] : null;
    }

    public ulong Seed { get; }

    public SeededRandom Random { get; }

    public SimulatedNetwork Network { get; }

    public IReadOnlyList<SimulatedNode> Nodes => _nodes;

    /// <summary>The true time since the simulation started.</summary>
    public TimeSpan Now { get; private set; }

    /// <summary>How many events have run.</summary>
    public long Steps { get; private set; }

    /// <summary>A hash of the times and sequence numbers of all events so far. Identical runs have the same hash.</summary>
    public ulong Fingerprint => _fingerprint;

    public bool Traces => _trace is not null;

    public IReadOnlyList<string> TraceLines => _trace ?? [];

    public SimulatedNode AddNode(string name, ClockDrift drift = default)
    {
        var node = new SimulatedNode(this, _nodes.Count, name, drift);
        _nodes.Add(node);
        return node;
    }

    /// <summary>
    /// Runs <paramref name="action"/> after a span of true time. Events of the same instant run in the order they were scheduled in.
    /// </summary>
    public void Schedule(TimeSpan delay, Action action) => ScheduleAt(Now + (delay < TimeSpan.Zero ? TimeSpan.Zero : delay), action);

    public void ScheduleAt(TimeSpan at, Action action)
    {
        var order = _order++;
        _events.Enqueue(new Event(at, order, action), (at.Ticks, order));
    }

    /// <summary>Runs events until <paramref name="end"/> of true time, or until none is left.</summary>
    public void RunUntil(TimeSpan end)
    {
        while (_events.TryPeek(out var next, out _) && next.At <= end)
        {
            _events.Dequeue();
            Now = next.At;
            Steps++;
            _fingerprint = ((_fingerprint ^ (ulong)next.At.Ticks) * 1099511628211UL) ^ (ulong)next.Order;
            next.Run();
        }

        if (Now < end)
            Now = end;
    }

    /// <summary>Adds a line to the trace. The interpolated string is not formatted when tracing is off.</summary>
    public void Trace([InterpolatedStringHandlerArgument("")] ref TraceText text)
    {
        if (_trace is not null)
            _trace.Add($"{Now.TotalMilliseconds,10:F3} ms  {text.ToText()}");
    }

    private readonly record struct Event(TimeSpan At, long Order, Action Run);
}
