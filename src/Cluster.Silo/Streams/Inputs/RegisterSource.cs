using Cluster.Registers;
using Cluster.Streams;

namespace Cluster.Silo.Streams.Inputs;

/// <summary>The values that registers get, in the order of their versions. Each register is a part.</summary>
internal sealed class RegisterSource<T>(RegisterChanges<T> changes, ClusterClient cluster) : IStreamSource<ChangedRegister<T>>
{
    public ValueTask<IReadOnlyList<string>> FindPartsAsync(CancellationToken cancellationToken) => ValueTask.FromResult(changes.Names);

    public ValueTask<IStreamReader<ChangedRegister<T>>> OpenAsync(string part, string? position, CancellationToken cancellationToken) =>
        ValueTask.FromResult<IStreamReader<ChangedRegister<T>>>(new Reader(cluster.Registers.Get<T>(part), position));

    /// <summary>Asks for the next value ahead, so that reading never waits for one.</summary>
    private sealed class Reader(Register<T> register, string? position) : IStreamReader<ChangedRegister<T>>
    {
        private readonly CancellationTokenSource _closed = new();
        private IAsyncEnumerator<RegisterValue<T>>? _values;
        private Task<bool>? _next;

        public string Position { get; private set; } = position ?? "";

        public Task? Arrival => _next;

        public async ValueTask<bool> ReadAsync(ICollection<ChangedRegister<T>> events, int limit, CancellationToken cancellationToken)
        {
            for (; limit > 0; limit--)
            {
                _values ??= register.WatchAsync(Position.Length == 0 ? null : RegisterVersion.Parse(Position), _closed.Token).GetAsyncEnumerator(CancellationToken.None);
                _next ??= _values.MoveNextAsync().AsTask();
                if (!_next.IsCompleted)
                {
                    return false;
                }

                try
                {
                    await _next;
                }
                catch
                {
                    // What failed does not go on; the next call begins anew.
                    (_values, _next) = (null, null);
                    throw;
                }

                var value = _values.Current;
                events.Add(new ChangedRegister<T>(register.Name, value.Value, value.Exists));
                (Position, _next) = (value.Version.ToString(), null);
            }

            return true;
        }

        public async ValueTask DisposeAsync()
        {
            await _closed.CancelAsync();
            await (_next ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await (_values?.DisposeAsync() ?? default);
            _closed.Dispose();
        }
    }
}
