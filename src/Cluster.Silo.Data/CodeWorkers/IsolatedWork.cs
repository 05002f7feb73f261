using System.Linq.Expressions;

namespace Cluster.Silo.Compute;

/// <summary>A service that keeps a silo's share of jobs, streams or trainings. It runs both in the silo and in its code workers.</summary>
internal interface IHostedWork
{
    /// <summary>Stops and discards some work. Returns when its code has stopped.</summary>
    Task DropAsync(string name);
}

/// <summary>
/// Sends a grain service's calls to the <typeparamref name="THost"/> that has their work: that of a code worker, or the silo's own. It must
/// be used on the grain service's scheduler.
/// </summary>
internal sealed class IsolatedWork<THost>(CodeWorkers workers, THost local, TimeProvider time)
    where THost : IHostedWork
{
    private readonly Dictionary<string, Entry> _entries = [];

    /// <summary>Opens work where its code may run.</summary>
    /// <param name="name">The name in later calls.</param>
    /// <param name="work">The work.</param>
    /// <param name="turn">The number of the caller's epoch or run. An earlier one cannot close the work.</param>
    /// <param name="open">The call.</param>
    /// <param name="lost">Creates the response from the <see cref="WorkerLostException.Blame"/>, if the work has lost its worker.</param>
    public async Task<T> OpenAsync<T>(string name, CodeWork work, long turn, Expression<Func<THost, Task<T>>> open, Func<string?, T> lost)
    {
        var isIsolated = await workers.IsolatesAsync(work.Assembly);
        if (_entries.TryGetValue(name, out var entry) && entry.Use.Work != work)
            await CloseAsync(name, long.MaxValue);

        if (!isIsolated)
            return await open.Compile(preferInterpretation: true)(local);

        try
        {
            if (!_entries.TryGetValue(name, out entry))
            {
                _entries.Add(name, entry = new Entry(workers.Use(work)));

                // An earlier build may have been the silo's own.
                local.DropAsync(name).Ignore();
            }

            (entry.Turn, entry.LastCall) = (Math.Max(entry.Turn, turn), time.GetTimestamp());
            return await entry.Use.CallAsync(open, CancellationToken.None);
        }
        catch (WorkerLostException e)
        {
            if (entry is not null && _entries.GetValueOrDefault(name) == entry)
                _entries.Remove(name);

            return lost(e.Blame);
        }
    }

    /// <summary>Calls the host that has the work. Returns <paramref name="unknown"/> if its worker has ended.</summary>
    public async Task<T> CallAsync<T>(string name, Expression<Func<THost, Task<T>>> call, T unknown)
    {
        if (!_entries.TryGetValue(name, out var entry))
            return await call.Compile(preferInterpretation: true)(local);

        try
        {
            entry.LastCall = time.GetTimestamp();
            return await entry.Use.CallAsync(call, CancellationToken.None);
        }
        catch (WorkerLostException)
        {
            return unknown;
        }
    }

    /// <summary>Whether the work is open in a worker that has ended.</summary>
    public bool IsLost(string name) => _entries.GetValueOrDefault(name)?.Use.Lost.IsCompleted == true;

    /// <summary>Stops work in a worker. Returns false if a later turn has opened it.</summary>
    public async Task<bool> CloseAsync(string name, long turn)
    {
        if (_entries.GetValueOrDefault(name)?.Turn > turn)
            return false;

        if (_entries.Remove(name, out var entry))
            await entry.Use.EndAsync<THost>(host => host.DropAsync(name));

        return true;
    }

    /// <summary>Stops the work in workers that has had no call for some time.</summary>
    public void CloseIdle(TimeSpan timeout)
    {
        foreach (var (name, _) in _entries.Where(entry => time.GetElapsedTime(entry.Value.LastCall) > timeout).ToList())
            CloseAsync(name, long.MaxValue).Ignore();
    }

    private sealed class Entry(WorkerUse use)
    {
        public WorkerUse Use => use;

        public long Turn { get; set; }

        public long LastCall { get; set; }
    }
}
