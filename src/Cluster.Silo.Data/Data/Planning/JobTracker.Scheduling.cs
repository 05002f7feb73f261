using Cluster.Silo.Data.Messages;

namespace Cluster.Silo.Data.Planning;

/// <summary>Assigns tasks to silos.</summary>
internal sealed partial class JobTracker
{
    /// <summary>
    /// Breaks ties between equally loaded silos. Jobs are scheduled independently, so a fixed order would put all small jobs on one silo.
    /// </summary>
    public int FirstHost { get; set; }

    private void Schedule()
    {
        var isRunning = _started && Error is null && _write.State != TrackedTaskState.Done;
        if (isRunning && _hosts.Count > 0)
            ScheduleTasks();

        Stamp();
    }

    private void ScheduleTasks()
    {
        if (NeedsMaps)
            ScheduleMaps();

        // A shuffle starts when all earlier tasks are done, and pauses while any of their outputs is lost.
        var before = new List<TrackedTask>(_maps);
        for (var shuffle = 0; shuffle < _plan.Shuffles && before.TrueForAll(task => task.State == TrackedTaskState.Done); shuffle++)
        {
            ScheduleReduces(shuffle, before);
            before.AddRange(ReducesOf(shuffle));
        }

        if (!NeedsMaps && _write.State == TrackedTaskState.Waiting)
            ScheduleWrite();
    }

    private void ScheduleMaps()
    {
        foreach (var map in _maps)
        {
            if (map.State != TrackedTaskState.Waiting)
                continue;

            if (LeastLoaded(map, host => host.MapSlots - host.Maps) is not { } host)
                return;

            Start(map, host);
        }
    }

    private ArraySegment<TrackedTask> ReducesOf(int shuffle) => new(_reduces, shuffle * _plan.Partitions, _plan.Partitions);

    private void ScheduleReduces(int shuffle, List<TrackedTask> before)
    {
        // Notify running reduce tasks of outputs that replace lost ones.
        foreach (var host in _hosts.Values.Where(host => host.Reduces[shuffle] > 0))
            NotifyAll(host, before);

        foreach (var reduce in ReducesOf(shuffle))
        {
            if (reduce.State != TrackedTaskState.Waiting)
                continue;

            if (LeastLoaded(reduce, host => host.ReduceSlots - host.Reduces[shuffle]) is not { } host)
                return;

            NotifyAll(host, before);
            Start(reduce, host);
        }
    }

    /// <summary>Places the write task on the silo that holds the largest share of its input.</summary>
    private void ScheduleWrite()
    {
        var host = _hosts.Values.MaxBy(host => _reduces.Where(reduce => reduce.Host == host.Key).Sum(reduce => reduce.OutputBytes))!;
        NotifyAll(host, _reduces);
        Start(_write, host);
    }

    private void Start(TrackedTask task, TrackedHost host)
    {
        task.State = TrackedTaskState.Running;
        task.Host = host.Key;
        task.Attempt = ++_lastAttempt;
        task.Attempts++;
        Count(host, task, 1);
        host.Start(task.CurrentAttempt);
    }

    /// <summary>
    /// Returns the silo with the most free slots. Avoids the silo on which the task last failed, unless no other has a free slot.
    /// </summary>
    private TrackedHost? LeastLoaded(TrackedTask task, Func<TrackedHost, int> free)
    {
        TrackedHost? best = null;
        var first = FirstHost % _hosts.Count;
        foreach (var host in _hosts.Values.Skip(first).Concat(_hosts.Values.Take(first)))
        {
            if (free(host) > 0 && (best is null || Rank(host) > Rank(best)))
                best = host;
        }

        return best;

        int Rank(TrackedHost host) => task.Failures > 0 && host.Key == task.Host ? int.MinValue : free(host);
    }

    private static void NotifyAll(TrackedHost host, IEnumerable<TrackedTask> tasks)
    {
        foreach (var task in tasks)
        {
            if (task.State == TrackedTaskState.Done)
                host.AnnounceOutput(task);
        }
    }
}
