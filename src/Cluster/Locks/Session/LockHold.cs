using System.Diagnostics;

namespace Cluster.Locks.Session;

/// <summary>The telemetry of a held lock: its start time, and its span if tracing is enabled.</summary>
internal sealed class LockHold(Activity? activity, long began)
{
    /// <param name="handle">The lock's handle.</param>
    /// <param name="end"><c>released</c>, <c>expired</c> or <c>broken</c>.</param>
    public void End(LockHandle handle, string end)
    {
        LockTelemetry.HoldEnded(handle, Stopwatch.GetElapsedTime(began), end);
        if (activity is null)
            return;
        activity.SetTag("cluster.lock.fencing_token", handle.FencingToken);
        activity.SetTag("cluster.lock.end", end);
        if (end != "released")
            activity.SetStatus(ActivityStatusCode.Error, end);

        // Stopping an activity makes its parent current, so restore the caller's activity.
        var current = Activity.Current;
        activity.Stop();
        Activity.Current = current;
    }
}
