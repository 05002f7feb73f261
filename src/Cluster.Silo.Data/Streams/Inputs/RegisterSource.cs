using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Inputs;

/// <summary>The values that registers get, in the order of their versions. Each register is a part.</summary>
internal sealed class RegisterSource<T>(RegisterChanges<T> changes, ClusterClient cluster, TimeProvider time)
    : IStreamSource<ChangedRegister<T>>
{
    public ValueTask<IReadOnlyList<string>> FindPartsAsync(CancellationToken cancellationToken) => ValueTask.FromResult(changes.Names);

    public ValueTask<IStreamReader<ChangedRegister<T>>> OpenAsync(string part, string? position, CancellationToken cancellationToken) =>
        ValueTask.FromResult<IStreamReader<ChangedRegister<T>>>(new Reader(cluster.Registers, part, position, time));

    /// <summary>Prefetches the next value, so that a read never waits.</summary>
    private sealed class Reader(ClusterRegisters registers, string name, string? position, TimeProvider time)
        : IStreamReader<ChangedRegister<T>>
    {
        private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(1);
        private static readonly TimeSpan LongWait = TimeSpan.FromSeconds(5);
        private readonly CancellationTokenSource _closed = new();
        private readonly List<RegisterVersion> _given = [];
        private IAsyncEnumerator<RegisterReply>? _values;
        private Task<bool>? _next;
        private RegisterReply? _last;
        private Task<RegisterReply?>? _probe;
        private long _probedAt;
        private long _confirmedAt = time.GetTimestamp();
        private long? _unansweredSince;

        public string Position { get; private set; } = position ?? "";

        public Task? Arrival => _next;

        /// <summary>Also after a restart, since the register may have changed meanwhile.</summary>
        public bool IsLoading { get; private set; } = true;

        public DeadLetter? Bad { get; private set; }

        public string? Waiting => _unansweredSince is { } since && time.GetElapsedTime(since) > LongWait
            ? $"The register {name} cannot be read. Check the cluster's health."
            : null;

        /// <summary>A watch is as silent without a quorum as without a change, so only a read shows that nothing has changed.</summary>
        public TimeSpan CheckStaleness()
        {
            if (_probe is null && time.GetElapsedTime(_probedAt) >= ProbeInterval)
            {
                _probedAt = time.GetTimestamp();
                _unansweredSince ??= _probedAt;
                _probe = registers.TrySendAsync(registers.ReadOp(name, registers.Get<T>(name).Durability, null), _closed.Token);
            }

            return time.GetElapsedTime(_confirmedAt);
        }

        public string PlaceOf(int index) => Place(_given[index]);

        public void PassBad() => (Position, _next, Bad) = (_values!.Current.Version.ToString(), null, null);

        public async ValueTask<bool> ReadAsync(ICollection<ChangedRegister<T>> events, int limit, CancellationToken cancellationToken)
        {
            _given.Clear();
            for (; limit > 0; limit--)
            {
                _values ??= registers.Get<T>(name).WatchRepliesAsync(null, _closed.Token).GetAsyncEnumerator(CancellationToken.None);
                _next ??= _values.MoveNextAsync().AsTask();
                if (!_next.IsCompleted)
                {
                    await ReceiveProbeAsync();
                    return false;
                }

                try
                {
                    await _next;
                }
                catch
                {
                    // A failed watch cannot continue, so the next call starts a new one.
                    (_values, _next, IsLoading) = (null, null, true);
                    throw;
                }

                var reply = _last = _values.Current;

                // A register that was lost meanwhile has a lower version.
                var isNew = !IsLoading || Position.Length == 0 || reply.Version != RegisterVersion.Parse(Position);
                IsLoading = false;
                if (!isNew)
                {
                    _next = null;
                    continue;
                }

                try
                {
                    var value = registers.Value<T>(reply, null);
                    events.Add(new ChangedRegister<T>(name, value.Value, value.Exists));
                }
                catch (RegisterTypeException e)
                {
                    Bad = new DeadLetter($"{registers.Value<AnyValue>(reply, null).Value}", Place(reply.Version), e.Message);
                    return true;
                }

                _given.Add(reply.Version);
                (Position, _next) = (reply.Version.ToString(), null);
            }

            return true;
        }

        public async ValueTask DisposeAsync()
        {
            await _closed.CancelAsync();
            await (_next ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await (_probe ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await (_values?.DisposeAsync() ?? default);
            _closed.Dispose();
        }

        private async Task ReceiveProbeAsync()
        {
            if (_probe is not { IsCompleted: true } probe)
                return;

            _probe = null;
            if (await probe is not { } found || _last is null)
                return;

            if (found.Version <= _last.Version || !Register<T>.IsChange(_last, found))
                (_confirmedAt, _unansweredSince) = (_probedAt, null);
        }

        private string Place(RegisterVersion version) => $"register {name}, version {version}";
    }
}
