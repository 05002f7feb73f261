using System.Text.Json;
using Cluster.Learning;
using Cluster.Learning.Protocol;
using Cluster.Learning.Serving;
using Cluster.Silo.Data.Hosting;
using Cluster.Silo.Storage;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Storage;

namespace Cluster.Silo.Compute;

/// <inheritdoc cref="IWorkerGate"/>
internal sealed class WorkerGate(
    GrainId id, Orleans.Runtime.Silo silo, ILoggerFactory loggers, CodeWorkers workers, IClusterMembershipService membership,
    DataTelemetry telemetry, ModelLoader models, IServiceProvider services) : GrainService(id, silo, loggers), IWorkerGate
{
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);
    private readonly ILoggerFactory _loggers = loggers;
    private (Guid Id, Task<ServedModel> Model)? _lastModel;

    public Task JoinAsync(Guid key, ICodeWorker worker)
    {
        workers.Find(key).Join(worker);
        return Task.CompletedTask;
    }

    public async Task<ClusterMembershipSnapshot> WatchAsync(Guid key, long version)
    {
        workers.Find(key);
        using var limit = new CancellationTokenSource(MaxWait);
        Task changed = membership.MembershipUpdates.AnyAsync(snapshot => snapshot.Version.Value > version, limit.Token).AsTask();
        await changed.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        return membership.CurrentSnapshot;
    }

    public async Task<GrainState<T>?> StoreAsync<T>(Guid key, StorageAction action, string name, GrainId grain, GrainState<T> state)
    {
        workers.Find(key);
        var storage = services.GetRequiredKeyedService<IGrainStorage>("Default");
        try
        {
            await Task.Run(() => action switch
            {
                StorageAction.Write => storage.WriteStateAsync(name, grain, state),
                StorageAction.Clear => storage.ClearStateAsync(name, grain, state),
                StorageAction.ReadIfSmall when storage is ISmallReads small => small.ReadIfSmallAsync(name, grain, state),
                _ => storage.ReadStateAsync(name, grain, state),
            });
            return state;
        }
        catch (InconsistentStateException)
        {
            return null;
        }
        catch (Exception e)
        {
            // Each storage provider has exceptions of its own, which Orleans may not be able to send.
            throw new OrleansException(e.Message);
        }
    }

    public Task<string?> FindConnectionStringAsync(Guid key, string name)
    {
        workers.Find(key);
        return Task.FromResult(services.GetRequiredService<IConfiguration>().GetConnectionString(name));
    }

    public async Task<ModelDescription> DescribeAsync(Guid key, ModelUpload model) => (await LoadAsync(key, model)).Description;

    public async Task<ModelPrediction[]> PredictAsync(Guid key, ModelUpload model, byte[] rows)
    {
        var served = await LoadAsync(key, model);
        return await Task.Run(() => served.Predict(JsonSerializer.Deserialize<JsonElement[]>(rows)!).ToArray());
    }

    public Task LogAsync(Guid key, string category, LogLevel level, int eventId, string text)
    {
        workers.Find(key);
        _loggers.CreateLogger(category).Log(level, eventId, text, null, (message, _) => message);
        return Task.CompletedTask;
    }

    public Task NoteAsync(Guid key, TaskNote note)
    {
        workers.Find(key);
        telemetry.Adopt(note);
        return Task.CompletedTask;
    }

    private Task<ServedModel> LoadAsync(Guid key, ModelUpload model)
    {
        workers.Find(key);
        if (_lastModel is not { Model.IsFaulted: false } last || last.Id != model.Id)
            _lastModel = (model.Id, models.LoadAsync(model));

        return _lastModel.Value.Model;
    }
}
