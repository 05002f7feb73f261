using System.Runtime.ExceptionServices;

namespace Cluster.Learning.Training;

/// <summary>Spreads independent work over the processors of this machine.</summary>
internal static class Workers
{
    /// <summary>Computes a result for each index below <paramref name="count"/>. Rethrows the first exception unwrapped.</summary>
    public static T[] Compute<T>(int count, Func<int, T> compute, CancellationToken cancellation = default)
    {
        var results = new T[count];
        try
        {
            Parallel.For(0, count, new ParallelOptions { CancellationToken = cancellation }, i => results[i] = compute(i));
        }
        catch (AggregateException failures)
        {
            ExceptionDispatchInfo.Throw(failures.InnerExceptions[0]);
        }
        return results;
    }
}
