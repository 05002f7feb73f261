using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Streams.Testing;

/// <summary>
/// Runs a stream in memory on one thread, with injected faults. Silos and drivers crash or are wrongly declared dead, silos join, inputs
/// pause or wait, and messages are delayed, lost and duplicated. Every step is chosen at random, so the same random sequence always
/// produces the same execution.
/// </summary>
/// <param name="code">The pipeline.</param>
/// <param name="events">Its sources and sinks.</param>
/// <param name="draw">Returns a random number below its argument.</param>
/// <param name="rules">The rules.</param>
/// <param name="isFenced">Whether the storage keeps a driver from overwriting another driver's record.</param>
internal sealed class StreamSimulation(
    StreamCode code, SimulatedEvents events, Func<int, int> draw, StreamRules rules, bool isFenced = true)
{
    private const int MaxSteps = 150_000;
    private const int MaxRuns = 100;
    private const int MaxSilos = 5;
    private const long End = long.MaxValue - 1;
    private readonly bool _isFenced = isFenced;
    private readonly Func<int, int> _draw = draw;
    private readonly List<Action> _waiting = [];
    private readonly List<Action> _observers = [];
    private readonly Dictionary<string, byte[]> _documents = [];
    private readonly List<SimulatedSilo> _silos = [];
    private long _now = TimeProvider.System.GetUtcNow().UtcTicks;
    private long _pauses;
    private bool _isOver;
    private Driver _driver = null!;
    private StreamDriver _stream = null!;
    private Task _driving = Task.CompletedTask;
    private int _named;
    private int _lastFault;
    private int _version;

    /// <summary>The initial number of silos.</summary>
    public int FirstSilos { get; init; } = 3;

    /// <summary>The average number of steps between two faults.</summary>
    public int StepsPerFault { get; init; } = 60;

    /// <summary>Whether one more fault may occur while the last windows close. Views may then be unreadable after the run.</summary>
    public bool InjectsFaultAtEnd { get; init; }

    /// <summary>How many steps have run.</summary>
    public int Steps { get; private set; }

    /// <summary>The number of faults that occurred after state had been committed.</summary>
    public int Recoveries { get; private set; }

    /// <summary>The record as it is stored.</summary>
    public StreamRecord Record { get; private set; } = new();

    /// <summary>The number of silos and drivers that have crashed or were declared dead.</summary>
    public int Deaths { get; private set; }

    /// <summary>Runs the stream until all events are read and all windows have closed.</summary>
    /// <param name="troubles">The number of faults and membership changes to inject.</param>
    /// <param name="observe">Called after each step while events are read.</param>
    /// <exception cref="InvalidOperationException">The stream has failed, or makes no progress.</exception>
    public void Run(int troubles, Action? observe = null)
    {
        events.TimerClock ??= DateTime.UnixEpoch.Ticks;
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            while (_silos.Count < FirstSilos)
                AddSilo();

            // All pauses together are too short for an input to become idle, which would change the results by design.
            var clocks = Enumerable.Range(0, code.Timelines.Count).Select(clock => code.Timelines.SettingsOf(clock).IdleTimeout());
            _pauses = clocks.Append(TimeSpan.TicksPerHour).Min();
            StartDriver();
            while (troubles > 0 || !events.AreRead(Record))
            {
                Step();
                observe?.Invoke();
                Pause();
                InjectFault(ref troubles);
            }

            (_isOver, events.IsPaused, troubles) = (true, false, InjectsFaultAtEnd ? 1 : 0);
            while (_stream.Record.Watermark < End || Record.Results.Count > 0 || Record.Run != _stream.Record.Run)
            {
                InjectFault(ref troubles);
                Step();
            }
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }

    /// <summary>
    /// The rows of a view at the last committed epoch, as JSON lines, with that epoch's record. Null while a silo cannot give its rows.
    /// </summary>
    public (StreamRecord Record, byte[] Rows)? ReadView(int view)
    {
        var parts = Record.Silos.Select(name => _silos.Find(silo => silo.Name == name)?.Member.ReadView(view, Record.Run, Record.Epoch))
            .ToList();
        return parts.Contains(null) ? null : (Record, [.. parts.SelectMany(rows => rows!.Lines)]);
    }

    /// <summary>Pauses and resumes the inputs at random. While they report that they are waiting, any amount of time may pass.</summary>
    private void Pause()
    {
        if (_draw(events.IsPaused ? 80 : 200) == 0)
        {
            (events.IsPaused, events.IsWaiting) = (!events.IsPaused, _draw(2) == 0);
        }
        else if (events.IsPaused && _draw(40) == 0)
        {
            _now += events.IsWaiting ? TimeSpan.TicksPerMinute * _draw(30) : _pauses /= 2;
            events.Waits += events.IsWaiting ? 1 : 0;
        }
    }

    private void Later(Action act) => _waiting.Add(act);

    private void Step()
    {
        if (Record.Phase == StreamPhase.Failed)
            throw new InvalidOperationException(Record.Held?.Letter.Error ?? Record.Error);

        if (_driving.IsCompleted)
        {
            // An older driver has stored a record since this one read it. A real cluster would start a new driver too.
            _driving.GetAwaiter().GetResult();
            StartDriver();
        }

        if (++Steps - _lastFault > MaxSteps || Record.Run > MaxRuns)
        {
            throw new InvalidOperationException(
                $"The stream makes no progress: after {Steps} steps it is in run {Record.Run} and epoch {Record.Epoch}.");
        }

        var silo = _silos[_draw(_silos.Count)];
        switch (_draw(10))
        {
            case < 6 when _waiting.Count > 0:
                var next = _draw(_waiting.Count);
                var act = _waiting[next];
                _waiting.RemoveAt(next);
                act();
                break;
            case < 8:
                silo.Read(_draw);
                break;
            default:
                Send(silo);
                break;
        }
    }

    /// <summary>Delivers messages from one silo to another. They may be lost, delayed or duplicated.</summary>
    private void Send(SimulatedSilo silo)
    {
        if (silo.Member.Share is not { } share)
            return;

        var to = _draw(share.Silos.Length);
        var messages = silo.Member.MessagesTo(to, 1 + _draw(4));
        var other = _silos.Find(other => other.Name == share.Silos[to]);
        if (messages.Count == 0 || other is null || _draw(10) == 0)
            return;

        void Deliver()
        {
            var next = other.Member.Receive(messages);
            if (_draw(10) > 0)
                silo.Member.Acknowledge(share.Run, to, next);
        }

        if (_draw(4) == 0)
            Later(Deliver);
        else
            Deliver();
    }

    private void InjectFault(ref int troubles)
    {
        if (troubles == 0 || _draw(StepsPerFault) > 0)
            return;

        (troubles, _lastFault) = (troubles - 1, Steps);
        Recoveries += Record.State.Any(stored => stored.Documents is not []) ? 1 : 0;
        var active = _silos.FindAll(silo => silo.IsActive);
        switch (_draw(4))
        {
            case 0 when active.Count < MaxSilos:
                AddSilo();
                return;
            case 1 or 2 when active.Count > 1:
                // The silo either crashes, or is wrongly declared dead and keeps running.
                var silo = active[_draw(active.Count)];
                silo.IsActive = false;
                if (_draw(2) == 0)
                    _silos.Remove(silo);

                break;
            default:
                // The old driver either crashes, or keeps running unaware of its successor.
                _driver.IsDead = _draw(2) == 0;
                StartDriver();
                break;
        }

        Deaths++;
        var lookers = _observers.ToList();
        _observers.Clear();
        lookers.ForEach(Later);
    }

    private void AddSilo()
    {
        var silo = new SimulatedSilo($"silo {++_named}");
        silo.Member = new StreamMember(code, events, new Documents(this, silo), () => _now, rules);
        _silos.Add(silo);
    }

    private void StartDriver()
    {
        _driver = new Driver(this, _version, new StreamSinks(code, events));
        _stream = new StreamDriver(Record, _driver, rules);
        _driving = _stream.RunAsync();
    }

    private sealed class SimulatedSilo(string name)
    {
        public string Name { get; } = name;

        public StreamMember Member { get; set; } = null!;

        public bool IsActive { get; set; } = true;

        public void Read(Func<int, int> draw)
        {
            if (Member.PartCount is > 0 and var parts)
            {
                _ = Member.ReadAsync(draw(parts), 1 + draw(5), CancellationToken.None);
                if (draw(3) == 0)
                    Member.Flush();
            }
        }
    }

    /// <summary>One silo's connection to the shared storage.</summary>
    private sealed class Documents(StreamSimulation world, SimulatedSilo silo) : IStreamDocuments
    {
        public Task WriteAsync(string name, byte[] content)
        {
            var done = new TaskCompletionSource();
            world.Later(() =>
            {
                world._documents[name] = content;
                Answer(() => done.SetResult());
            });
            return done.Task;
        }

        public Task<byte[]> ReadAsync(string name)
        {
            var done = new TaskCompletionSource<byte[]>();
            world.Later(() =>
            {
                if (world._documents.TryGetValue(name, out var content))
                    Answer(() => done.SetResult(content));
                else
                    Answer(() => done.SetException(new InvalidOperationException($"There is no document {name}.")));
            });
            return done.Task;
        }

        private void Answer(Action answer) => world.Later(() =>
        {
            if (world._silos.Contains(silo))
                answer();
        });
    }

    /// <summary>The cluster as one driver sees it.</summary>
    private sealed class Driver(StreamSimulation world, int version, StreamSinks sinks) : IStreamSilos
    {
        private int _version = version;

        public bool IsDead { get; set; }

        public IReadOnlyList<string> Active => [.. world._silos.Where(silo => silo.IsActive).Select(silo => silo.Name)];

        public bool IsStopping => false;

        public Task<bool> SaveAsync(StreamRecord record) => Call(() =>
        {
            if (_version != world._version && world._isFenced)
                return false;

            world.Record = record;
            _version = ++world._version;
            return true;
        });

        public Task DeleteAsync(IReadOnlyList<string> documents) => Call(() =>
        {
            foreach (var name in documents)
                world._documents.Remove(name);

            return true;
        });

        public Task<IReadOnlyList<AssignedPart>> FindPartsAsync() => world._silos[0].Member.FindPartsAsync(CancellationToken.None);

        public Task<SinkEpochs> LastPublishedAsync() => sinks.LastPublishedAsync(CancellationToken.None);

        public async Task<(bool IsReplaced, Refusal? Refusal)> PublishAsync(StreamRecord record, bool letters)
        {
            foreach (var output in sinks.Outputs(letters))
            {
                if (await Call(() => Publish(record, output)).ConfigureAwait(false) is not (false, null) and var outcome)
                    return outcome;
            }

            return (false, null);
        }

        public Task<ShareAnswer> OpenAsync(string silo, StreamShare share) =>
            Ask(silo, async member => new ShareAnswer(await member.OpenAsync(share).ConfigureAwait(false)), new ShareAnswer(false));

        /// <summary>After the last event, advances event time to its maximum so that all windows close.</summary>
        public async Task<EpochReport?> EndAsync(string silo, EpochEnd end) =>
            await Ask(silo, member => member.EndAsync(end), null).ConfigureAwait(false) is var report && report is not null && world._isOver
                ? report with { Clock = new SiloClock(false, End, null), Clocks = null }
                : report;

        public Task WaitForEpochAsync() => Call(() => true);

        public Task LeftAsync(IReadOnlyList<string> silos)
        {
            var left = new TaskCompletionSource();
            void Look()
            {
                if (silos.Except(Active).Any())
                    left.SetResult();
                else if (!IsDead && !left.Task.IsCompleted)
                    world._observers.Add(Look);
            }

            Look();
            return left.Task;
        }

        /// <summary>Runs an operation on the storage or the sinks. The driver may crash before it receives the result.</summary>
        private Task<T> Call<T>(Func<T> act)
        {
            var answer = new TaskCompletionSource<T>();
            world.Later(() =>
            {
                if (IsDead)
                    return;

                var result = act();
                world.Later(() =>
                {
                    if (!IsDead)
                        answer.SetResult(result);
                });
            });
            return answer.Task;
        }

        private (bool IsReplaced, Refusal? Refusal) Publish(StreamRecord record, int output)
        {
            var documents = record.Results.Select(world._documents.GetValueOrDefault).OfType<byte[]>().ToList();
            return documents.Count == record.Results.Count
                ? (false, sinks.PublishAsync(output, record, documents, CancellationToken.None).GetAwaiter().GetResult())
                : (true, null);
        }

        /// <summary>Calls a silo, and retries after a lost response until the silo is declared dead.</summary>
        private Task<T> Ask<T>(string name, Func<StreamMember, Task<T>> call, T ifGone)
        {
            var answer = new TaskCompletionSource<T>();
            Task<T>? running = null;
            void Look()
            {
                if (IsDead)
                    return;

                if (world._silos.Find(silo => silo.Name == name && silo.IsActive) is not { } silo)
                {
                    answer.SetResult(ifGone);
                    return;
                }

                if (running is null || (running.IsCompleted && world._draw(10) == 0))
                {
                    running = call(silo.Member);
                }
                else if (running.IsCompleted)
                {
                    answer.SetResult(running.IsCompletedSuccessfully ? running.GetAwaiter().GetResult() : ifGone);
                    return;
                }

                world.Later(Look);
            }

            world.Later(Look);
            return answer.Task;
        }
    }
}
