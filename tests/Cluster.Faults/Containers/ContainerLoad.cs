using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;

namespace Cluster.Faults.Containers;

/// <summary>Takes locks and increments registers continuously, and records each failed call.</summary>
internal sealed class ContainerLoad : IAsyncDisposable
{
    private const int LockCallers = 8;
    private const int RegisterCallers = 4;
    private const int Names = 4;

    private readonly CancellationTokenSource _stop = new();
    private readonly ClusterClient _cluster;
    private readonly Task[] _callers;
    private readonly long[] _tokens = new long[Names];
    private long _locks;
    private long _added;
    private long _unknown;

    public ContainerLoad(ClusterClient cluster)
    {
        _cluster = cluster;
        _callers =
        [
            .. Enumerable.Range(0, LockCallers).Select(caller => Task.Run(() => CallAsync(() => LockAsync(caller % Names)))),
            .. Enumerable.Range(0, RegisterCallers).Select(caller => Task.Run(() => CallAsync(() => AddAsync(caller)))),
        ];
    }

    /// <summary>All exceptions except unknown outcomes.</summary>
    public ConcurrentQueue<Exception> Errors { get; } = [];

    /// <summary>The current step of the test.</summary>
    public string Step { get; set; } = "start";

    /// <summary>The longest update of a register that ended in each step.</summary>
    public ConcurrentDictionary<string, TimeSpan> Longest { get; } = [];

    public long Locks => Interlocked.Read(ref _locks);

    /// <summary>Additions that were acknowledged.</summary>
    public long Added => Interlocked.Read(ref _added);

    /// <summary>Additions with an unknown outcome.</summary>
    public long Unknown => Interlocked.Read(ref _unknown);

    /// <summary>The sum of all registers.</summary>
    public async Task<long> TotalAsync()
    {
        var total = 0L;
        for (var caller = 0; caller < RegisterCallers; caller++)
            total += (await Register(caller).ReadAsync()).Value;
        return total;
    }

    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await Task.WhenAll(_callers);
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync();
        _stop.Dispose();
    }

    private async Task CallAsync(Func<Task> call)
    {
        while (!_stop.IsCancellationRequested)
        {
            try
            {
                await call();
            }
#pragma warning disable CA1031 // The test reports every exception.
            catch (Exception e)
#pragma warning restore CA1031
            {
                Errors.Enqueue(e);
            }

            await Task.Delay(10);
        }
    }

    /// <summary>Each holder of a name has a greater token than the one before it.</summary>
    private async Task LockAsync(int name)
    {
        await using var held = await _cluster.Locks.AcquireAsync(string.Create(CultureInfo.InvariantCulture, $"containers/{name}"));
        var before = Interlocked.Exchange(ref _tokens[name], held.FencingToken);
        Assert.True(before < held.FencingToken, $"Token {held.FencingToken} of {held.Name} came after {before}.");
        Interlocked.Increment(ref _locks);
    }

    private async Task AddAsync(int caller)
    {
        var watch = Stopwatch.StartNew();
        try
        {
            await Register(caller).UpdateAsync(now => now.Value + 1);
            Interlocked.Increment(ref _added);
        }
        catch (OutcomeUnknownException)
        {
            Interlocked.Increment(ref _unknown);
        }
        finally
        {
            Longest.AddOrUpdate(Step, watch.Elapsed, (_, before) => before > watch.Elapsed ? before : watch.Elapsed);
        }
    }

    private Cluster.Registers.Register<long> Register(int caller) =>
        _cluster.Registers.Get<long>(string.Create(CultureInfo.InvariantCulture, $"containers/{caller}"));
}
