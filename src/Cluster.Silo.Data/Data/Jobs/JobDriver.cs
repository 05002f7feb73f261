using System.Runtime.ExceptionServices;
using Cluster.Silo.Data.Hosting;
using Cluster.Silo.Data.Messages;
using Cluster.Silo.Data.Planning;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Data.Jobs;

/// <summary>Relays messages between a job's tracker and the active silos. Runs on the job grain's scheduler.</summary>
internal sealed class JobDriver
{
    /// <summary>How long scheduling waits for silos that have not responded and may have outputs from an earlier driver.</summary>
    private static readonly TimeSpan GatherTimeout = TimeSpan.FromSeconds(1.5);

    private readonly JobTracker _tracker;
    private readonly SiloCalls<IPartitionHost> _hosts;
    private readonly IClusterMembershipService _membership;
    private readonly Dictionary<string, HostPoller> _pollers = [];
    private readonly List<Task> _ended = [];
    private Queue<KeyValuePair<string, string>> _spare = [];
    private readonly ChangeSignal _changed = new();
    private bool _isFenced;
    private bool _needsAllSilos;
    private ExceptionDispatchInfo? _failure;

    public JobDriver(
        JobPlan plan, long epoch, JobProgress? earlier, SiloCalls<IPartitionHost> hosts, IClusterMembershipService membership,
        TimeProvider time, ILogger<JobGrain> logger)
    {
        Plan = plan;
        Epoch = epoch;
        Time = time;
        Logger = logger;
        _hosts = hosts;
        _membership = membership;
        _tracker = new JobTracker(plan, epoch, time) { FirstHost = (int)(StableHash.ComputeHash(plan.JobId) >> 1) };
        if (earlier is not null)
            _tracker.MergeProgress(earlier);
    }

    public JobPlan Plan { get; }

    public long Epoch { get; }

    /// <summary>The driver's own silo, which the job uses first.</summary>
    public required SiloAddress Home { get; init; }

    /// <summary>The maximum number of silos on which the job is opened. Other silos receive no messages.</summary>
    public required int MaxSilos { get; set; }

    /// <summary>Whether a silo has crashed with work of this job, which has yet to be counted.</summary>
    public bool HasLostSilo { get; set; }

    /// <summary>Stores a crash before any task starts again. Receives the number of tasks that are done.</summary>
    public required Func<int, Task> CountCrash { get; init; }

    public TimeProvider Time { get; }

    public ILogger Logger { get; }

    /// <summary>The state of the job, to be read between two steps of the grain.</summary>
    public JobTracker Tracker => _tracker;

    /// <summary>
    /// Runs the job to completion and returns its result. Awaits <paramref name="commit"/> before the result file gets its final name.
    /// </summary>
    /// <exception cref="JobErrorException">The job failed.</exception>
    /// <exception cref="DriverFencedException">Another driver has taken over.</exception>
    public async Task<WrittenResult> RunAsync(Func<Task> commit, bool isCommitting, CancellationToken cancellationToken)
    {
        using var stopping = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var watching = WatchMembershipAsync(stopping.Token);
        try
        {
            await GatherAsync(cancellationToken);
            if (isCommitting)
                _tracker.Commit();

            _tracker.Start();
            while (true)
            {
                while (HasLostSilo)
                {
                    HasLostSilo = false;
                    await CountCrash(_tracker.DoneTasks);
                }

                SendOrders();
                var changed = _changed.Next;
                _failure?.Throw();
                if (_isFenced)
                    throw new DriverFencedException($"Job {Plan.JobId} has a later driver than epoch {Epoch}.");

                if (_tracker.Error is { } error)
                    throw new JobErrorException(error);

                if (_tracker.Completed is { } completed)
                    return completed;

                if (_needsAllSilos)
                {
                    (_needsAllSilos, MaxSilos) = (false, int.MaxValue);
                    OpenSpareSilos(stopping.Token);
                    await GatherAsync(cancellationToken);
                    _tracker.Start();
                    continue;
                }

                if (_tracker.Ready is not null)
                {
                    await commit();
                    _tracker.Commit();
                    continue;
                }

                await changed.WaitAsync(cancellationToken);
            }
        }
        finally
        {
            await stopping.CancelAsync();
            await watching;
            foreach (var poller in _pollers.Values)
            {
                poller.Dispose();
                _ended.Add(poller.Running);
            }

            await Task.WhenAll(_ended);
        }
    }

    /// <summary>Closes the job on its silos. A silo that misses the message drops the job after a few minutes.</summary>
    public async Task CloseAsync()
    {
        foreach (var poller in _pollers.Values)
        {
            try
            {
                await poller.CloseJobAsync();
            }
            catch (Exception e) when (e is OrleansException or TimeoutException)
            {
                Logger.HostDoesNotAnswer(e, Plan.JobId, poller.Name);
            }
        }
    }

    internal void Opened(HostPoller poller, HostReport report)
    {
        _tracker.AddHost(poller.Key, poller.Name, report.Workers, report.Tasks);
        _changed.Raise();
    }

    internal void Reported(HostPoller poller, HostReport report)
    {
        if (_spare.Count > 0 && report.Tasks.Any(task => task.State == TaskState.Failed))
        {
            // The fault may be the silo's own, so the next attempt waits for the other silos.
            _needsAllSilos = true;
            _tracker.Pause();
        }

        _tracker.Apply(poller.Key, report.Tasks);
        _changed.Raise();
    }

    internal void Forgotten(HostPoller poller)
    {
        _tracker.RemoveHost(poller.Key);
        _changed.Raise();
    }

    internal void Fenced()
    {
        _isFenced = true;
        _changed.Raise();
    }

    /// <summary>Stops the driver with an unexpected exception.</summary>
    internal void Fail(Exception failure)
    {
        _failure ??= ExceptionDispatchInfo.Capture(failure);
        _changed.Raise();
    }

    private async Task GatherAsync(CancellationToken cancellationToken)
    {
        var timeout = Task.Delay(GatherTimeout, Time, cancellationToken);
        while (!timeout.IsCompleted && AwaitsSilos() && MayContinue())
            await Task.WhenAny(_changed.Next, timeout);

        cancellationToken.ThrowIfCancellationRequested();

        bool AwaitsSilos() => _pollers.Count == 0 || _pollers.Values.Any(poller => !poller.IsOpen);
        bool MayContinue() => !_isFenced && _failure is null;
    }

    private async Task WatchMembershipAsync(CancellationToken stopping)
    {
        try
        {
            await foreach (var snapshot in _membership.MembershipUpdates.WithCancellation(stopping))
            {
                var active = snapshot.Members.Values.Where(member => member.Status == SiloStatus.Active)
                    .ToDictionary(member => member.SiloAddress.ToParsableString(), member => member.Name);
                foreach (var (key, poller) in _pollers.Where(poller => !active.ContainsKey(poller.Key)).ToList())
                {
                    Logger.HostLost(Plan.JobId, poller.Name);
                    _pollers.Remove(key);
                    poller.Dispose();
                    _ended.Add(poller.Running);
                    HasLostSilo |= _tracker.IsBusy(key) && _membership.HasCrashed(key);
                    _tracker.RemoveHost(key);
                }

                var home = Home.ToParsableString();
                _spare = new(active.Where(silo => !_pollers.ContainsKey(silo.Key))
                    .OrderBy(silo => (silo.Key != home, StableHash.ComputeHash(Plan.JobId + silo.Key))));
                OpenSpareSilos(stopping);
                _changed.Raise();
            }
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The driver has ended.
        }
        catch (Exception e)
        {
            Fail(e);
        }
    }

    private void OpenSpareSilos(CancellationToken stopping)
    {
        while (_pollers.Count < MaxSilos && _spare.TryDequeue(out var silo))
            _pollers.Add(silo.Key, new HostPoller(this, _hosts, silo.Key, silo.Value, stopping));
    }

    private void SendOrders()
    {
        foreach (var host in _tracker.Hosts)
        {
            if (_pollers.TryGetValue(host.Key, out var poller) && host.TakeOrders() is { } orders)
                poller.Send(orders);
        }
    }
}
