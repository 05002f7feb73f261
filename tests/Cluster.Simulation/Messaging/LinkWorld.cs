using System.Runtime.InteropServices;
using Cluster.Messaging;
using Cluster.Simulation.Engine;

namespace Cluster.Simulation.Messaging;

/// <summary>
/// A process that sends requests over links and retries until it gets responses, as a proposer does. Links close in mid-frame, the peer
/// stops reading, and responses are delayed, reordered or lost.
/// </summary>
internal sealed class LinkWorld
{
    private const byte Write = 16;
    private const byte Read = 17;
    private static readonly TimeSpan Trouble = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Calm = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(300);
    private static readonly OutboxLimits Limits = new(MaxInFlight: 3, ItemsPerMessage: 50, BytesPerMessage: 4 << 10, Kept: 400);

    private readonly World _world;
    private readonly WorldTime _time;
    private readonly Dictionary<byte, Outbox<int>> _outboxes;
    private readonly HashSet<int> _unanswered = [];
    private readonly HashSet<int> _handled = [];
    private (Link One, Link Other, SimulatedConnection ToOne, SimulatedConnection ToOther) _link;
    private Dictionary<byte, int> _lastNumber = [];
    private string? _failure;
    private bool _isTroubled = true;
    private int _items;
    private int _links;
    private int _stalls;
    private int _lost;
    private int _repeated;

    private LinkWorld(World world)
    {
        (_world, _time) = (world, new WorldTime(world));
        _outboxes = new byte[] { Write, Read }.ToDictionary(
            kind => kind,
            kind => new Outbox<int>(Limits, Departure.AtOnce, items => CarryAsync(kind, items), (_, failure) => _failure = $"{failure}")
            {
                SizeOf = _ => sizeof(int),
                CanWait = item => item % 10 == 0,
            });
    }

    public static SeedSummary Run(World world)
    {
        // Continuations must run inline when a response is read, as they do on a reader thread.
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            return new LinkWorld(world).Run();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    private SeedSummary Run()
    {
        Connect();
        Tick();
        MakeTrouble();
        Speak();
        _world.RunUntil(Trouble);
        _isTroubled = false;
        _link.ToOne.IsStalled = _link.ToOther.IsStalled = false;
        _world.RunUntil(Trouble + Calm);
        if (_failure is not null)
            throw new SimulationFailedException(_failure);
        if (_unanswered.Count > 0)
        {
            throw new SimulationFailedException(
                $"{_unanswered.Count} of {_items} items were never answered, though they were sent again and again.");
        }
        return new SeedSummary().With("items", _items).With("links", _links).With("stalls", _stalls).With("lost messages", _lost)
            .With("handled again", _repeated);
    }

    private void Connect()
    {
        _links++;
        _lastNumber = [];
        var link = _links;
        LinkHandler Handler(byte kind) => (from, number, question) => Handle(link, kind, from, number, question);
        _link = SimulatedConnection.Connect(_world, _time, new Dictionary<byte, LinkHandler>(), new Dictionary<byte, LinkHandler>
        {
            [Write] = Handler(Write),
            [Read] = Handler(Read),
        });
    }

    private async Task CarryAsync(byte kind, int[] items)
    {
        try
        {
            var answer = await _link.One.AskAsync(kind, MemoryMarshal.AsBytes<int>(items), MaxWait).ConfigureAwait(false)
                ?? throw new IOException("It was not sent.");
            if (!MemoryMarshal.Cast<byte, int>(answer).SequenceEqual(items))
                _failure = $"{items.Length} items got the answer to others.";
            _unanswered.ExceptWith(items);
        }
        catch (Exception failure) when (failure is IOException or TimeoutException)
        {
            _lost++;
            var pause = new TaskCompletionSource();
            _world.Schedule(TimeSpan.FromMilliseconds(5), pause.SetResult);
            await pause.Task.ConfigureAwait(false);
        }
    }

    private void Handle(int link, byte kind, Link from, int number, byte[] question)
    {
        if (link == _links)
        {
            if (number <= _lastNumber.GetValueOrDefault(kind))
                throw new SimulationFailedException($"Message {number} came behind {_lastNumber[kind]} over the same link.");
            _lastNumber[kind] = number;
        }

        foreach (var item in MemoryMarshal.Cast<byte, int>(question))
            _repeated += _handled.Add(item) ? 0 : 1;
        if (_world.Random.Chance(0.5))
            from.Answer(number, question);
        else if (!_isTroubled || _world.Random.Chance(0.95))
            _world.Schedule(_world.Random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(20)), () => from.Answer(number, question));
    }

    /// <summary>Periodically sends a few items, and occasionally a large burst.</summary>
    private void Speak() => _world.Schedule(_world.Random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(10)), () =>
    {
        if (!_isTroubled)
            return;
        int[] items = [.. Enumerable.Range(_items, _world.Random.Chance(0.02) ? 600 : 1 + _world.Random.Next(20))];
        _items += items.Length;
        _unanswered.UnionWith(items);
        Send(items);
        Speak();
    });

    private void Send(IEnumerable<int> items)
    {
        foreach (var kind in items.ToLookup(item => item % 3 == 0 ? Read : Write))
            _outboxes[kind.Key].Add([.. kind]);
    }

    private void Tick() => _world.Schedule(TimeSpan.FromMilliseconds(20), () =>
    {
        _link.One.Tick(MaxWait);
        _link.Other.Tick(MaxWait);
        if (!_link.One.IsOpen)
            Connect();
        Send(_unanswered.Take(300).ToArray());
        foreach (var outbox in _outboxes.Values)
            outbox.Flush();
        Tick();
    });

    private void MakeTrouble() =>
        _world.Schedule(_world.Random.Between(TimeSpan.FromMilliseconds(10), TimeSpan.FromMilliseconds(200)), () =>
        {
            if (!_isTroubled)
                return;
            var (one, other) = (_link.ToOne, _link.ToOther);
            if (_world.Random.Chance(0.5))
            {
                _link.Other.Close();
            }
            else
            {
                _stalls++;
                var stalled = _world.Random.Chance(0.5) ? one : other;
                stalled.IsStalled = true;
                _world.Schedule(_world.Random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(500)), () => stalled.IsStalled = false);
            }

            MakeTrouble();
        });
}
