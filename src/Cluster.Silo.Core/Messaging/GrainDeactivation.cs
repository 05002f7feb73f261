namespace Cluster.Silo.Messaging;

internal static class GrainDeactivation
{
    private static readonly TimeSpan Delay = TimeSpan.FromSeconds(1);

    /// <summary>Deactivates the grain in a second, if <paramref name="isUnused"/> holds then.</summary>
    /// <remarks>
    /// Use this instead of <c>DeactivateOnIdle</c> in a method with many concurrent callers. Orleans forwards the waiting calls to the next
    /// activation, and rejects a call that has been forwarded twice.
    /// </remarks>
    public static void DeactivateSoon(this IGrainBase grain, Func<bool> isUnused)
    {
        IGrainTimer timer = null!;
        timer = grain.RegisterGrainTimer(
            () =>
            {
                timer.Dispose();
                if (isUnused())
                    grain.DeactivateOnIdle();

                return Task.CompletedTask;
            },
            Delay,
            Timeout.InfiniteTimeSpan);
    }
}
