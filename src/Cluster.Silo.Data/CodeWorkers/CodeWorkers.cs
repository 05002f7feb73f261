using System.ComponentModel;
using System.Linq.Expressions;
using Cluster.Shared;
using Cluster.Silo.Data.Uploads;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Cluster.Silo.Compute;

/// <summary>
/// This silo's code workers: the processes that run the code which is no part of the silo's own program. Such code can overflow its stack,
/// exit or never return, and only the end of a process stops that. See decision 127.
/// </summary>
internal sealed class CodeWorkers(
    IServiceProvider services, SiloUploads uploads, IOptions<ClusterDataOptions> options, TimeProvider time, ILogger<CodeWorkers> logger,
    WorkerSetup? setup = null) : IDisposable
{
    /// <summary>How long code may take to stop before its worker is ended.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(10);

    /// <summary>A worker for suspects only waits for the next step of the same work.</summary>
    private static readonly TimeSpan SuspectsIdleTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Native code can allocate some 50 MB in this time.</summary>
    private static readonly TimeSpan BusyInterval = TimeSpan.FromMilliseconds(25);

    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(1);
    private static readonly ContainerMemory? Container = ContainerMemory.Find();
    private readonly Lock _gate = new();
    private readonly Suspects _suspects = new(time);
    private readonly List<Worker> _workers = [];
    private readonly ChangeSignal _used = new();
    private bool _isWatching;
    private bool _isDisposed;

    /// <summary>Whether an assembly runs in a worker. False in a worker itself.</summary>
    /// <exception cref="OrleansException">The storage failed; a later call may succeed.</exception>
    public ValueTask<bool> IsolatesAsync(string? assembly) =>
        assembly is not null && setup is { IsEnabled: true } ? uploads.IsForeignAsync(assembly) : ValueTask.FromResult(false);

    /// <summary>Calls a service in the silo or in a worker. Repeats the call if other work may have ended that worker.</summary>
    /// <exception cref="WorkerLostException">The work's own code has ended its worker.</exception>
    public async Task<T> RunAsync<TService, T>(CodeWork work, Expression<Func<TService, Task<T>>> call, CancellationToken cancellationToken)
    {
        if (!await IsolatesAsync(work.Assembly))
            return (T)(await WorkerCall.Of(call).InvokeAsync(services, cancellationToken))!;

        while (true)
        {
            using var use = Use(work);
            try
            {
                return await use.CallAsync(call, cancellationToken);
            }
            catch (WorkerLostException e) when (e.Blame is null)
            {
                cancellationToken.ThrowIfCancellationRequested();
            }
        }
    }

    /// <summary>Assigns work to a worker, and starts that if needed.</summary>
    /// <exception cref="WorkerLostException">No worker can be started.</exception>
    public WorkerUse Use(CodeWork work)
    {
        lock (_gate)
        {
            if (_isDisposed)
                throw new SiloUnavailableException("The silo is stopping.");

            var group = _suspects.GroupOf(work);
            var worker = _workers.Find(one => one.Group == group && !one.Process.IsRetired) ?? Start(group, isShared: group == work.Kind);
            var use = new WorkerUse(work, worker.Process, worker.Lost.Task, (ended, running) => ReleaseAsync(worker, ended, running));
            worker.Uses.Add(use);
            _used.Raise();
            return use;
        }
    }

    /// <exception cref="AccessDeniedException">No worker has that key.</exception>
    public CodeProcess Find(Guid key)
    {
        lock (_gate)
        {
            return _workers.Find(worker => worker.Process.Key == key)?.Process
                ?? throw new AccessDeniedException("Only a silo's own code workers may make this call.");
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            _workers.ForEach(worker => worker.Process.Retire());
        }
    }

    private static string Describe(IEnumerable<CodeWork> works) => string.Join(", ", works.Select(work => $"the {work.Kind} {work.Name}"));

    /// <summary>Workers may take what the silo and the queries leave. Kubernetes kills all processes of a full container.</summary>
    private static bool IsContainerFull() => Container?.Free() < Container?.Limit / 16;

    private Worker Start(string group, bool isShared)
    {
        Worker worker;
        try
        {
            var process = new CodeProcess(setup!.CreateSettings());
            worker = new Worker(process, group, isShared ? IdleTimeout : SuspectsIdleTimeout);
        }
        catch (Win32Exception e)
        {
            throw new WorkerLostException($"The silo's code worker cannot be started: {e.Message}");
        }

        _workers.Add(worker);

        // The caller's scheduler and request context must not outlive its call.
        using var detached = ExecutionContext.SuppressFlow();
        _ = Task.Run(() => AwaitEndAsync(worker));
        _ = _isWatching ? null : Task.Run(WatchAsync);
        _isWatching = true;
        return worker;
    }

    private async Task AwaitEndAsync(Worker worker)
    {
        var cause = await worker.Process.Ended;
        string? blame = null;
        lock (_gate)
        {
            _workers.Remove(worker);
            var works = worker.Uses.Select(use => use.Work).Distinct().ToList();
            if (cause is not null)
            {
                logger.WorkerEnded(works.Count == 0 ? "nothing" : Describe(works), cause);
                if (_suspects.Crashed(works))
                {
                    blame = worker.Process.Joined.IsCompleted
                        ? $"The {works[0].Kind}'s code ended its process on {setup!.SiloName}, also when it ran alone. {cause}"
                        : cause;
                }
            }

            worker.Process.Dispose();
        }

        worker.Lost.SetResult(blame);
        LockedFolder.DeleteAbandoned(options.Value.WorkRoot());
    }

    /// <summary>Keeps the work in its worker until the calls that it has abandoned have ended. Ends the worker if they do not.</summary>
    private async Task ReleaseAsync(Worker worker, WorkerUse use, Task running)
    {
        await Task.WhenAny(worker.Process.Joined, worker.Lost.Task);
        await running.WaitAsync(Grace, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            worker.Uses.Remove(use);
            worker.UsedAt = time.GetTimestamp();
            if (!running.IsCompleted && _workers.Contains(worker))
            {
                logger.WorkerStuck(Describe([use.Work]));
                worker.Process.Retire();
            }
        }
    }

    /// <summary>Ends idle workers, and the largest one when they take too much memory together.</summary>
    private async Task WatchAsync()
    {
        while (true)
        {
            Task pause;
            lock (_gate)
            {
                var live = _workers.FindAll(worker => !worker.Process.IsRetired);
                if (!(_isWatching = live.Count > 0))
                    return;

                var (busy, idle) = (live.FindAll(worker => worker.Uses.Count > 0), live.FindAll(worker => worker.Uses.Count == 0));
                var sizes = live.ToDictionary(worker => worker, worker => worker.Process.MeasureMemory());
                var isFull = sizes.Values.Sum() > MemoryShares.Current.CodeWorkers || IsContainerFull();
                foreach (var worker in idle.Where(worker => isFull || time.GetElapsedTime(worker.UsedAt) > worker.IdleTimeout))
                    worker.Process.Retire();

                // The kernel takes a while to free the memory of a process that was killed.
                var isFreeing = _workers.Exists(worker => worker.Process.IsRetired || worker.Process.TookTooMuch);
                if (isFull && !isFreeing)
                    busy.MaxBy(worker => sizes[worker])!.Process.KillForMemory();

                _suspects.Sweep(busy.SelectMany(worker => worker.Uses).Select(use => use.Work).ToHashSet());
                pause = busy.Count > 0 ? Task.Delay(BusyInterval, time) : _used.Next.WaitAsync(IdleInterval, time);
            }

            await pause.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private sealed class Worker(CodeProcess process, string group, TimeSpan idleTimeout)
    {
        public CodeProcess Process => process;

        public string Group => group;

        public TimeSpan IdleTimeout => idleTimeout;

        public List<WorkerUse> Uses { get; } = [];

        public long UsedAt { get; set; }

        /// <summary>Completes with the <see cref="WorkerLostException.Blame"/>.</summary>
        public TaskCompletionSource<string?> Lost { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
