using System.Threading.Channels;
using Cluster.Silo.Data.Messages;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Data.Jobs;

/// <summary>
/// Opens a job on one silo, polls its progress and delivers the driver's orders, until the silo is gone. All calls are safe to repeat.
/// </summary>
internal sealed class HostPoller : IDisposable
{
    private static readonly TimeSpan PollWait = TimeSpan.FromMilliseconds(250);
    private readonly JobDriver _driver;
    private readonly SiloCalls<IPartitionHost> _hosts;
    private readonly SiloAddress _silo;
    private readonly CallRetries _retries;
    private readonly CancellationTokenSource _gone;
    private readonly Channel<Orders> _orders = Channel.CreateUnbounded<Orders>();

    public HostPoller(JobDriver driver, SiloCalls<IPartitionHost> hosts, string key, string name, CancellationToken stopping)
    {
        _driver = driver;
        _hosts = hosts;
        _silo = SiloAddress.FromParsableString(key);
        _retries = new CallRetries { OnFailure = e => driver.Logger.HostDoesNotAnswer(e, driver.Plan.JobId, name) };
        Key = key;
        Name = name;
        _gone = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        Running = Task.WhenAll(PollAsync(_gone.Token), SendAsync(_gone.Token));
    }

    public string Key { get; }

    public string Name { get; }

    /// <summary>Completes after the poller is disposed.</summary>
    public Task Running { get; }

    /// <summary>True once the silo has answered for the first time.</summary>
    public bool IsOpen { get; private set; }

    public void Send(Orders orders) => _orders.Writer.TryWrite(orders);

    public Task CloseJobAsync() => _hosts.At(_silo).CloseAsync(_driver.Plan.JobId, _driver.Epoch, _driver.Plan.Spec.Output);

    /// <summary>Stops polling and sending.</summary>
    public void Dispose() => _gone.Cancel();

    private async Task PollAsync(CancellationToken gone)
    {
        try
        {
            while (true)
            {
                var report = await AskAsync(host => host.OpenAsync(_driver.Plan, _driver.Epoch), gone);
                if (report.Error is { } error)
                    throw new JobErrorException(error);

                if (report.Standing == Standing.Current)
                {
                    IsOpen = true;
                    _driver.Opened(this, report);
                }

                while (report.Standing == Standing.Current)
                {
                    var seen = report.Version;
                    report = await AskAsync(host => host.PollAsync(_driver.Plan.JobId, _driver.Epoch, seen, PollWait), gone);
                    if (report.Standing == Standing.Current)
                        _driver.Reported(this, report);
                }

                if (report.Standing == Standing.Fenced)
                {
                    _driver.Fenced();
                    return;
                }

                _driver.Forgotten(this);
            }
        }
        catch (OperationCanceledException) when (gone.IsCancellationRequested)
        {
            // The silo is gone, or the driver has ended.
        }
        catch (Exception e)
        {
            _driver.Fail(e);
        }
    }

    private async Task SendAsync(CancellationToken gone)
    {
        try
        {
            await foreach (var orders in _orders.Reader.ReadAllAsync(gone))
                await AskAsync(host => host.OrderAsync(_driver.Plan.JobId, _driver.Epoch, orders), gone);
        }
        catch (OperationCanceledException) when (gone.IsCancellationRequested)
        {
            // The silo is gone, or the driver has ended.
        }
        catch (Exception e)
        {
            _driver.Fail(e);
        }
    }

    private async Task<T> AskAsync<T>(Func<IPartitionHost, Task<T>> call, CancellationToken gone)
    {
        if (await _hosts.AskAsync(_silo, call, _retries, gone) is { } reply)
            return reply.Value;

        // The driver sees the same change of membership, and disposes this poller.
        await Task.Delay(Timeout.InfiniteTimeSpan, _driver.Time, gone);
        throw new OperationCanceledException(gone);
    }
}
