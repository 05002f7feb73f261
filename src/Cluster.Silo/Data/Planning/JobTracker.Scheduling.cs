using Cluster.Silo.Data.Messages;

namespace Cluster.Silo.Data.Planning;

/// <summary>What is to be done next, and where.</summary>
internal sealed partial class JobTracker
{
    /// <summary>
    /// Which of equally loaded silos comes first. Jobs know nothing of each other, so with one order all small ones would run on one silo.
    /// </summary>
    public int FirstHost { get; set; }

    private void Schedule()
    {
        if (_started && Error is null && _write.State != TrackedTaskState.Done && _hosts.Count > 0)
        {
            ScheduleTasks();
        }

        Stamp();
    }

    private void ScheduleTasks()
    {
        if (NeedsMaps)
        {
            ScheduleMaps();
        }

        // A shuffle begins when all that is before it is done, and waits again while some of that is lost.
        var before = new List<TrackedTask>(_maps);
        for (var shuffle = 0; shuffle < _plan.Shuffles && before.TrueForAll(task => task.State == TrackedTaskState.Done); shuffle++)
        {
            ScheduleReduces(shuffle, before);
            before.AddRange(ReducesOf(shuffle));
        }

        if (!NeedsMaps && _write.State == TrackedTaskState.Waiting)
        {
            ScheduleWrite();
        }
    }

    private void ScheduleMaps()
    {
        foreach (var map in _maps)
        {
            if (map.State != TrackedTaskState.Waiting)
            {
                continue;
            }

            if (LeastLoaded(map, host => host.MapSlots - host.Maps) is not { } host)
            {
                return;
            }

            Start(map, host);
        }
    }

    private ArraySegment<TrackedTask> ReducesOf(int shuffle) => new(_reduces, shuffle * _plan.Partitions, _plan.Partitions);

    private void ScheduleReduces(int shuffle, List<TrackedTask> before)
    {
        // Reduce tasks that were at work when an output got lost hear of the new one here.
        foreach (var host in _hosts.Values.Where(host => host.Reduces[shuffle] > 0))
        {
            TellAll(host, before);
        }

        foreach (var reduce in ReducesOf(shuffle))
        {
            if (reduce.State != TrackedTaskState.Waiting)
            {
                continue;
            }

            if (LeastLoaded(reduce, host => host.ReduceSlots - host.Reduces[shuffle]) is not { } host)
            {
                return;
            }

            TellAll(host, before);
            Start(reduce, host);
        }
    }

    /// <summary>The write task goes where most of its input lies.</summary>
    private void ScheduleWrite()
    {
        var host = _hosts.Values.MaxBy(host => _reduces.Where(reduce => reduce.Host == host.Key).Sum(reduce => reduce.OutputBytes))!;
        TellAll(host, _reduces);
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
    /// The silo with the most free slots, but for a task that failed not the silo where it did, unless there is no other.
    /// </summary>
    private TrackedHost? LeastLoaded(TrackedTask task, Func<TrackedHost, int> free)
    {
        TrackedHost? best = null;
        var first = FirstHost % _hosts.Count;
        foreach (var host in _hosts.Values.Skip(first).Concat(_hosts.Values.Take(first)))
        {
            if (free(host) > 0 && (best is null || Rank(host) > Rank(best)))
            {
                best = host;
            }
        }

        return best;

        int Rank(TrackedHost host) => task.Failures > 0 && host.Key == task.Host ? int.MinValue : free(host);
    }

    private static void TellAll(TrackedHost host, IEnumerable<TrackedTask> tasks)
    {
        foreach (var task in tasks)
        {
            if (task.State == TrackedTaskState.Done)
            {
                host.Tell(task);
            }
        }
    }
}
