using System.Globalization;
using System.Text;
using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Silo.Files.Records;
using Cluster.Silo.Streams.Inputs.Pushed;
using Cluster.Streams;
using Cluster.Streams.Pipelines;

namespace Cluster.Silo.Streams.Inputs;

/// <summary>Reads the events pushed to the cluster under a name. The log of each silo incarnation is one part.</summary>
internal sealed class PushedEventSource<T>(PushedEvents<T> events, EventHosts hosts, TimeProvider time)
    : IJsonSource<T>, IForgettingSource
{
    private HashSet<string> _filled = [];

    public Func<byte[], T>? Parse { get; set; }

    /// <summary>Set if events may have been accepted for another type, so that they must pass the checks of a push again.</summary>
    public EventVersions? Versions { get; set; }

    public bool HasSharedProducers => true;

    public async ValueTask<IReadOnlyList<string>> FindPartsAsync(CancellationToken cancellationToken)
    {
        _filled = [.. (await AskAllAsync(hosts, host => host.FindLogsAsync(events.Name), cancellationToken)).SelectMany(logs => logs)];

        // Empty logs are read too: a first event that waited for its log to be found could be late.
        return [.. _filled.Union(hosts.All.Keys.Select(silo => PushedEvent.LogOf(events.Name, silo))).Order(StringComparer.Ordinal)];
    }

    public ValueTask<IStreamReader<T>> OpenAsync(string part, string? position, CancellationToken cancellationToken) =>
        ValueTask.FromResult<IStreamReader<T>>(
            new Reader(hosts, time, Parse, Versions, part, position is null ? 0 : long.Parse(position, CultureInfo.InvariantCulture)));

    public async ValueTask ForgetAsync(string part, string position, CancellationToken cancellationToken)
    {
        if (_filled.Contains(part))
        {
            // A silo that misses this call still lists the log next time, so the call is repeated.
            await Task.WhenAll(hosts.All.Values.Select(host => host.ForgetAsync(part, long.Parse(position, CultureInfo.InvariantCulture))))
                .WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Returns the responses of all reachable silos.</summary>
    private static async Task<IReadOnlyList<TAnswer>> AskAllAsync<TAnswer>(
        EventHosts hosts, Func<IEventHost, Task<TAnswer>> ask, CancellationToken cancellationToken)
    {
        var asked = hosts.All.Values.Select(ask).ToList();
        await ((Task)Task.WhenAll(asked)).WaitAsync(cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        return [.. await Task.WhenAll(asked.Where(answer => answer.IsCompletedSuccessfully))];
    }

    /// <summary>Long-polls once it has caught up, so that a new event arrives immediately.</summary>
    private sealed class Reader(
        EventHosts hosts, TimeProvider time, Func<byte[], T>? parse, EventVersions? versions, string log, long position) : IStreamReader<T>
    {
        private static readonly TimeSpan Wait = TimeSpan.FromSeconds(2);

        /// <summary>The log of a dead silo grows only when a disk comes back.</summary>
        private static readonly TimeSpan PauseWhenEnded = TimeSpan.FromSeconds(10);

        private readonly JsonRecord? _record =
            parse is null ? new(typeof(T), versions is null ? JsonOrigin.Accepted : JsonOrigin.Push) : null;

        private long _position = position;
        private Task<IReadOnlyList<PushedEvent>>? _next;
        private long _askedAt;
        private IReadOnlyList<PushedEvent> _given = [];
        private IReadOnlyList<PushedEvent> _rest = [];

        public string Position => _position.ToString(CultureInfo.InvariantCulture);

        public Task? Arrival => _next;

        public bool HasEnded => !hosts.All.ContainsKey(PushedEvent.Parts(log).Silo);

        public string? Waiting => _next is { IsCompleted: false } && time.GetElapsedTime(_askedAt) > 2 * Wait && !HasEnded
            ? $"The silo {PushedEvent.Parts(log).Silo} has pushed events and does not answer."
            : null;

        public DeadLetter? Bad { get; private set; }

        public string PlaceOf(int index) => $"event {_given[index].Number} of those pushed to {PushedEvent.Parts(log).Silo}";

        public async ValueTask<bool> ReadAsync(ICollection<T> events, int limit, CancellationToken cancellationToken)
        {
            if (_next is { IsCompleted: false })
                return false;

            _given = _rest.Count > 0 ? _rest : await (_next ?? FindAsync(limit, TimeSpan.Zero, TimeSpan.Zero, cancellationToken));
            (_rest, _next) = ([], null);
            foreach (var (index, pushed) in _given.Index())
            {
                try
                {
                    var parsed = parse is null ? (T)_record!.Parse(pushed.Content)! : parse(pushed.Content);
                    versions?.Check(pushed.Content);
                    events.Add(parsed);
                    _position = pushed.Number;
                }
                catch (JsonException e)
                {
                    var error = $"It was pushed to an earlier build, and does not fit {TypeNames.Of(typeof(T))}: {e.Message}";
                    Bad = new DeadLetter(Encoding.UTF8.GetString(pushed.Content).TrimEnd(), PlaceOf(index), error);
                    _rest = [.. _given.Skip(index)];
                    return true;
                }
            }

            _askedAt = time.GetTimestamp();
            var pause = _given.Count > 0 ? TimeSpan.Zero : PauseWhenEnded;
            _next = _given.Count == limit ? null : FindAsync(limit, Wait, pause, cancellationToken);
            return _next is null;
        }

        public void PassBad() => (_position, _rest, Bad) = (_rest[0].Number, [.. _rest.Skip(1)], null);

        public ValueTask DisposeAsync()
        {
            _next?.Ignore();
            return ValueTask.CompletedTask;
        }

        /// <summary>Reads from the silo that accepted the events. If it is gone, uses the replica that has the most.</summary>
        private async Task<IReadOnlyList<PushedEvent>> FindAsync(
            int limit, TimeSpan wait, TimeSpan pauseWhenEnded, CancellationToken cancellationToken)
        {
            if (hosts.All.TryGetValue(PushedEvent.Parts(log).Silo, out var owner))
                return await owner.ReadAsync(log, _position, limit, wait).WaitAsync(cancellationToken);

            await Task.Delay(pauseWhenEnded, time, cancellationToken);
            return (await AskAllAsync(hosts, host => host.ReadAsync(log, _position, limit, TimeSpan.Zero), cancellationToken))
                .MaxBy(events => events.Count)
                ?? [];
        }
    }
}
