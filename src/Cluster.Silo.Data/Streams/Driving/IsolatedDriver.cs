using System.Text.Json;
using Cluster.Silo.Compute;
using Cluster.Silo.Streams.Hosting;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;

namespace Cluster.Silo.Streams.Driving;

/// <summary>
/// Runs a stream's driver in a code worker, because its sources and sinks call the user's code. The worker writes the stream's record. This
/// class reads it again when that driver has ended, however it has ended.
/// </summary>
internal sealed class IsolatedDriver(
    StoredStream stream, StreamStorage storage, CodeWorkers workers, StreamServices services, IClusterMembershipService membership,
    CancellationToken stopping) : IStreamDriving
{
    private readonly TaskCompletionSource _stop = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private DriverView? _view;

    public StreamRecord Record { get; private set; } = stream.Record;

    public string? Problem => _view?.Problem;

    public HeldEvent? Held => _view?.Held;

    public bool IsStuck => _view?.IsStuck == true;

    public bool HasFault => _view?.HasFault ?? Record.Held is not null;

    public IReadOnlyDictionary<string, string>? CopyProblems => null;

    public StreamStatus? StatusOf(StoredStream current) => _view?.Status;

    public void Stop() => _stop.TrySetResult();

    public async Task DriveAsync()
    {
        while (Record.Phase == StreamPhase.Running)
        {
            WorkerLostException? lost = null;
            var isCurrent = false;
            try
            {
                await DriveOnceAsync();
            }
            catch (WorkerLostException e)
            {
                lost = e;
            }
            finally
            {
                var stored = await storage.CatchUpAsync(stream.Plan.Revision);
                (Record, _view, isCurrent) = (stored ?? Record with { Phase = StreamPhase.Running }, null, stored is not null);
            }

            if (lost is null || !isCurrent)
                return;

            if (lost.Blame is { } blame && !await CountAsync(blame))
                return;
        }

        await new StreamSilos(stream with { Record = Record }, storage, services, membership, stopping).CloseAsync();
    }

    /// <summary>Counts a failure. The results of the last epoch stay, as the sinks may lack them.</summary>
    private async Task<bool> CountAsync(string error)
    {
        var failures = Record.Failures + 1;
        var next = Record with { Failures = failures, Error = error };
        next = failures >= StreamDriver.MaxFailures ? next with { Phase = StreamPhase.Failed } : next;
        var isStored = await storage.WriteAsync(stream with { Record = next }, stopping);
        Record = isStored ? next : Record;
        return isStored;
    }

    private async Task DriveOnceAsync()
    {
        var (id, stored, eTag) = ($"{Guid.NewGuid():N}", JsonSerializer.Serialize(stream with { Record = Record }), storage.ETag);
        var use = workers.Use(StreamCodeCalls.WorkOf(stream.Plan));
        try
        {
            await use.CallAsync((HostedDrivers drivers) => drivers.StartAsync(id, stored, eTag), stopping);
            var stop = StopAsync(use, id);
            stop.Ignore();
            do
            {
                _view = await use.CallAsync((HostedDrivers drivers) => drivers.WatchAsync(id), stopping);

                // The grain must not see the end before it has the ETag.
                if (_view.Record is { } json && JsonSerializer.Deserialize<StreamRecord>(json) is { Phase: StreamPhase.Running } record)
                    Record = record;
            }
            while (!_view.HasEnded);
        }
        finally
        {
            await use.EndAsync<HostedDrivers>(drivers => drivers.DropAsync(id));
        }
    }

    private async Task StopAsync(WorkerUse use, string id)
    {
        await _stop.Task;
        await use.CallAsync((HostedDrivers drivers) => drivers.StopAsync(id), CancellationToken.None);
    }
}
