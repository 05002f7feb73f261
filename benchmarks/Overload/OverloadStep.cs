using System.Collections.Concurrent;
using System.Diagnostics;
using Cluster.Registers;
using Cluster.Transactions;
using Grpc.Core;

namespace Cluster.Benchmarks.Overload;

/// <summary>The result of a number of callers that each call again at once, or 100 ms after an error.</summary>
/// <param name="Rate">The calls that succeeded in a second, after the ramp.</param>
/// <param name="Done">All calls that succeeded.</param>
/// <param name="Refused">The calls that failed without effect.</param>
/// <param name="Unknown">The calls that failed and may have had an effect.</param>
internal sealed record OverloadStep(double Rate, int Done, int Refused, int Unknown)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private static int _numbers;

    /// <summary>Returns when all calls have ended. Those that end after the measured time count only in the totals.</summary>
    public static async Task<OverloadStep> RunAsync(OverloadWork work, int callers, TimeSpan ramp, TimeSpan measured)
    {
        var (began, done, refused) = (Stopwatch.GetTimestamp(), 0, 0);
        var unknown = new ConcurrentQueue<Exception>();
        var calling = Task.WhenAll(Enumerable.Range(0, callers).Select(_ => Task.Run(CallAsync)));
        await Task.Delay(ramp);
        var (before, since) = (Volatile.Read(ref done), Stopwatch.GetTimestamp());
        await Task.Delay(measured);
        var rate = (Volatile.Read(ref done) - before) / Stopwatch.GetElapsedTime(since).TotalSeconds;
        await calling;
        foreach (var kind in unknown.GroupBy(failure => failure.GetType().Name))
            Console.WriteLine($"  {kind.Count():N0} x {kind.Key}: {kind.First().Message}");

        return new(rate, done, refused, unknown.Count);

        async Task CallAsync()
        {
            while (Stopwatch.GetElapsedTime(began) < ramp + measured)
            {
                try
                {
                    await work.Call(Interlocked.Increment(ref _numbers));
                    Interlocked.Increment(ref done);
                }
                catch (Exception failure) when (failure is ClusterException or RpcException)
                {
                    if (HadNoEffect(failure))
                        Interlocked.Increment(ref refused);
                    else
                        unknown.Enqueue(failure);

                    await Task.Delay(Pause);
                }
            }
        }
    }

    private static bool HadNoEffect(Exception failure) => failure is QuorumUnreachableException { MayHaveTakenEffect: false }
        or TransactionAbortedException or ClusterUnreachableException or RpcException { StatusCode: StatusCode.ResourceExhausted };
}
