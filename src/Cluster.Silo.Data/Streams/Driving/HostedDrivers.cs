using System.Text.Json;
using Cluster.Silo.Compute;
using Cluster.Silo.Streams.Hosting;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Driving;

/// <summary>The drivers in a code worker, each for an <see cref="IsolatedDriver"/>. Its calls interleave on one scheduler.</summary>
internal sealed class HostedDrivers(StreamServices services, IClusterMembershipService membership, IGrainFactory grains) : IHostedWork
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(250);
    private readonly Dictionary<string, Driver> _drivers = [];

    /// <param name="id">Names the driver in later calls.</param>
    /// <param name="stored">The <see cref="StoredStream"/> as JSON.</param>
    /// <param name="eTag">Its ETag.</param>
    public Task<bool> StartAsync(string id, string stored, string? eTag)
    {
        var (stream, aborting) = (JsonSerializer.Deserialize<StoredStream>(stored)!, new CancellationTokenSource());
        var grain = grains.GetGrain<IStreamGrain>(stream.Plan.Name).GetGrainId();
        var storage = new StreamStorage(grain, services.Storage, services.Time, services.Logger) { ETag = eTag };
        var silos = new StreamSilos(stream, storage, services, membership, aborting.Token);
        return Task.FromResult(_drivers.TryAdd(id, new Driver(stream, silos, aborting, Task.Run(silos.DriveAsync))));
    }

    /// <summary>Waits briefly for the next epoch. Throws what the driver has thrown.</summary>
    public async Task<DriverView> WatchAsync(string id)
    {
        var driver = _drivers[id];
        Task changed = Task.WhenAny(driver.Running, driver.Progressed).WaitAsync(MaxWait, services.Time);
        await changed.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        driver.Progressed = driver.Silos.Progressed.Next;
        var hasEnded = driver.Running.IsCompleted;
        await (hasEnded ? driver.Running : Task.CompletedTask);

        var (silos, record) = (driver.Silos, driver.Silos.Record);
        var json = ReferenceEquals(record, driver.Sent) ? null : JsonSerializer.Serialize(driver.Sent = record);
        var status = record.Phase == StreamPhase.Running ? silos.StatusOf(driver.Stream with { Record = record }) : null;
        return new DriverView(json, status, silos.Problem, silos.Held, silos.IsStuck, silos.HasFault, hasEnded);
    }

    public Task<bool> StopAsync(string id)
    {
        _drivers.GetValueOrDefault(id)?.Silos.Stop();
        return Task.FromResult(true);
    }

    public async Task DropAsync(string name)
    {
        if (_drivers.Remove(name, out var driver))
        {
            await driver.Aborting.CancelAsync();
            await driver.Running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private sealed record Driver(StoredStream Stream, StreamSilos Silos, CancellationTokenSource Aborting, Task Running)
    {
        public Task Progressed { get; set; } = Task.CompletedTask;

        public StreamRecord? Sent { get; set; }
    }
}

/// <summary>The members of <see cref="IStreamDriving"/> at one time. <c>Record</c> is JSON, or null if it has not changed.</summary>
[GenerateSerializer, Immutable, Alias("Cluster.Streams.DriverView")]
internal sealed record DriverView(
    string? Record, StreamStatus? Status, string? Problem, HeldEvent? Held, bool IsStuck, bool HasFault, bool HasEnded);
