namespace Cluster.Silo.Compute;

/// <summary>
/// Fails the largest data work in this process when the live heap passes <see cref="MemoryShares.Ceiling"/>, so that the replicas never
/// run out of memory. It is the defense behind the limits of the operators, which cannot see users' objects or each other. Thread-safe.
/// </summary>
internal sealed class MemoryWatch(string silo, MemoryShares shares)
{
    /// <summary>A thread fills up to 20 MB in this time.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(25);

    /// <summary>How long failed work may take to free its memory, on all silos.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(3);

    private readonly Lock _gate = new();
    private readonly HashSet<WatchedWork> _works = [];
    private long? _failedAt;
    private bool _isWatching;

    /// <summary>The heap does not follow a test's clock.</summary>
    private static TimeProvider Time => TimeProvider.System;

    /// <summary>Watches some work until the result is disposed.</summary>
    /// <param name="name">Names it after "the".</param>
    /// <param name="remedy">How to make such work smaller, as the start of a sentence.</param>
    /// <param name="measure">Estimates its bytes, on any thread. Without it, the work is charged the heap's growth while it runs.</param>
    public WatchedWork Watch(string name, string remedy, Func<long>? measure = null)
    {
        lock (_gate)
        {
            var work = new WatchedWork(this, name, remedy, measure) { LeastUnmeasured = Unmeasured(GC.GetTotalMemory(false)) };
            _works.Add(work);
            if (!_isWatching && shares.Ceiling < shares.Heap)
            {
                using var detached = ExecutionContext.SuppressFlow();
                _isWatching = true;
                _ = Task.Run(WatchAsync);
            }

            return work;
        }
    }

    /// <summary>Runs work under the watch, and calls <paramref name="stop"/> on the caller's scheduler if the work must end.</summary>
    /// <exception cref="MemoryExceededException">The work has failed for lack of memory.</exception>
    public async Task<T> RunAsync<T>(string name, string remedy, Func<Task<T>> run, Func<Task> stop)
    {
        using var work = Watch(name, remedy);
        try
        {
            var running = run();
            if (await Task.WhenAny(running, work.Exceeded) != running)
                await stop();

            return await running;
        }
        catch (Exception e) when ((work.Error ?? work.Explain(e)) is { } error)
        {
            throw new MemoryExceededException(error, e);
        }
    }

    /// <summary>Fails the largest work if a collection has left too many bytes.</summary>
    public void Judge(long live)
    {
        lock (_gate)
        {
            var isFreeing = _failedAt is { } at && Time.GetElapsedTime(at) < Grace;
            if (live <= shares.Ceiling + (isFreeing ? shares.Heap / 8 : 0))
                return;

            // Small work is not to blame for a heap that the registers or the program's own grains have filled.
            var (largest, bytes) = _works.Where(work => work.Error is null).Select(work => (Work: work, Bytes: SizeOf(work, live)))
                .DefaultIfEmpty().MaxBy(one => one.Bytes);
            if (bytes < shares.Heap / 16)
                return;

            _failedAt = Time.GetTimestamp();
            largest.Fail(Describe(largest, bytes));
        }
    }

    /// <summary>The bytes that the last full collection found alive, and that collection's number.</summary>
    private static (long Index, long Live) LastFullCollection()
    {
        var (background, blocking) = (GC.GetGCMemoryInfo(GCKind.Background), GC.GetGCMemoryInfo(GCKind.FullBlocking));
        var last = background.Index > blocking.Index ? background : blocking;
        return (last.Index, last.PromotedBytes);
    }

    /// <summary>Collects in the background, because a blocking collection of a full heap would stop the replicas for a second.</summary>
    private static async Task<long> MeasureLiveAsync()
    {
        var before = LastFullCollection().Index;
        do
        {
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
            await Task.Delay(Interval, Time);
        }
        while (LastFullCollection().Index == before);

        return LastFullCollection().Live;
    }

    private async Task WatchAsync()
    {
        for (var collected = 0L; ;)
        {
            await Task.Delay(Interval, Time);
            var used = GC.GetTotalMemory(forceFullCollection: false);
            lock (_gate)
            {
                if (!(_isWatching = _works.Count > 0))
                    return;

                var unmeasured = Unmeasured(used);
                foreach (var work in _works)
                    work.LeastUnmeasured = Math.Min(work.LeastUnmeasured, unmeasured);
            }

            // A heap that stays near the ceiling must not be collected without a pause.
            collected = Math.Min(collected, used);
            if (used > Math.Max(shares.Ceiling, collected + (shares.Heap / 16)))
                Judge(collected = await MeasureLiveAsync());
        }
    }

    private long Unmeasured(long heap) => Math.Max(0, heap - _works.Sum(work => work.Measure?.Invoke() ?? 0));

    private long SizeOf(WatchedWork work, long heap) => work.Measure?.Invoke() ?? Math.Max(0, Unmeasured(heap) - work.LeastUnmeasured);

    private string Describe(WatchedWork work, long bytes) =>
        $"The {work.Name} ran out of memory on {silo}. It had taken about {bytes >> 20:N0} MiB and needed more. All work there may "
        + $"fill {shares.Ceiling >> 20:N0} MiB together. {work.Remedy}, or give each silo more memory.";

    private string? Explain(WatchedWork work, Exception failure)
    {
        if (MemoryExceededException.Find(failure) is not { } cause)
            return null;

        lock (_gate)
        {
            return cause is OutOfMemoryException
                ? Describe(work, SizeOf(work, GC.GetTotalMemory(forceFullCollection: false)))
                : $"The {work.Name} needs too much memory on {silo}. {cause.Message}";
        }
    }

    /// <summary>A task, a training or a stream's share, while it runs.</summary>
    internal sealed class WatchedWork(MemoryWatch watch, string name, string remedy, Func<long>? measure) : IDisposable
    {
        private readonly TaskCompletionSource _exceeded = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public string Name => name;

        public string Remedy => remedy;

        public Func<long>? Measure => measure;

        /// <summary>The smallest heap since the work began, without the work that measures itself.</summary>
        public long LeastUnmeasured { get; set; }

        /// <summary>Why the work must fail, or null while it may continue.</summary>
        public string? Error { get; private set; }

        /// <summary>Completes when <see cref="Error"/> is set.</summary>
        public Task Exceeded => _exceeded.Task;

        /// <summary>Returns the error for the user if a failure comes from a lack of memory, otherwise null.</summary>
        public string? Explain(Exception failure) => watch.Explain(this, failure);

        public void Fail(string error)
        {
            Error = error;
            _exceeded.SetResult();
        }

        public void Dispose()
        {
            lock (watch._gate)
                watch._works.Remove(this);
        }
    }
}
