using Cluster.Messaging;

namespace Cluster.Registers;

/// <summary>
/// A lease that keeps registers alive for as long as their owner lives. The registers are deleted when the lease is disposed. If the
/// process dies, they expire <see cref="Duration"/> after their last renewal. Thread-safe.
/// </summary>
/// <remarks>
/// Use a lease to announce presence, as in service discovery. For mutual exclusion, use a lock: a lease has no fencing token, and silos
/// check its expiry against their wall clocks.
/// </remarks>
/// <example><code>
/// await using var lease = cluster.Registers.CreateLease();
/// await lease.WriteAsync("services/billing/a", "10.0.0.5:8080");
/// await ServeAsync(lease.Lost);
/// </code></example>
public sealed class RegisterLease : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Entry> _entries = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource _lost = new();
    private readonly ManualLease _lease;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private string? _whyLost;
    private bool _isDisposed;

    internal RegisterLease(ManualLease lease, TimeProvider time)
    {
        (_lease, _time) = (lease, LeaseClock.For(time));
        var period = LeaseClock.NextCheckDelay(Duration / 20);

        // Renewals do not belong to the trace of the call that created the lease.
        using (ExecutionContext.SuppressFlow())
            _timer = _time.CreateTimer(_ => HostWork.Run(Tick), null, period, period);
    }

    /// <inheritdoc cref="ManualLease.Id"/>
    public string Id => _lease.Id;

    /// <summary>Gets how long a register lasts after its last renewal. Each register is renewed after a third of this time.</summary>
    public TimeSpan Duration => _lease.Duration;

    /// <summary>
    /// Gets a token that is canceled when the lease loses a register, because a renewal did not succeed in time or found the register
    /// overwritten or deleted. A lost lease stops all renewals: dispose it and create another.
    /// </summary>
    public CancellationToken Lost => _lost.Token;

    /// <inheritdoc cref="ManualLease.WriteAsync"/>
    /// <exception cref="RegisterLeaseLostException">The lease was lost.</exception>
    public async Task WriteAsync<T>(string name, T value, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(RegisterLease));
        await PutAsync(name, value, overwrites: true, cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc cref="ManualLease.TryWriteAsync"/>
    /// <exception cref="RegisterLeaseLostException">The lease was lost.</exception>
    public Task<bool> TryWriteAsync<T>(string name, T value, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(RegisterLease));
        return PutAsync(name, value, overwrites: false, cancellationToken);
    }

    /// <summary>Stops renewing a register, and deletes it if this lease still holds it. The lease keeps its other registers.</summary>
    /// <inheritdoc cref="ManualLease.DeleteAsync"/>
    public async Task<bool> DeleteAsync(string name, CancellationToken cancellationToken = default)
    {
        AmbientTransaction.ThrowIfInside(nameof(RegisterLease));

        // A new entry is not renewed. It stays if the deletion fails, so that disposal tries again.
        var entry = new Entry();
        lock (_gate)
            _entries[ClusterRegisters.Checked(name)] = entry;
        var isDeleted = await _lease.DeleteAsync(name, cancellationToken).ConfigureAwait(false);
        lock (_gate)
        {
            if (_entries.GetValueOrDefault(name) == entry)
                _entries.Remove(name);
        }

        return isDeleted;
    }

    /// <summary>Throws if the lease is lost, even if this process was paused and has not yet noticed the loss.</summary>
    /// <exception cref="RegisterLeaseLostException">The lease was lost.</exception>
    /// <exception cref="ObjectDisposedException">The lease was disposed.</exception>
    public void ThrowIfLost()
    {
        lock (_gate)
        {
            LoseOverdue();
            ThrowIfEnded();
        }
    }

    /// <summary>
    /// Deletes the registers that the lease still holds. Does not throw: a register that cannot be deleted expires instead.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        string[] names;
        lock (_gate)
        {
            (names, _isDisposed) = ([.. _entries.Keys], true);
            _entries.Clear();
        }

        await _timer.DisposeAsync().ConfigureAwait(false);
        await Task.WhenAll(names.Select(ReleaseAsync)).ConfigureAwait(false);
    }

    private async Task<bool> PutAsync<T>(string name, T value, bool overwrites, CancellationToken cancellationToken)
    {
        var (began, entry) = (_time.GetTimestamp(), new Entry());
        bool wasHeld;
        lock (_gate)
        {
            ThrowIfEnded();

            // Add the entry first, so that disposal also deletes a write whose outcome is unknown.
            wasHeld = !_entries.TryAdd(ClusterRegisters.Checked(name), entry) && _entries[name].Renewed is not null;
        }

        var isWritten = true;
        if (wasHeld)
            isWritten = await _lease.ReplaceAsync(name, value, cancellationToken).ConfigureAwait(false);
        else if (overwrites)
            await _lease.WriteAsync(name, value, cancellationToken).ConfigureAwait(false);
        else
            isWritten = await _lease.TryWriteAsync(name, value, cancellationToken).ConfigureAwait(false);

        lock (_gate)
        {
            if (!_isDisposed)
            {
                if (isWritten)
                    _entries[name] = new Entry { Renewed = began };
                else if (wasHeld)
                    LoseTaken(name);
                else if (_entries.GetValueOrDefault(name) == entry)
                    _entries.Remove(name);
                ThrowIfEnded();
                return isWritten;
            }
        }

        await ReleaseAsync(name).ConfigureAwait(false);
        throw new ObjectDisposedException(nameof(RegisterLease));
    }

    private void Tick()
    {
        List<KeyValuePair<string, Entry>> due;
        lock (_gate)
        {
            LoseOverdue();
            if (_whyLost is not null)
                return;

            // A renewal may be stuck on an unresponsive silo. Start another instead of waiting for it.
            due = [.. _entries.Where(held => Age(held.Value.Renewed) >= Duration / 3 && !(Age(held.Value.Asked) < Duration / 6))];
            foreach (var (_, entry) in due)
                entry.Asked = _time.GetTimestamp();
        }

        foreach (var (name, entry) in due)
            _ = RenewAsync(name, entry);
    }

    private async Task RenewAsync(string name, Entry entry)
    {
        var began = _time.GetTimestamp();
        try
        {
            var isRenewed = await _lease.RenewAsync(name).ConfigureAwait(false);
            lock (_gate)
            {
                if (isRenewed)
                    (entry.Renewed, entry.Failure) = (Math.Max(began, entry.Renewed!.Value), null);
                else if (_entries.GetValueOrDefault(name) == entry)
                    LoseTaken(name);
            }
        }
        catch (ClusterException failure)
        {
            lock (_gate)
                (entry.Asked, entry.Failure) = (null, failure.Message);
        }
    }

    /// <summary>Tries twice. If the first attempt's silo failed, the second attempt goes to another silo.</summary>
    private async Task ReleaseAsync(string name)
    {
        for (var tries = 0; tries < 2; tries++)
        {
            try
            {
                await _lease.ReleaseAsync(name).ConfigureAwait(false);
                return;
            }
            catch (ClusterException)
            {
                // Without renewals the register expires.
            }
        }
    }

    /// <summary>Gives up two ticks early, so that the owner knows before the register expires.</summary>
    private void LoseOverdue()
    {
        if (_entries.FirstOrDefault(held => Age(held.Value.Renewed) >= Duration * 0.9) is ({ } name, var entry))
            Lose($"Register '{name}' could not be renewed in time. {entry.Failure}".TrimEnd());
    }

    private void LoseTaken(string name) => Lose($"Register '{name}' was overwritten or deleted, or has expired.");

    private void Lose(string why)
    {
        _whyLost ??= why;

        // The owner's callbacks must not run under the lock.
        _ = _lost.CancelAsync();
    }

    private void ThrowIfEnded()
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        if (_whyLost is not null)
            throw new RegisterLeaseLostException($"Lease {Id} is lost. {_whyLost}");
    }

    private TimeSpan? Age(long? timestamp) => timestamp is { } then ? _time.GetElapsedTime(then) : null;

    private sealed class Entry
    {
        /// <summary>The start time of the last successful write or renewal. Null until one succeeds.</summary>
        public long? Renewed { get; set; }

        /// <summary>The start time of the last renewal. Null after a failure.</summary>
        public long? Asked { get; set; }

        public string? Failure { get; set; }
    }
}
